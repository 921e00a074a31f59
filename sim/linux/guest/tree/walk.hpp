#pragma once

#include "inode.hpp"

namespace partita::guest {

struct file_context {
    tree::entry_pointer root;
    tree::entry_pointer directory;
    unsigned umask = S_IWGRP | S_IWOTH;
};

}  // namespace partita::guest

// The one walk from a path to a directory entry. `directory` is a descriptor or AT_FDCWD.
namespace partita::guest::tree {

/// Where a path ends.
struct location {
    entry_pointer directory;  ///< contains the last name
    std::string name;         ///< may be `.` or `..`; empty for the root
    entry_pointer entry;      ///< null if the name does not exist
    bool has_slash = false;   ///< the path ends in a slash

    /// Whether the name can be created, removed or renamed.
    [[nodiscard]] bool is_plain() const { return !name.empty() && name != "." && name != ".."; }
};

/// What the walk does if the last name is a symbolic link.
enum class last_link {
    stays,
    follows,
    follows_before_slash,  ///< only if the path ends in a slash
};

/// Succeeds even if the last name does not exist.
result<location> locate(int directory, std::string_view path, last_link);
/// Finds a file that exists. Applies AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH of `flags`.
result<entry_pointer> resolve(int directory, std::string_view path, int flags = 0);

/// The same for a path in the program's memory.
result<location> locate(int directory, user<char> path, last_link);
result<entry_pointer> resolve(int directory, user<char> path, int flags = 0);
result<std::string> read_path(user<char>);

/// The entry of a description of any kind. A pipe or a socket gets an entry in no directory.
entry_pointer entry_of(description&);
result<entry_pointer> entry_of(int descriptor, bool allows_path = false);

inline file_context& own_context() { return *this_process().files; }
/// Names the file in the trace of the current call.
void trace_path(const directory_entry&);

}  // namespace partita::guest::tree
