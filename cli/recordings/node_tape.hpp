#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/payload.hpp>
#include <partita/runtime/wire.hpp>

/// The file of `node --record`: one line of text, then frames with a length and a checksum. Frames
/// are only appended, so a kill can damage only the last one. The contents of the frames of one
/// incarnation form its tape: a sequence of items, each with a kind, a number and bytes.
namespace partita::cli {

/// The values are stored in files.
enum class tape_kind : std::uint8_t {
    setup,    ///< begins an incarnation: a recorded_setup
    type,     ///< a recorded_type; types are numbered from 1
    name,     ///< of a node, if its id does not contain it
    input,    ///< number: a tape_input; see packed_input
    end,      ///< of the handling of an input, or of the node's start
    time,     ///< a reading of the clock; number: the difference from the previous one
    event,    ///< of the trace; number: the same for its id; see event_summary
    nested,   ///< the next input arrived inside a call of a port; number: that call
    answer,   ///< number: the call of a port, from 1 in each input; bytes: its result
    thrown,   ///< likewise; bytes: the text of its exception
    stopped,  ///< the node has ended in good order
    cut,      ///< the recording has ended, although the node continued
};

struct tape_item {
    tape_kind kind = tape_kind::end;
    std::uint64_t number = 0;
    std::string_view bytes{};
};

/// Appends a number in seven bits per byte, or bytes with their length.
void pack(std::string& out, std::uint64_t number);
void pack(std::string& out, std::string_view bytes);

/// Reads what pack() has written. Throws failure at the end of the bytes.
class unpacker {
   public:
    explicit unpacker(std::string_view bytes) : rest_(bytes) {}
    [[nodiscard]] std::string_view rest() const { return rest_; }
    std::uint64_t number();
    std::string_view bytes();
    tape_item item();

   private:
    std::string_view rest_;
};

[[nodiscard]] inline std::string_view chars_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
[[nodiscard]] inline std::span<const std::byte> span_of(std::string_view chars) {
    return std::as_bytes(std::span(chars));
}
[[noreturn]] void refuse_tape();

template <typename T>
[[nodiscard]] std::string wire_text(const T& value) {
    payload bytes;
    encode(bytes, value);
    return std::string(chars_of(bytes.bytes()));
}
/// Throws failure.
template <typename T>
[[nodiscard]] T wire_value(std::string_view text) {
    T value{};
    if (!decode(span_of(text), value)) refuse_tape();
    return value;
}

inline constexpr std::uint64_t tape_bytes_max = std::uint64_t{1} << 30;

[[nodiscard]] bool is_node_recording(const std::string& path);
/// Returns the tape of each incarnation, without an incomplete last frame. Throws failure.
[[nodiscard]] std::vector<std::string> read_tapes(const std::string& path);

/// Appends one incarnation to a file. A file that is damaged, or more than half full, is first
/// renamed to PATH.old. Not thread-safe.
class tape_writer {
   public:
    /// `on_cut` is called with the reason if the limit is reached or a write fails. Throws failure
    /// if the file has other contents, or another process writes it.
    tape_writer(std::string path, std::uint64_t bytes_max,
                std::function<void(const std::string&)> on_cut);
    ~tape_writer();
    tape_writer(const tape_writer&) = delete;
    tape_writer& operator=(const tape_writer&) = delete;

    [[nodiscard]] bool is_cut() const { return is_cut_; }
    void add(const tape_item&);
    /// Passes the items to the operating system, so that they survive the end of this process.
    void flush();

   private:
    void open_locked();
    [[nodiscard]] bool write(std::string_view);
    void cut(const std::string& reason);

    std::string path_;
    std::uint64_t bytes_max_;
    std::function<void(const std::string&)> on_cut_;
    int file_ = -1;
    std::uint64_t size_ = 0;
    std::string items_;  // since the last flush
    bool is_cut_ = false;
};

}  // namespace partita::cli
