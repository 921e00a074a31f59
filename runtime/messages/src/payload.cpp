#include <partita/runtime/payload.hpp>

#include <algorithm>
#include <bit>
#include <utility>

#include <partita/runtime/ids.hpp>

namespace partita {

void payload::grow(std::size_t needed) const {
    const std::size_t capacity = needed > capacity_ ? std::max(needed, capacity_ * 2) : needed;
    detail::block_ref block(detail::memory_block::make(std::max(capacity, inline_capacity)));
    if (size_ != 0) std::memcpy(block->data(), data(), size_);
    capacity_ = block->capacity();
    large_ = std::move(block);
}

void payload::append(const blob& content) {
    if (content.size() < attached_bytes_min) return append(content.bytes().data(), content.size());
    if (!attached_) attached_ = std::make_unique<std::vector<attachment>>();
    attached_->push_back({size_, content});
}

void payload::adopt(detail::block_ref block, std::size_t size) {
    attached_.reset();
    capacity_ = block->capacity();
    large_ = std::move(block);
    size_ = size;
}

std::size_t payload::attached_bytes() const {
    std::size_t bytes = 0;
    for (const attachment& each : *attached_) bytes += each.content.size();
    return bytes;
}

void payload::flatten() const {
    const std::unique_ptr<std::vector<attachment>> pieces = std::move(attached_);
    payload flat;
    std::size_t bytes = size_;
    for (const attachment& each : *pieces) bytes += each.content.size();
    flat.grow(bytes);
    std::size_t offset = 0;
    for (const attachment& each : *pieces) {
        flat.append(data() + offset, each.position - offset);
        flat.append(each.content.bytes().data(), each.content.size());
        offset = each.position;
    }
    flat.append(data() + offset, size_ - offset);
    size_ = flat.size_;
    capacity_ = flat.capacity_;
    large_ = std::move(flat.large_);
}

void payload::copy(const payload& other) {
    clear();
    append(other.data(), other.size_);
    if (other.attached_) attached_ = std::make_unique<std::vector<attachment>>(*other.attached_);
}

void payload::take(payload& other) noexcept {
    size_ = std::exchange(other.size_, 0);
    capacity_ = std::exchange(other.capacity_, inline_capacity);
    large_ = std::move(other.large_);
    attached_ = std::move(other.attached_);
    if (!large_) std::memcpy(small_, other.small_, size_);
}

namespace {

/// Reads a little-endian word on any host.
std::uint64_t word_at(const std::byte* bytes, std::size_t count) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes, count);
    if constexpr (std::endian::native == std::endian::big) word = __builtin_bswap64(word);
    return word;
}

}  // namespace

std::uint64_t digest_of(std::span<const std::byte> bytes) {
    constexpr std::uint64_t multiplier = 0x9fb21c651e98df25ULL;
    std::uint64_t hash = bytes.size() * multiplier;
    const std::byte* cursor = bytes.data();
    for (const std::byte* const end = cursor + bytes.size() / 8 * 8; cursor != end; cursor += 8) {
        hash = (hash ^ word_at(cursor, 8)) * multiplier;
        hash ^= hash >> 29;
    }
    if (const std::size_t rest = bytes.size() % 8; rest != 0) {
        // One load is faster than a copy of variable length.
        const std::uint64_t last = bytes.size() > 8
                                       ? word_at(cursor + rest - 8, 8) >> (64 - 8 * rest)
                                       : word_at(cursor, rest);
        hash = (hash ^ last) * multiplier;
    }
    return mix_bits(hash);
}

}  // namespace partita
