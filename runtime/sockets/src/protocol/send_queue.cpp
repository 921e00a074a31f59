#include "protocol/send_queue.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

std::span<std::byte> send_queue::extend(std::size_t count) {
    const bool fits = !segments_.empty() && segments_.back().chunk &&
                      segments_.back().chunk->capacity() - segments_.back().size >= count;
    if (!fits) {
        segment part;
        part.chunk = spare_ && count <= chunk_bytes
                         ? std::exchange(spare_, {})
                         : block_ref(memory_block::make(std::max(count, chunk_bytes)));
        part.data = part.chunk->data();
        segments_.push_back(std::move(part));
    }
    segment& last = segments_.back();
    std::byte* const start = last.chunk->data() + last.size;
    last.size += count;
    bytes_ += count;
    return {start, count};
}

void send_queue::append(std::span<const std::span<const std::byte>> pieces, envelope_ptr owner) {
    for (const std::span<const std::byte> piece : pieces) {
        if (!piece.empty()) segments_.push_back({piece.data(), piece.size()});
        bytes_ += piece.size();
    }
    segments_.back().owner = std::move(owner);
}

std::span<const iovec> send_queue::gather(std::size_t bytes_max) {
    std::size_t count = 0;
    std::size_t skip = offset_;
    for (const segment& each : segments_) {
        if (count == pieces_max || bytes_max == 0) break;
        const std::size_t size = std::min(each.size - skip, bytes_max);
        gathered_[count++] = {const_cast<std::byte*>(each.data + skip), size};
        bytes_max -= size;
        skip = 0;
    }
    return {gathered_.data(), count};
}

void send_queue::consume(std::size_t count) {
    bytes_ -= count;
    offset_ += count;
    while (!segments_.empty() && offset_ >= segments_.front().size) {
        segment& first = segments_.front();
        offset_ -= first.size;
        unsent_.messages -= first.content.messages;
        unsent_.weight -= first.content.weight;
        if (first.chunk && first.chunk->capacity() == chunk_bytes) spare_ = std::move(first.chunk);
        segments_.pop_front();
    }
}

}  // namespace partita::detail
