#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/file_port.hpp>
#include <partita/runtime/message_layout.hpp>

namespace partita {

class clock_port;
class volume_port;

namespace detail {

/// Returns an encoded value together with its layout and a checksum.
[[nodiscard]] std::string to_stored(const message_layout&, const payload&);
/// Reads a result of to_stored() or of encode(). Throws std::runtime_error, which names `key`.
void from_stored(std::string_view key, std::string_view stored, const decoding_target&);

template <typename T>
[[nodiscard]] std::string to_stored(const T& value) {
    payload bytes;
    wire<T>::write(bytes, value);
    return detail::to_stored(own_layout<T>(), bytes);
}

}  // namespace detail

/// Sets a key, or erases it if there is no value.
struct storage_change {
    std::string key;
    std::optional<std::string> value;

    /// The change that storage_port::store() makes.
    template <typename T>
    [[nodiscard]] static storage_change store(std::string_view name, const T& content) {
        return {std::string(name), detail::to_stored(content)};
    }
};
/// Changes that become durable together, or not at all.
using storage_batch = std::vector<storage_change>;

/// Batch latency of simulated and in-memory disks.
inline constexpr duration batch_time = std::chrono::milliseconds(1);

/// A key-value store that survives crashes. A write is durable once sync() returns.
class storage_port {
   public:
    virtual ~storage_port() = default;
    virtual void put(std::string_view key, std::string_view value) = 0;
    virtual void erase(std::string_view key) = 0;
    virtual void sync() = 0;
    [[nodiscard]] virtual std::optional<std::string> value_of(std::string_view key) const = 0;
    [[nodiscard]] virtual std::vector<std::string> keys() const = 0;
    /// The files on the same disk, for programs that keep their own.
    [[nodiscard]] virtual file_port& files() = 0;
    /// The same files as a tree of inodes, for unchanged programs. Null outside the simulator.
    [[nodiscard]] virtual volume_port* volume() { return nullptr; }
    /// See context::write. Stores the result in `receipt` and passes it to
    /// running_node::deliver_timer. The default implementation writes and syncs immediately, then
    /// returns the receipt through the clock.
    virtual void write(const storage_batch&, envelope_ptr receipt, clock_port&);

    /// Like put(), for a struct with a PARTITA_MESSAGE line or for any type of its fields.
    template <typename T>
    void store(std::string_view key, const T& value) {
        put(key, detail::to_stored(value));
    }
    /// Returns the value of store(), or nullopt if the key has none. Its structs may have gained or
    /// lost trailing fields since. Also reads the bytes of encode(), where only the outermost
    /// struct may have gained some. Throws std::runtime_error for damage or another layout.
    template <typename T>
    [[nodiscard]] std::optional<T> load(std::string_view key) const {
        const std::optional<std::string> bytes = value_of(key);
        if (!bytes) return std::nullopt;
        T value{};
        detail::from_stored(key, *bytes, {detail::own_layout<T>(), &detail::read_into<T>, &value});
        return value;
    }
};

/// Puts `written` into the receipt of a batch.
void conclude(envelope& receipt, std::optional<disk_error>);

}  // namespace partita
