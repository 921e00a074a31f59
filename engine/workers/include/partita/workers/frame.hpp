#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <stdexcept>
#include <vector>

#include <partita/runtime/payload.hpp>
#include <partita/runtime/wire.hpp>
#include <partita/workers/cli_names.hpp>

/// Framing between the parent and its workers: a byte count, then values in message encoding. All
/// processes are forks of one image on one machine.
namespace partita::engine {

/// A worker sent a malformed frame.
struct garbled_frame : std::runtime_error {
    garbled_frame() : std::runtime_error("garbled reply") {}
};

/// Appends one frame of these values.
template <typename... Values>
void put_frame(payload& out, const Values&... values) {
    const std::size_t start = out.size();
    std::uint32_t size = 0;
    out.append(&size, sizeof size);
    (encode(out, values), ...);
    size = static_cast<std::uint32_t>(out.size() - start - sizeof size);
    std::memcpy(out.bytes().data() + start, &size, sizeof size);
}
template <typename... Values>
[[nodiscard]] payload frame_of(const Values&... values) {
    payload frame;
    put_frame(frame, values...);
    return frame;
}

/// Values that were encoded already, as a part of a frame.
struct encoded_values {
    std::span<const std::byte> bytes;
};

/// Reads the values of a frame in order. Throws garbled_frame if one cannot be decoded.
class frame_reader {
   public:
    explicit frame_reader(std::span<const std::byte> frame) : frame_(frame), reader_(frame) {}

    /// Reuses the memory of `value`.
    template <typename T>
    void take(T& value) {
        if (!wire<T>::read(reader_, value)) throw garbled_frame();
    }
    template <typename T>
    [[nodiscard]] T take() {
        T value{};
        take(value);
        return value;
    }
    /// Returns the unread bytes.
    [[nodiscard]] std::span<const std::byte> rest() const { return frame_.last(reader_.left()); }

   private:
    std::span<const std::byte> frame_;
    wire_reader reader_;
};

/// Splits incoming bytes into frames.
class frame_buffer {
   public:
    /// The buffer to append input to.
    [[nodiscard]] std::vector<std::byte>& incoming() {
        bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(taken_));
        taken_ = 0;
        return bytes_;
    }
    /// Returns the next complete frame, valid until incoming() is called.
    [[nodiscard]] std::optional<std::span<const std::byte>> next() {
        const auto rest = std::span<const std::byte>(bytes_).subspan(taken_);
        std::uint32_t size = 0;
        if (rest.size() < sizeof size) return std::nullopt;
        std::memcpy(&size, rest.data(), sizeof size);
        if (rest.size() - sizeof size < size) return std::nullopt;
        taken_ += sizeof size + size;
        return rest.subspan(sizeof size, size);
    }
    void clear() {
        bytes_.clear();
        taken_ = 0;
    }

   private:
    std::vector<std::byte> bytes_;
    std::size_t taken_ = 0;
};

}  // namespace partita::engine

namespace partita {

template <>
struct wire<engine::encoded_values> {
    static void write(payload& out, const engine::encoded_values& value) {
        out.append(value.bytes.data(), value.bytes.size());
    }
};

}  // namespace partita
