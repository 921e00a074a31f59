#pragma once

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
};

/// Moves an inode between entries. A creation has no `from`, and a removal has no `to`.
struct name_change {
    change_header header;
    entry_name from{};
    entry_name to{};
    inode_number inode = 0;
    inode_number exchanged = 0;  ///< moves in the opposite direction
    bool replaces = false;       ///< `to` named another inode
    bool is_of_directory = false;
};

struct attribute_change {
    change_header header;
    inode_number inode = 0;
    std::variant<file_attributes, std::string> value;  ///< a string holds extended attributes
};

/// Under ext4, orders the writes of a file up to `last` before all later metadata.
struct write_barrier {
    change_header header;
    inode_number file = 0;
    change_number last = 0;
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
