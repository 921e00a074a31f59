#include "inode.hpp"

#include <protocol/machine_records.hpp>

#include "../host/machine.hpp"
#include "../tasks/crash_points.hpp"
#include "content.hpp"
#include "disk.hpp"
#include "inotify.hpp"
#include "shared_volumes.hpp"

namespace partita::guest {

inode::~inode() {
    tree::end_watches(*this);
    tree::drop_content(*this);
    if (is_own()) --system.used_inodes;
    if (is_on_disk()) send(protocol::release_inode{number});
}

void inode::take_number(std::uint64_t own_number) {
    // After a boot, the holes of a file are unknown until its content is loaded. The disk is in
    // real memory, so a file of this size is mostly holes, and counts only from then on.
    constexpr long sparse_bytes_min = 1L << 30;
    number = own_number;
    ++system.used_inodes;
    if (!has_unknown_holes || size < sparse_bytes_min) pages.count_in(system.used_bytes);
}

bool inode::is_on_disk() const { return is_own() && system.is_durable(); }

}  // namespace partita::guest

namespace partita::guest::tree {
namespace {

constexpr long access_time_lag_max = 24L * 60 * 60 * second;

nlink_t link_count(const inode& node) {
    if (!node.is_directory() || node.links == 0) return node.links + node.other_names;
    // As on overlayfs, 1 means that the number of subdirectories is not known.
    return node.origin.empty() ? 2 + node.subdirectories : 1;
}

long allocated_bytes(const inode& node) {
    if (node.is_directory()) return node.system.is_durable() ? page_bytes : 0;
    if (!node.is_regular()) return 0;
    return node.has_unseen_stores ? whole_pages(node.size) : node.pages.bytes();
}

}  // namespace

protocol::inode_attributes image_attributes(unsigned mode) {
    return {.mode = mode,
            .user = machine().user,
            .group = machine().group,
            .access_time = image_time,
            .modify_time = image_time,
            .change_time = image_time,
            .birth_time = image_time};
}

struct stat status_of(inode& node) {
    if (node.foreign) return node.foreign->status();
    struct stat status {};
    status.st_dev = node.mount != nullptr ? node.mount->device : node.system.device;
    status.st_ino = node.serial;
    status.st_nlink = link_count(node);
    status.st_mode = node.attributes.mode;
    status.st_uid = node.attributes.user;
    status.st_gid = node.attributes.group;
    status.st_rdev = node.attributes.device;
    status.st_size = node.is_directory() ? page_bytes
                     : node.is_link()    ? std::ssize(node.link_target)
                                         : node.size;
    status.st_blksize = page_bytes;
    status.st_blocks = allocated_bytes(node) / sector_bytes;
    status.st_atim = to_timespec(node.attributes.access_time);
    status.st_mtim = to_timespec(node.attributes.modify_time);
    status.st_ctim = to_timespec(node.attributes.change_time);
    return status;
}

bool is_owner(const inode& node) {
    return caller().can(CAP_FOWNER) || caller().user.files == node.attributes.user;
}

long check_writable_mount(const inode& node) {
    const bool is_read_only = node.mount != nullptr && node.mount->is_read_only != 0;
    return is_read_only && !is_applying_shared_changes() ? -EROFS : 0;
}

long check_access(const inode& node, int wanted) {
    constexpr unsigned owner_shift = 6;
    constexpr unsigned group_shift = 3;
    const credentials& user = caller();
    unsigned mode = node.attributes.mode;
    if (has(wanted, W_OK) && (node.is_regular() || node.is_directory()))
        TRY(check_writable_mount(node));
    const bool is_constant = !node.system.accepts_changes() && !has(mode, S_IWUSR);
    if (has(wanted, W_OK) && node.is_regular() && is_constant) return -EACCES;
    const bool can_execute = node.is_directory() || has(mode, S_IXUSR | S_IXGRP | S_IXOTH);
    if (user.can(CAP_DAC_OVERRIDE)) return has(wanted, X_OK) && !can_execute ? -EACCES : 0;
    if (user.can(CAP_DAC_READ_SEARCH) && !has(wanted, node.is_directory() ? W_OK : W_OK | X_OK))
        return 0;
    if (user.user.files == node.attributes.user) {
        mode >>= owner_shift;
    } else if (user.is_in_group(node.attributes.group)) {
        mode >>= group_shift;
    }
    return has(wanted, ~mode) ? -EACCES : 0;
}

long change_attributes(const entry_pointer& entry, protocol::inode_attributes attributes) {
    inode& node = *entry->node;
    if (!node.system.accepts_changes()) return -EPERM;
    TRY(check_writable_mount(node));
    TRY(adopt(node));
    const protocol::inode_attributes& old = node.attributes;
    if (!node.system.is_durable()) {
        node.system.mark_memory_change();
    } else if (attributes.mode != old.mode || attributes.user != old.user ||
               attributes.group != old.group) {
        mark_change(protocol::point_reason::attributes);
    }
    attributes.change_time = wall_time();
    node.attributes = attributes;
    store_attributes(node);
    if (const auto buffer = node.fifo.lock()) buffer->status = status_of(node);
    if (pipe_end* const end = node.foreign ? as_kind<pipe_end>(*node.foreign) : nullptr) {
        struct stat& status = end->buffer()->status;
        status.st_mode = attributes.mode;
        status.st_uid = attributes.user;
        status.st_gid = attributes.group;
    }
    report_event(*entry, IN_ATTRIB);
    publish(node, {.action = protocol::shared_action::attributes});
    return 0;
}

void store_attributes(inode& node) {
    if (!node.is_on_disk()) return;
    end_start();
    send(protocol::set_attributes{node.number, node.attributes});
}

unsigned without_set_id(unsigned mode) {
    return mode & ~as<unsigned>(has(mode, S_IXGRP) ? S_ISUID | S_ISGID : S_ISUID);
}

void mark_accessed(inode& node) {
    // Reading does not adopt a file, and so the access time of an image never changes.
    if (!node.origin.empty() || check_writable_mount(node) != 0) return;
    protocol::inode_attributes& times = node.attributes;
    const long time = wall_time();
    const bool is_stale = times.access_time <= std::max(times.modify_time, times.change_time) ||
                          times.access_time <= time - access_time_lag_max;
    if (!is_stale || times.access_time == time) return;
    times.access_time = time;
    store_attributes(node);
}

entry_pointer add_entry(const entry_pointer& directory, std::string_view name, inode_pointer node) {
    auto entry = std::make_shared<directory_entry>();
    ++node->links;
    entry->node = std::move(node);
    attach(directory, name, entry);
    return entry;
}

void attach(const entry_pointer& directory, std::string_view name, const entry_pointer& entry) {
    entry->name = name;
    entry->parent = directory;
    directory->node->children.insert_or_assign(entry->name, entry);
    if (is_shared(*entry->node)) entry->node->shared_name = entry;
    if (entry->node->is_directory()) ++directory->node->subdirectories;
}

void detach(const directory_entry& entry) {
    inode& directory = *entry.parent->node;
    if (entry.node->is_directory()) --directory.subdirectories;
    directory.children.erase(entry.name);
}

std::string join_path(std::string_view directory, std::string_view name) {
    std::string path(directory);
    if (!path.ends_with('/')) path += '/';
    return path.append(name);
}

std::string path_of(const directory_entry& entry, const directory_entry* root) {
    if (!entry.parent) return "/" + entry.name;
    std::vector<const directory_entry*> chain;
    for (const auto* step = &entry; step != root && step->parent; step = step->parent.get())
        chain.push_back(step);
    std::string path;
    for (auto it = chain.rbegin(); it != chain.rend(); ++it) path.append("/").append((*it)->name);
    return path.empty() ? "/" : path;
}

std::string_view without_home(std::string_view path) {
    constexpr std::string_view home = protocol::working_directory;
    if (path == home) return ".";
    const bool is_below = is_within(path, home);
    return is_below ? path.substr(home.size() + 1) : path;
}

std::uint64_t hash_name(std::string_view name, std::uint64_t seed) {
    constexpr std::uint64_t multiplier = 0x9e37'79b9'7f4a'7c15;  // 2^64 over the golden ratio
    constexpr int fold = 29;
    std::uint64_t hash = (seed + 1) * multiplier;
    for (const char character : name) {
        hash = (hash ^ as<unsigned char>(character)) * multiplier;
        hash ^= hash >> fold;
    }
    return hash * multiplier;
}

}  // namespace partita::guest::tree
