#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

/// The two directions of a TCP stream. A position is a sequence number: it counts bytes, and it has
/// 64 bits, so it never wraps.
namespace partita::detail::tcp {

using position = std::uint64_t;

/// The payload of an Ethernet frame with TCP timestamps: the maximum segment size.
inline constexpr std::uint64_t segment_bytes = 1448;
/// Network cards cut and merge segments, so a kernel handles this many bytes as one packet.
inline constexpr std::uint64_t merged_bytes_max = 64 << 10;

/// The bytes that the peer has not acknowledged, in pieces. A packet ends where a piece ends,
/// unless the piece is too large for it.
class send_buffer {
   public:
    explicit send_buffer(position start) : start_(start) {}

    [[nodiscard]] position start() const { return start_; }
    [[nodiscard]] position end() const { return start_ + (bytes_.size() - discarded_); }

    /// Adds a piece. If `is_cut`, the next one never joins it. Requires: `bytes` is not empty.
    void append(std::string_view bytes, bool is_cut);
    /// These require a position from start() to end().
    void discard_before(position);
    void discard_from(position);

    /// Returns the length of the rest of the piece at `from`, and with `joins` of later pieces, as
    /// far as they fit in `bytes_max`. Requires: start() <= from < end().
    [[nodiscard]] std::uint64_t whole_pieces(position from, std::uint64_t bytes_max,
                                             bool joins) const;
    /// Returns the end of the write that contains `limit`, or `limit` itself between two writes.
    [[nodiscard]] position end_of_write(position limit) const;
    [[nodiscard]] std::string copy(position from, std::uint64_t bytes) const;

   private:
    struct piece {
        position end = 0;
        bool is_cut = false;
    };

    position start_;
    std::string bytes_;
    std::size_t discarded_ = 0;  ///< at the front of bytes_
    std::deque<piece> pieces_;
};

/// Puts the peer's bytes in order, and computes the receive window.
class receive_buffer {
   public:
    receive_buffer(position start, std::uint64_t capacity)
        : next_(start), consumed_(start), offered_end_(start), capacity_(capacity) {}

    /// The first position that has not arrived. The end of the stream takes one position.
    [[nodiscard]] position next() const { return next_; }
    [[nodiscard]] bool is_finished() const { return next_ > finish_; }
    [[nodiscard]] std::uint64_t capacity() const { return capacity_; }
    [[nodiscard]] bool has_data() const { return !ordered_.empty(); }

    /// Ignores bytes that have arrived before, and data that exceeds the offered window.
    void insert(position, std::string bytes);
    void finish_at(position);
    /// Removes and returns the ordered bytes before `limit`.
    [[nodiscard]] std::string take(position limit);
    /// The program has read this many more bytes.
    void consume(std::uint64_t bytes, std::uint64_t capacity);
    void consume_all() { consumed_ = next_; }

    /// Returns the window for a packet that acknowledges next(). Its end never moves back.
    [[nodiscard]] std::uint64_t offer_window();
    /// Whether the window has grown so much that the peer may be waiting to learn it.
    [[nodiscard]] bool owes_window() const;

   private:
    static constexpr position unknown = UINT64_MAX;

    void append_early_data();

    position next_;
    position consumed_;
    position offered_end_;
    position finish_ = unknown;
    std::uint64_t capacity_;
    std::string ordered_;                    ///< the last bytes before next_, until take()
    std::map<position, std::string> early_;  ///< after a gap; they may overlap
};

}  // namespace partita::detail::tcp
