// Lists directories. As on ext4, the offset of an entry is a hash of its name, so it stays valid
// while other entries come and go.

#include <algorithm>

#include "../host/machine.hpp"
#include "file_uses.hpp"
#include "mounts.hpp"
#include "open_file.hpp"

namespace partita::guest::tree {
namespace {

constexpr long first_child_offset = 2;  // after `.` and `..`
constexpr long end_offset = INT64_MAX;

/// A directory that the node has not changed has the same order in all trials. Otherwise no
/// interpreter could share its start between seeds, because each lists its libraries.
std::uint64_t listing_seed_of(const inode& directory) {
    if (!directory.is_own()) return 0;
    end_start();
    return machine().listing_seed;
}

void sort_by_hash(std::vector<listed_entry>& entries, std::uint64_t seed) {
    for (listed_entry& entry : entries) entry.offset = as<long>(hash_name(entry.name, seed) >> 2);
    std::sort(entries.begin(), entries.end(),
              [](const listed_entry& left, const listed_entry& right) {
                  return left.offset != right.offset ? left.offset < right.offset
                                                     : left.name < right.name;
              });
}

/// Returns a struct linux_dirent64, or a struct linux_dirent, which has the type at its end.
std::string encode_entry(const listed_entry& entry, long next_offset, bool is_old) {
    constexpr std::size_t header_bytes = offsetof(dirent64, d_type);
    constexpr std::size_t alignment = alignof(dirent64);
    const std::size_t size = (header_bytes + entry.name.size() + 2 + alignment - 1) & -alignment;
    dirent64 header;
    header.d_ino = entry.serial;
    header.d_off = next_offset;
    header.d_reclen = as<unsigned short>(size);
    std::string record(as<const char*>(&header), header_bytes);
    if (!is_old) record += as<char>(entry.type);
    record.append(entry.name).resize(size);
    if (is_old) record.back() = as<char>(entry.type);
    return record;
}

}  // namespace

long open_directory::load() {
    std::vector<listed_entry> children = TRY(list_children(node()));
    report_listing(*entry);
    if (node().system.accepts_changes()) {
        sort_by_hash(children, listing_seed_of(node()));
        machine().uses_chance = true;
    }
    entries_.reserve(children.size() + first_child_offset);
    const inode& parent = entry->parent ? *entry->parent->node : node();
    entries_.push_back({.name = ".", .type = DT_DIR, .serial = node().serial, .offset = 0});
    entries_.push_back({.name = "..", .type = DT_DIR, .serial = parent.serial, .offset = 1});
    for (listed_entry& child : children) {
        child.offset = std::max(child.offset, entries_.back().offset + 1);
        entries_.push_back(std::move(child));
    }
    return 0;
}

long open_directory::seek(long offset, int whence) {
    if (whence == SEEK_DATA || whence == SEEK_HOLE) return -EINVAL;
    const long base = whence == SEEK_CUR ? position : whence == SEEK_END ? end_offset : 0;
    if (offset < -base || offset > end_offset - base) return -EINVAL;
    position = base + offset;
    if (position == 0) entries_.clear();
    return position;
}

long open_directory::read_entries(io_buffer& buffer, bool is_old) {
    if (entry->is_removed) return -ENOENT;
    if (entries_.empty()) TRY(load());
    auto it =
        std::partition_point(entries_.begin(), entries_.end(),
                             [&](const listed_entry& other) { return other.offset < position; });
    std::string records;
    long next = position;
    for (; it != entries_.end(); ++it) {
        if (it->offset >= first_child_offset && !is_still_listed(node(), it->name)) continue;
        const long following = it + 1 == entries_.end() ? end_offset : (it + 1)->offset;
        const std::string record = encode_entry(*it, following, is_old);
        if (records.size() + record.size() > buffer.remaining()) break;
        records += record;
        next = following;
    }
    if (records.empty()) return it == entries_.end() ? 0 : -EINVAL;
    if (TRY(buffer.fill(records)) < std::ssize(records)) return -EFAULT;
    position = next;
    mark_read();
    return std::ssize(records);
}

}  // namespace partita::guest::tree
