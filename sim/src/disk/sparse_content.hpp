#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/block_volume.hpp>

namespace partita {

[[nodiscard]] constexpr std::uint64_t unit_start(std::uint64_t offset, std::uint64_t unit) {
    return offset - offset % unit;
}
[[nodiscard]] constexpr std::uint64_t unit_ceiling(std::uint64_t offset, std::uint64_t unit) {
    return unit_start(offset + unit - 1, unit);
}

struct byte_range {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
};

/// Rounds both ends outward to multiples of `unit`.
[[nodiscard]] constexpr byte_range widened(byte_range range, std::uint64_t unit) {
    return {unit_start(range.begin, unit), unit_ceiling(range.end, unit)};
}

/// Consecutive bytes of a file. A buffer only grows at its end, so an extent never changes its
/// value, and any number of states of a file can share it.
struct content_extent {
    std::uint64_t offset = 0;  ///< in the file
    std::shared_ptr<std::string> buffer;
    std::uint32_t start = 0;  ///< in the buffer or the block
    std::uint32_t length = 0;
    detail::shared_block block{};  ///< takes the place of the buffer, which is null then

    [[nodiscard]] std::uint64_t end() const { return offset + length; }
    [[nodiscard]] std::string_view bytes() const {
        return {(block ? block->data() : buffer->data()) + start, length};
    }
    /// Whether the starts of both refer to the same buffer or block.
    [[nodiscard]] bool has_memory_of(const content_extent& other) const {
        return buffer == other.buffer && block == other.block;
    }
    /// Requires: the range overlaps this extent.
    [[nodiscard]] content_extent within(byte_range) const;
};

/// The bytes of a file. Holes cost no memory, and copies share their bytes.
class sparse_content {
   public:
    [[nodiscard]] std::uint64_t size() const { return size_; }
    /// Returns the number of bytes read, which is short only at the end of the file.
    std::size_t read(std::uint64_t offset, std::span<char> buffer) const;
    /// Whether any byte of the range is not in a hole.
    [[nodiscard]] bool has_data(byte_range) const;
    /// The present content of a range, in ascending order and without its holes.
    [[nodiscard]] std::vector<content_extent> extents(byte_range) const;

    /// If the block contains the bytes, whole sectors refer to it and are not copied.
    void write(std::uint64_t offset, std::string_view bytes, const detail::shared_block& = nullptr);
    void resize(std::uint64_t size);
    /// Turns a range into a hole.
    void erase(byte_range);
    /// Replaces a range with the parts of `source` that lie in it, and extends the file to its end.
    void assign(byte_range, std::span<const content_extent> source);

   private:
    /// By the end of each extent, so that upper_bound(offset) finds the first that reaches past it.
    using extent_map = std::map<std::uint64_t, content_extent>;

    void write_copy(std::uint64_t offset, std::string_view bytes);
    /// Requires: the bytes do not cross a multiple of buffer_bytes_max.
    void write_piece(std::uint64_t offset, std::string_view bytes);
    /// Requires: its range is a hole.
    void insert(content_extent);

    extent_map extents_;
    std::uint64_t size_ = 0;
};

}  // namespace partita
