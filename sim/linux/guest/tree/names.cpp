#include "names.hpp"

#include <stdio.h>

#include "disk.hpp"
#include "inotify.hpp"
#include "mounts.hpp"
#include "shared_volumes.hpp"

namespace partita::guest::tree {
namespace {

constexpr unsigned links_max = 65'000;  // of ext4

long check_writable_directory(const directory_entry& directory) {
    if (directory.is_removed) return -ENOENT;
    if (!directory.node->system.accepts_changes()) return -EACCES;
    return check_access(*directory.node, W_OK | X_OK);
}

long check_new_name(const location& place, bool is_directory) {
    if (place.entry) return -EEXIST;
    if (place.has_slash && !is_directory) return -ENOENT;
    return check_writable_directory(*place.directory);
}

long check_removal(const location& place, bool as_directory) {
    const inode& directory = *place.directory->node;
    const inode& node = *place.entry->node;
    TRY(check_writable_directory(*place.directory));
    if (has(directory.attributes.mode, S_ISVTX) && !is_owner(node) && !is_owner(directory))
        return -EPERM;
    if (node.is_directory() != as_directory) return as_directory ? -ENOTDIR : -EISDIR;
    return is_mount_root(*place.entry) ? -EBUSY : 0;
}

long check_empty(const inode& directory) {
    if (directory.origin.empty()) return directory.children.empty() ? 0 : -ENOTEMPTY;
    return TRY(list_children(directory)).empty() ? 0 : -ENOTEMPTY;
}

protocol::inode_attributes callers_attributes(unsigned mode) {
    const long time = wall_time();
    return {.mode = mode,
            .user = caller().user.files,
            .group = caller().group.files,
            .access_time = time,
            .modify_time = time,
            .change_time = time,
            .birth_time = time};
}

result<inode_pointer> create_inode(inode& directory, std::string_view name, const new_file& file) {
    const bool is_link = S_ISLNK(file.mode);
    protocol::inode_attributes attributes =
        callers_attributes(is_link ? file.mode : file.mode & ~own_context().umask);
    attributes.device = file.device;
    if (has(directory.attributes.mode, S_ISGID)) {
        attributes.group = directory.attributes.group;
        if (S_ISDIR(file.mode)) {
            attributes.mode |= S_ISGID;
        } else if (has(file.mode, S_IXGRP) && !caller().can(CAP_FSETID) &&
                   !caller().is_in_group(attributes.group)) {
            attributes.mode &= ~unsigned{S_ISGID};
        }
    }
    TRY(adopt(directory));
    const long number = TRY(directory.system.store_new(
        protocol::create_entry{directory.number, attributes},
        is_link ? join_data(name, file.link_target) : std::string(name)));
    inode_pointer node = directory.system.make_inode(number, attributes);
    node->link_target = file.link_target;
    node->mount = directory.mount;
    count_own_progress();
    return node;
}

/// Ends a name that the disk has already removed or replaced.
void drop_entry(directory_entry& entry, long time) {
    inode& node = *entry.node;
    detach(entry);
    entry.is_removed = true;
    --node.links;
    node.attributes.change_time = time;
    node.children.clear();
    if (!node.is_directory()) report_own_event(node, IN_ATTRIB);
}

long remove_name(const location& place) {
    inode& directory = *place.directory->node;
    const long time = wall_time();
    TRY(adopt(*place.entry->node));
    TRY(directory.system.store(protocol::remove_entry{directory.number, time}, place.name));
    publish(*place.entry, {.action = protocol::shared_action::remove});
    drop_entry(*place.entry, time);
    mark_modified(directory, time);
    report_name_event(*place.entry, IN_DELETE);
    count_own_progress();
    return 0;
}

bool lies_within(const directory_entry& entry, const entry_pointer& ancestor) {
    const directory_entry* step = &entry;
    while (step != nullptr && step != ancestor.get()) step = step->parent.get();
    return step != nullptr;
}

long check_rename_paths(const location& from, const location& to, unsigned flags) {
    const bool exchanges = has(flags, RENAME_EXCHANGE);
    if (!is_same_mount(*from.directory->node, *to.directory->node)) return -EXDEV;
    if (!from.is_plain()) return -EBUSY;
    if (!to.is_plain()) return has(flags, RENAME_NOREPLACE) ? -EEXIST : -EBUSY;
    if (!from.entry || (exchanges && !to.entry)) return -ENOENT;
    if (to.entry && has(flags, RENAME_NOREPLACE)) return -EEXIST;
    if (from.has_slash && !from.entry->node->is_directory()) return -ENOTDIR;
    if (to.has_slash && !(exchanges ? to : from).entry->node->is_directory()) return -ENOTDIR;
    if (lies_within(*to.directory, from.entry)) return -EINVAL;
    if (to.entry && lies_within(*from.directory, to.entry)) return exchanges ? -EINVAL : -ENOTEMPTY;
    return 0;
}

long check_rename_permissions(const location& from, const location& to, bool exchanges) {
    const inode& source = *from.entry->node;
    TRY(check_removal(from, source.is_directory()));
    TRY(to.entry ? check_removal(to, (exchanges ? *to.entry->node : source).is_directory())
                 : check_writable_directory(*to.directory));
    // A directory that moves gets another `..`.
    if (from.directory != to.directory) {
        if (source.is_directory()) TRY(check_access(source, W_OK));
        if (exchanges && to.entry->node->is_directory()) TRY(check_access(*to.entry->node, W_OK));
    }
    return to.entry && !exchanges && source.is_directory() ? check_empty(*to.entry->node) : 0;
}

/// Requires: the entry is detached, and the new name is free.
void move_entry(const entry_pointer& entry, const location& target, long time) {
    const unsigned cookie = next_move_cookie();
    report_name_event(*entry, IN_MOVED_FROM, cookie);
    attach(target.directory, target.name, entry);
    entry->node->attributes.change_time = time;
    report_name_event(*entry, IN_MOVED_TO, cookie);
    report_own_event(*entry->node, IN_MOVE_SELF);
}

}  // namespace

result<entry_pointer> create_file(const location& place, const new_file& file) {
    TRY(check_new_name(place, S_ISDIR(file.mode)));
    if ((S_ISCHR(file.mode) || S_ISBLK(file.mode)) && !caller().can(CAP_MKNOD)) return -EPERM;
    inode& directory = *place.directory->node;
    entry_pointer entry =
        add_entry(place.directory, place.name, TRY(create_inode(directory, place.name, file)));
    mark_modified(directory, entry->node->attributes.change_time);
    report_name_event(*entry, IN_CREATE);
    publish(*entry, {.action = protocol::shared_action::create}, file.link_target);
    return entry;
}

result<entry_pointer> create_unnamed_file(const entry_pointer& directory, unsigned mode) {
    TRY(check_writable_directory(*directory));
    auto entry = std::make_shared<directory_entry>();
    entry->node = TRY(create_inode(*directory->node, "", {.mode = S_IFREG | mode}));
    entry->name = "#" + std::to_string(entry->node->serial);
    entry->parent = directory;
    entry->is_removed = true;
    return entry;
}

entry_pointer create_memory_file(std::string_view name) {
    file_system& system = unnamed_files();
    const protocol::create_entry record{0, callers_attributes(S_IFREG | ACCESSPERMS)};
    auto entry = std::make_shared<directory_entry>();
    entry->node = system.make_inode(system.store_new(record, ""), record.attributes);
    entry->name = std::string("memfd:").append(name);
    entry->is_removed = true;
    return entry;
}

long link_file(const entry_pointer& source, const location& target) {
    inode& node = *source->node;
    inode& directory = *target.directory->node;
    if (!target.entry && !is_same_mount(node, directory)) return -EXDEV;
    TRY(check_new_name(target, false));
    if (node.is_directory()) return -EPERM;
    if (node.links == 0 && !node.is_linkable) return -ENOENT;
    if (node.links >= links_max) return -EMLINK;
    const long time = wall_time();
    TRY(adopt(node));
    TRY(adopt(directory));
    TRY(directory.system.store(protocol::link_entry{directory.number, node.number, time},
                               target.name));
    const entry_pointer entry = add_entry(target.directory, target.name, source->node);
    node.is_linkable = false;
    node.attributes.change_time = time;
    mark_modified(directory, time);
    report_own_event(node, IN_ATTRIB);
    report_name_event(*entry, IN_CREATE);
    if (source->is_removed) {
        publish_tree(entry);  // the other machines know nothing of a file without a name
    } else {
        publish_new_name(*source, target, {.action = protocol::shared_action::link});
    }
    return 0;
}

long unlink_file(const location& place) {
    if (!place.is_plain()) return -EISDIR;
    if (!place.entry) return -ENOENT;
    if (place.has_slash) return place.entry->node->is_directory() ? -EISDIR : -ENOTDIR;
    TRY(check_removal(place, false));
    return remove_name(place);
}

long remove_directory(const location& place) {
    if (place.name == ".") return -EINVAL;
    if (place.name == "..") return -ENOTEMPTY;
    if (place.name.empty()) return -EBUSY;
    if (!place.entry) return -ENOENT;
    TRY(check_removal(place, true));
    TRY(check_empty(*place.entry->node));
    return remove_name(place);
}

long remove_tree(const entry_pointer& entry) {
    const location place{entry->parent, entry->name, entry};
    if (!entry->node->is_directory()) return unlink_file(place);
    TRY(remove_children(entry));
    return remove_directory(place);
}

long remove_children(const entry_pointer& directory) {
    for (const listed_entry& each : TRY(list_children(*directory->node))) {
        const entry_pointer child = TRY(find_child(directory, each.name));
        const long error = is_mount_root(*child) ? 0 : remove_tree(child);
        if (error != -ENOTEMPTY) TRY(error);  // it leads to a mount
    }
    return 0;
}

long rename_file(const location& from, const location& to, unsigned flags) {
    const bool exchanges = has(flags, RENAME_EXCHANGE);
    TRY(check_rename_paths(from, to, flags));
    if (to.entry && to.entry->node == from.entry->node) return 0;
    TRY(check_rename_permissions(from, to, exchanges));
    inode& old_directory = *from.directory->node;
    inode& new_directory = *to.directory->node;
    TRY(adopt(*from.entry->node));
    TRY(adopt(to.entry ? *to.entry->node : new_directory));
    const long time = wall_time();
    TRY(old_directory.system.store(protocol::rename_entry{.old_directory = old_directory.number,
                                                          .new_directory = new_directory.number,
                                                          .time = time,
                                                          .exchanges = exchanges},
                                   join_data(from.name, to.name)));
    publish_new_name(*from.entry, to, {.action = protocol::shared_action::rename, .offset = flags});
    detach(*from.entry);
    if (exchanges) {
        detach(*to.entry);
    } else if (to.entry) {
        drop_entry(*to.entry, time);
    }
    move_entry(from.entry, to, time);
    if (exchanges) move_entry(to.entry, from, time);
    mark_modified(old_directory, time);
    mark_modified(new_directory, time);
    count_own_progress();
    return 0;
}

}  // namespace partita::guest::tree

namespace partita::guest {

result<std::shared_ptr<inode>> create_socket_file(const std::string& path) {
    const tree::location place = TRY(tree::locate(AT_FDCWD, path, tree::last_link::stays));
    return TRY(tree::create_file(place, {.mode = S_IFSOCK | ACCESSPERMS}))->node;
}

result<std::shared_ptr<inode>> find_socket_file(const std::string& path) {
    tree::inode_pointer node = TRY(tree::resolve(AT_FDCWD, path))->node;
    TRY(tree::check_access(*node, W_OK));
    if (node->type() != S_IFSOCK) return -ECONNREFUSED;
    tree::check_sharing(*node);
    return node;
}

}  // namespace partita::guest
