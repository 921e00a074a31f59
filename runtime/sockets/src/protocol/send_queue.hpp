#pragma once

#include <sys/uio.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>

#include <partita/runtime/blob.hpp>
#include <partita/runtime/envelope.hpp>

namespace partita::detail {

/// The bytes queued for one connection, in order. Small frames are coalesced into chunks to save
/// system calls; large payloads are not copied.
class send_queue {
   public:
    static constexpr std::size_t pieces_max = 64;

    struct load {
        std::uint64_t messages = 0;
        std::uint64_t weight = 0;  ///< see weight_of()
    };

    [[nodiscard]] bool empty() const { return bytes_ == 0; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    /// A small message counts until all of its chunk is written.
    [[nodiscard]] const load& unsent() const { return unsent_; }
    /// The bytes that were appended last end a message. Only a last copy counts in `messages`.
    void end_message(std::uint64_t weight, bool is_last_copy) {
        for (load* const each : {&unsent_, &segments_.back().content}) {
            each->messages += is_last_copy ? 1 : 0;
            each->weight += weight;
        }
    }

    /// Appends `count` contiguous bytes, which the caller must fill at once.
    [[nodiscard]] std::span<std::byte> extend(std::size_t count);
    /// Appends pieces of a payload without copying, and holds their `owner` until all are written.
    /// Requires: at least one byte.
    void append(std::span<const std::span<const std::byte>> pieces, envelope_ptr owner);

    /// The next bytes to write, at most `bytes_max`, in at most pieces_max pieces.
    [[nodiscard]] std::span<const iovec> gather(std::size_t bytes_max);
    /// Removes `count` written bytes.
    void consume(std::size_t count);

   private:
    static constexpr std::size_t chunk_bytes = 64 * 1024;

    struct segment {
        const std::byte* data = nullptr;
        std::size_t size = 0;
        block_ref chunk{};     // set for coalesced small frames
        envelope_ptr owner{};  // set for the last piece of a payload
        load content{};        // the messages that end here
    };

    std::deque<segment> segments_;
    std::size_t offset_ = 0;  // bytes written of the first segment
    std::size_t bytes_ = 0;
    load unsent_;
    block_ref spare_;  // a chunk to use again
    std::array<iovec, pieces_max> gathered_{};
};

}  // namespace partita::detail
