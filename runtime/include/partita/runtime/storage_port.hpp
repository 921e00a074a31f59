#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/file_port.hpp>

namespace partita {

class clock_port;
class volume_port;

/// Sets a key, or erases it if there is no value.
struct storage_change {
    std::string key;
    std::optional<std::string> value;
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
};

/// Puts `written` into the receipt of a batch.
void conclude(envelope& receipt, std::optional<disk_error>);

}  // namespace partita
