#include "sparse_content.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include <partita/runtime/disk_operation.hpp>

namespace partita {
namespace {

/// A buffer is freed only when all of it is overwritten, so buffers must not be large.
constexpr std::uint64_t buffer_bytes_max = 32 << 10;

bool lies_in_block(std::string_view bytes, const detail::shared_block& block) {
    return block && std::less_equal{}(block->data(), bytes.data()) &&
           std::less_equal{}(bytes.data() + bytes.size(), block->data() + block->size());
}

}  // namespace

content_extent content_extent::within(byte_range range) const {
    const std::uint64_t first = std::max(offset, range.begin);
    return {.offset = first,
            .buffer = buffer,
            .start = static_cast<std::uint32_t>(start + (first - offset)),
            .length = static_cast<std::uint32_t>(std::min(end(), range.end) - first),
            .block = block};
}

std::size_t sparse_content::read(std::uint64_t offset, std::span<char> buffer) const {
    if (offset >= size_) return 0;
    const std::size_t count = std::min<std::uint64_t>(buffer.size(), size_ - offset);
    std::fill_n(buffer.data(), count, '\0');
    for (auto it = extents_.upper_bound(offset);
         it != extents_.end() && it->second.offset < offset + count; ++it) {
        const std::uint64_t first = std::max(offset, it->second.offset);
        it->second.bytes().copy(buffer.data() + (first - offset), offset + count - first,
                                first - it->second.offset);
    }
    return count;
}

bool sparse_content::has_data(byte_range range) const {
    const auto it = extents_.upper_bound(range.begin);
    return range.begin < range.end && it != extents_.end() && it->second.offset < range.end;
}

std::vector<content_extent> sparse_content::extents(byte_range range) const {
    std::vector<content_extent> parts;
    if (range.begin >= range.end) return parts;
    for (auto it = extents_.upper_bound(range.begin);
         it != extents_.end() && it->second.offset < range.end; ++it)
        parts.push_back(it->second.within(range));
    return parts;
}

void sparse_content::write(std::uint64_t offset, std::string_view bytes,
                           const detail::shared_block& block) {
    const byte_range sectors{unit_ceiling(offset, sector_bytes),
                             unit_start(offset + bytes.size(), sector_bytes)};
    if (sectors.begin >= sectors.end || !lies_in_block(bytes, block))
        return write_copy(offset, bytes);
    write_copy(offset, bytes.substr(0, sectors.begin - offset));
    bytes.remove_prefix(sectors.begin - offset);
    const content_extent middle{.offset = sectors.begin,
                                .buffer = nullptr,
                                .start = static_cast<std::uint32_t>(bytes.data() - block->data()),
                                .length = static_cast<std::uint32_t>(sectors.end - sectors.begin),
                                .block = block};
    assign(sectors, {&middle, 1});
    write_copy(sectors.end, bytes.substr(middle.length));
}

void sparse_content::write_copy(std::uint64_t offset, std::string_view bytes) {
    while (!bytes.empty()) {
        const std::string_view piece =
            bytes.substr(0, buffer_bytes_max - offset % buffer_bytes_max);
        write_piece(offset, piece);
        offset += piece.size();
        bytes.remove_prefix(piece.size());
    }
}

/// The other bytes of the first and last sector move into the new extent. Otherwise small writes
/// would split a sector into hundreds of extents, and every later write to it would list them all.
void sparse_content::write_piece(std::uint64_t offset, std::string_view bytes) {
    const auto append_old = [this](std::string& buffer, byte_range range) {
        const std::size_t used = buffer.size();
        buffer.resize(used + (range.end - range.begin));
        read(range.begin, std::span(buffer).subspan(used));
    };
    const std::uint64_t end = offset + bytes.size();
    byte_range tail{end, std::min(unit_ceiling(end, sector_bytes), size_)};
    if (!has_data(tail)) tail.end = end;

    content_extent added{.offset = offset, .buffer = nullptr};
    const auto previous = offset % buffer_bytes_max == 0 ? extents_.end() : extents_.find(offset);
    if (previous != extents_.end() && !previous->second.block &&
        previous->second.start + previous->second.length == previous->second.buffer->size()) {
        added.buffer = previous->second.buffer;
        added.start = static_cast<std::uint32_t>(added.buffer->size());
    } else {
        const byte_range head{unit_start(offset, sector_bytes), offset};
        if (has_data(head)) added.offset = head.begin;
        added.buffer = std::make_shared<std::string>();
        added.buffer->reserve(tail.end - added.offset);
        append_old(*added.buffer, {added.offset, offset});
    }
    added.buffer->append(bytes);
    append_old(*added.buffer, tail);
    if (tail.end % buffer_bytes_max == 0) added.buffer->shrink_to_fit();  // it cannot grow again
    added.length = static_cast<std::uint32_t>(tail.end - added.offset);
    erase({added.offset, tail.end});
    insert(std::move(added));
    size_ = std::max(size_, end);
}

void sparse_content::insert(content_extent added) {
    const auto previous = extents_.find(added.offset);
    if (previous != extents_.end() && previous->second.has_memory_of(added) &&
        previous->second.start + previous->second.length == added.start) {
        auto joined = extents_.extract(previous);
        joined.mapped().length += added.length;
        joined.key() = added.end();
        extents_.insert(std::move(joined));
        return;
    }
    const std::uint64_t end = added.end();
    extents_.emplace(end, std::move(added));
}

void sparse_content::resize(std::uint64_t size) {
    erase({size, size_});
    size_ = size;
}

void sparse_content::erase(byte_range range) {
    if (range.begin >= range.end) return;
    auto it = extents_.upper_bound(range.begin);
    while (it != extents_.end() && it->second.offset < range.end) {
        content_extent& old = it->second;
        if (old.offset < range.begin)
            extents_.emplace_hint(it, range.begin, old.within({old.offset, range.begin}));
        if (old.end() > range.end) {
            old = old.within({range.end, old.end()});
            return;
        }
        it = extents_.erase(it);
    }
}

void sparse_content::assign(byte_range range, std::span<const content_extent> source) {
    if (range.begin >= range.end) return;
    erase(range);
    for (const content_extent& each : source) {
        if (each.offset < range.end && each.end() > range.begin) insert(each.within(range));
    }
    size_ = std::max(size_, range.end);
}

}  // namespace partita
