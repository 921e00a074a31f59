#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include <partita/runtime/blob.hpp>
#include <partita/runtime/payload.hpp>

#include <tl/expected.hpp>
#include "protocol/frame.hpp"

struct ZSTD_DCtx_s;

namespace partita::detail {

/// One whole frame.
struct incoming_frame {
    frame_kind kind = frame_kind::ping;
    std::span<const std::byte> body;  ///< not for messages; valid until the reader's next call
    // For messages only; next() stores the payload in `output`.
    message_header header;
    std::span<const std::byte> extension;
};

/// Splits the bytes of one connection into frames. Small frames are parsed from a buffer; a large
/// payload is read directly into the block that its actor will use. Memory is bounded by the limits
/// plus one buffer. Must not be used after an error.
class frame_reader {
   public:
    /// A frame, nullopt if more bytes are needed, or a fatal error.
    using progress = tl::expected<std::optional<incoming_frame>, frame_error>;

    explicit frame_reader(const frame_limits&);

    /// Call after the handshake.
    void allow_messages() { limits_.handshake_only = false; }

    /// Returns the buffer for the next read, of 1 to `bytes_max` bytes. Requires: next() returned
    /// no frame.
    [[nodiscard]] std::span<std::byte> free_space(std::size_t bytes_max);
    /// Commits `count` bytes read into free_space().
    void filled(std::size_t count);
    [[nodiscard]] progress next(payload& output);

   private:
    /// A message whose front and payload are being read into blocks of their own.
    struct large_message {
        frame_header frame;
        block_ref front;  // message header and extension
        std::size_t front_bytes = 0;
        block_ref content;
        std::size_t content_bytes = 0;
        std::size_t position = 0;  // of the next byte, counted over front and content

        [[nodiscard]] bool is_whole() const { return position == front_bytes + content_bytes; }
        /// Returns the buffer for the next read. Requires: !is_whole().
        [[nodiscard]] std::span<std::byte> free_space() const;
    };

    [[nodiscard]] progress read_small(const frame_header&, std::span<const std::byte> body,
                                      payload& output);
    [[nodiscard]] progress begin_large(const frame_header&, std::span<const std::byte> body);
    [[nodiscard]] progress end_large(payload& output);
    [[nodiscard]] bool decompress(std::span<const std::byte> packed, payload& output);

    frame_limits limits_;
    frame_sequence sequence_;
    block_ref buffer_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    std::size_t read_bytes_;  // limit for the next read
    std::optional<large_message> large_;
    std::optional<large_message> done_;  // backs the last returned frame
    std::unique_ptr<ZSTD_DCtx_s, std::size_t (*)(ZSTD_DCtx_s*)> decompressor_;
};

}  // namespace partita::detail
