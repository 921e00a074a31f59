#pragma once

#include "walk.hpp"

// The changes to directories. Each checks its arguments and the permissions in the order of Linux,
// is repeated on the disk, and is applied only if that succeeds.
namespace partita::guest::tree {

struct new_file {
    unsigned mode = 0;  ///< type and permissions, before the umask
    unsigned device = 0;
    std::string_view link_target{};
};

result<entry_pointer> create_file(const location&, const new_file&);
/// O_TMPFILE: a regular file of the directory's file system that has no name.
result<entry_pointer> create_unnamed_file(const entry_pointer& directory, unsigned mode);
/// memfd_create.
entry_pointer create_memory_file(std::string_view name);

long link_file(const entry_pointer& source, const location& target);
long unlink_file(const location&);
long remove_directory(const location&);
/// These remove all that is below the entry too, except other mounts.
long remove_tree(const entry_pointer&);
long remove_children(const entry_pointer& directory);
/// `flags` are those of renameat2.
long rename_file(const location& from, const location& to, unsigned flags);

}  // namespace partita::guest::tree
