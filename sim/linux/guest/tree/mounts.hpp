#pragma once

#include <sys/statfs.h>

#include "file_system.hpp"

// Joins the file systems into one tree, and merges the node's own entries with the images.
namespace partita::guest::tree {

/// Covers the image with that path.
void mount(std::string_view path, std::unique_ptr<file_system>);
/// Removes the file systems that show the real machine, and leaves no root.
void unmount_real_machine();
/// A number for st_dev that no file system has.
dev_t new_device();

/// Whether the absolute path is a mount point or has one below it.
bool has_mount_within(std::string_view path);
const entry_pointer& root_entry();
/// The file system of the files that are in no directory, such as those of memfd_create.
file_system& unnamed_files();
inline bool is_same_mount(const inode& one, const inode& other) {
    return &one.system == &other.system && one.mount == other.mount;
}
inline bool is_mount_root(const directory_entry& entry) {
    return !entry.parent || !is_same_mount(*entry.parent->node, *entry.node);
}

/// Looks up one name, which is neither `.` nor `..`. Checks no permission and follows no link.
result<entry_pointer> find_child(const entry_pointer& directory, std::string_view name);
/// The same for each name of an absolute path. Needs no current thread.
result<entry_pointer> find_entry(std::string_view path);
/// Without `.` and `..`, and without offsets.
result<std::vector<listed_entry>> list_children(const inode& directory);
/// Whether a name from an earlier list_children() still exists.
bool is_still_listed(const inode& directory, const std::string& name);

/// Hides an image, because an own inode has replaced it.
void hide_image(std::string path);

struct statfs status_of(const file_system&);

}  // namespace partita::guest::tree
