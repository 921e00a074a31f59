#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/volume_port.hpp>

#include "sparse_content.hpp"

/// The state of an inode and the changes to it. The visible and the durable state of a disk are
/// made of the same changes, applied at different times.
namespace partita {

/// The position of a change among all changes of a disk, from 1.
using change_number = std::uint64_t;
using directory_entries = std::map<std::string, inode_number, std::less<>>;

/// The unit in which ext4 allocates space and writes data back.
inline constexpr std::uint64_t ext4_block_bytes = 4096;

inline constexpr byte_range whole_file{0, UINT64_MAX};

/// May be empty, and then `end` may be less than `begin`.
[[nodiscard]] constexpr byte_range overlap(byte_range one, byte_range other) {
    return {std::max(one.begin, other.begin), std::min(one.end, other.end)};
}
[[nodiscard]] constexpr bool is_empty(byte_range range) { return range.begin >= range.end; }
[[nodiscard]] constexpr byte_range block_at(std::uint64_t offset) {
    const std::uint64_t begin = unit_start(offset, ext4_block_bytes);
    return {begin, begin + ext4_block_bytes};
}

struct change_header {
    change_number number = 0;
    time_point made_at{};       ///< by the clock that ages changes
    std::int64_t time = 0;      ///< the new time of the changed inodes
    std::uint64_t ordinal = 0;  ///< of its site; 0 if it has none
    std::uint32_t label = 0;    ///< index among the labels of the disk
    disk_verb verb = disk_verb::write;
};

struct content_change {
    enum class kind : std::uint8_t { write, grow, shrink, punch };

    change_header header;
    kind effect = kind::write;
    inode_number file = 0;
    byte_range range{};      ///< that was written or punched; empty at the end of a resized file
    std::uint64_t size = 0;  ///< of the file after the change
    /// The whole sectors or blocks that the range touches, as they were after the change.
    std::vector<content_extent> extents{};
    std::uint64_t old_size = 0;  ///< of the file before the change
    /// Of a write: where the disk already has its bytes or later ones.
    std::vector<byte_range> settled{};
    /// Of a write: it has bypassed the page cache, so it records its own end as the size.
    bool is_direct = false;
    /// Of a punch: the blocks stay in the file, and only its metadata says that they are empty.
    bool keeps_blocks = false;

    /// The parts of `part` that are not settled, in no order.
    [[nodiscard]] std::vector<byte_range> open_parts(byte_range part) const;
};

/// The whole blocks that a truncation or a hole gives up. May be empty.
[[nodiscard]] inline byte_range freed_by(const content_change& change) {
    const std::uint64_t begin = unit_ceiling(change.range.begin, ext4_block_bytes);
    if (change.effect == content_change::kind::shrink) return {begin, whole_file.end};
    if (change.effect != content_change::kind::punch) return {};
    return {begin, unit_start(change.range.end, ext4_block_bytes)};
}

/// Moves an inode between entries. A creation has no `from`, and a removal has no `to`.
struct name_change {
    change_header header;
    entry_name from{};
    entry_name to{};
    inode_number inode = 0;
    inode_number exchanged = 0;  ///< moves in the opposite direction
    bool replaces = false;       ///< `to` named another inode
    bool is_of_directory = false;
    bool creates = false;  ///< the inode is new
};

struct attribute_change {
    change_header header;
    inode_number inode = 0;
    std::variant<file_attributes, std::string> value;  ///< a string holds extended attributes
};

/// Under ext4, the writes of a file up to `last` have been passed to the device before all later
/// metadata was changed.
struct write_barrier {
    change_header header;
    inode_number file = 0;
    change_number last = 0;
    /// The device has confirmed these blocks, as the writes up to `last_awaited` have left them.
    byte_range awaited{};
    change_number last_awaited = 0;
    bool is_flush = false;  ///< see durable_disk::begin_flush()
};

struct inode_state {
    inode_description description{};
    sparse_content content{};
    directory_entries entries{};
    change_number timed_by = 0;  ///< the latest change that set the times

    /// Sets the modification and change time, unless a later change has done so.
    void touch(const change_header&);
    void apply(const attribute_change&);
};

inline std::vector<byte_range> content_change::open_parts(byte_range part) const {
    std::vector<byte_range> parts{part};
    for (const byte_range each : settled) {
        for (std::size_t index = parts.size(); index-- > 0;) {
            const byte_range old = parts[index];
            if (is_empty(overlap(old, each))) continue;
            parts[index].end = each.begin;
            parts.push_back({each.end, old.end});
        }
    }
    std::erase_if(parts, is_empty);
    return parts;
}

inline void inode_state::touch(const change_header& change) {
    if (change.number < timed_by) return;
    timed_by = change.number;
    description.attributes.modify_time = description.attributes.change_time = change.time;
}

inline void inode_state::apply(const attribute_change& change) {
    if (const auto* const extended = std::get_if<std::string>(&change.value)) {
        description.extended = *extended;
        return;
    }
    const file_attributes old = description.attributes;
    description.attributes = std::get<file_attributes>(change.value);
    if (change.header.number < timed_by) {
        description.attributes.modify_time = old.modify_time;
        description.attributes.change_time = old.change_time;
    } else {
        timed_by = change.header.number;
    }
}

}  // namespace partita
