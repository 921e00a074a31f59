#include "protocol/frame_reader.hpp"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <partita/runtime/wire.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t buffer_bytes = 128 * 1024;
/// Bodies of at least this size get their own blocks.
constexpr std::size_t large_bytes_min = 16 * 1024;
/// A large message is likely followed by another, so buffer only the next headers.
constexpr std::size_t read_bytes_after_large = 512;

}  // namespace

frame_reader::frame_reader(const frame_limits& limits)
    : limits_(limits),
      buffer_(memory_block::make(buffer_bytes)),
      read_bytes_(buffer_bytes),
      decompressor_(nullptr, ZSTD_freeDCtx) {}

std::span<std::byte> frame_reader::large_message::free_space() const {
    if (position < front_bytes) return {front->data() + position, front_bytes - position};
    const std::size_t offset = position - front_bytes;
    return {content->data() + offset, content_bytes - offset};
}

std::span<std::byte> frame_reader::free_space(std::size_t bytes_max) {
    if (large_) {
        const std::span<std::byte> left = large_->free_space();
        return left.first(std::min(left.size(), bytes_max));
    }
    if (begin_ == end_) begin_ = end_ = 0;
    // The largest frame that must fit in the buffer is just below large_bytes_min.
    if (buffer_bytes - end_ < buffer_bytes / 4 && begin_ != 0) {
        std::memmove(buffer_->data(), buffer_->data() + begin_, end_ - begin_);
        end_ -= begin_;
        begin_ = 0;
    }
    const std::size_t limit = std::min(std::min(bytes_max, read_bytes_), buffer_bytes - end_);
    return {buffer_->data() + end_, std::max<std::size_t>(limit, 1)};
}

void frame_reader::filled(std::size_t count) { (large_ ? large_->position : end_) += count; }

frame_reader::progress frame_reader::next(payload& output) {
    done_.reset();
    if (large_) return large_->is_whole() ? end_large(output) : std::nullopt;
    const std::span<const std::byte> bytes(buffer_->data() + begin_, end_ - begin_);
    if (bytes.size() < frame_header_bytes) return std::nullopt;
    const auto header = decode(bytes.first<frame_header_bytes>(), limits_);
    if (!header) return tl::unexpected(header.error());
    const std::span<const std::byte> body = bytes.subspan(frame_header_bytes);
    if (body.size() >= header->body_bytes)
        return read_small(*header, body.first(header->body_bytes), output);
    const bool is_large =
        header->kind == frame_kind::message && header->body_bytes >= large_bytes_min;
    if (is_large && body.size() >= message_header_bytes) return begin_large(*header, body);
    return std::nullopt;
}

/// Consumes a frame that is complete in the buffer.
frame_reader::progress frame_reader::read_small(const frame_header& header,
                                                std::span<const std::byte> body, payload& output) {
    if (!sequence_.accept(header)) return tl::unexpected(frame_error::wrong_sequence);
    const std::span whole(buffer_->data() + begin_, frame_header_bytes + body.size());
    begin_ += whole.size();
    read_bytes_ = buffer_bytes;
    if (frame_checksum_in_place(whole) != header.checksum) {
        return tl::unexpected(frame_error::wrong_checksum);
    }
    if (header.kind != frame_kind::message) return incoming_frame{header.kind, body, {}, {}};
    const auto head = decode_message_header(body, body.size());
    if (!head) return tl::unexpected(head.error());
    const auto content = body.subspan(message_header_bytes + head->extension_bytes);
    if ((header.flags & frame_compressed) == 0) {
        output.assign(content);
    } else if (!decompress(content, output)) {
        return tl::unexpected(frame_error::undecodable_compression);
    }
    return incoming_frame{.kind = header.kind,
                          .body = body,
                          .header = *head,
                          .extension = body.subspan(message_header_bytes, head->extension_bytes)};
}

/// Moves the buffered start of a body into blocks of its own. Never returns a frame.
frame_reader::progress frame_reader::begin_large(const frame_header& header,
                                                 std::span<const std::byte> body) {
    const auto head = decode_message_header(body, header.body_bytes);
    if (!head) return tl::unexpected(head.error());
    const std::size_t front = message_header_bytes + head->extension_bytes;
    if (!sequence_.accept(header)) return tl::unexpected(frame_error::wrong_sequence);
    large_message message;
    message.frame = header;
    message.front = block_ref(memory_block::make(front));
    message.front_bytes = front;
    message.content_bytes = header.body_bytes - front;
    message.content = block_ref(memory_block::make(message.content_bytes));
    while (!body.empty()) {
        const std::span<std::byte> space = message.free_space();
        const std::size_t count = std::min(space.size(), body.size());
        std::memcpy(space.data(), body.data(), count);
        message.position += count;
        body = body.subspan(count);
    }
    begin_ = end_ = 0;
    large_ = std::move(message);
    return std::nullopt;
}

frame_reader::progress frame_reader::end_large(payload& output) {
    done_ = std::exchange(large_, std::nullopt);
    read_bytes_ = read_bytes_after_large;
    const std::span<const std::byte> front(done_->front->data(), done_->front_bytes);
    const std::span<const std::byte> content(done_->content->data(), done_->content_bytes);
    const std::array pieces{front, content};
    if (frame_checksum(done_->frame, pieces) != done_->frame.checksum) {
        return tl::unexpected(frame_error::wrong_checksum);
    }
    incoming_frame frame;
    frame.kind = frame_kind::message;
    frame.header = *decode_message_header(front, done_->frame.body_bytes);
    frame.extension = front.subspan(message_header_bytes);
    if ((done_->frame.flags & frame_compressed) == 0) {
        output.adopt(std::move(done_->content), done_->content_bytes);
    } else if (!decompress(content, output)) {
        return tl::unexpected(frame_error::undecodable_compression);
    }
    return frame;
}

bool frame_reader::decompress(std::span<const std::byte> packed, payload& output) {
    std::uint32_t size = 0;
    if (packed.size() < sizeof size) return false;
    std::memcpy(&size, packed.data(), sizeof size);
    size = little_endian(size);
    // The declared size is untrusted and must match the decompressed size.
    const std::span<const std::byte> frame = packed.subspan(sizeof size);
    if (size > limits_.frame_bytes_max ||
        ZSTD_getFrameContentSize(frame.data(), frame.size()) != size) {
        return false;
    }
    if (!decompressor_) decompressor_.reset(ZSTD_createDCtx());
    if (!decompressor_) return false;
    block_ref raw(memory_block::make(size));
    const std::size_t bytes =
        ZSTD_decompressDCtx(decompressor_.get(), raw->data(), size, frame.data(), frame.size());
    if (ZSTD_isError(bytes) != 0 || bytes != size) return false;
    output.adopt(std::move(raw), size);
    return true;
}

}  // namespace partita::detail
