#pragma once

#include "../host/machine.hpp"
#include "walk.hpp"

// Keeps this machine's copy of a volume equal to those of other machines. Machines run one at a
// time, and each applies the changes of the others before it runs. So programs cannot tell the
// copies from one file system, except through what check_sharing() refuses.
namespace partita::guest::tree {

inline bool is_shared(const inode& node) {
    return node.mount != nullptr && node.mount->volume != 0;
}

// These send a change that has been applied here. They do nothing outside a shared volume. The
// caller sets only the action and its numbers.

void publish(const directory_entry&, const protocol::shared_change&, std::string_view rest = {});
void publish(const inode&, const protocol::shared_change&, std::string_view rest = {});
void publish_new_name(const directory_entry&, const location& target,
                      const protocol::shared_change&);
void publish_write(const inode&, long offset, std::string_view bytes);
/// Creates the file, or the directory with all that is below it, on the other machines.
void publish_tree(const entry_pointer&);

/// Call when a thread may wait for a change by another machine.
void await_shared_changes();
/// Call before a file is opened or connected to. Ends the trial if it is one that is not shared.
void check_sharing(const inode&);

void receive_shared_change(const protocol::shared_change&, std::string_view data);
/// Such a change reaches a mount that is read-only here too.
bool is_applying_shared_changes();

}  // namespace partita::guest::tree
