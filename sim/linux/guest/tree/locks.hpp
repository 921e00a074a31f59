#pragma once

#include <protocol/container_records.hpp>

#include "open_file.hpp"

// Advisory locks. Those of fcntl cover ranges and belong to a descriptor table or a description.
// Those of flock cover the file, belong to a description, and do not conflict with the others.
namespace partita::guest::tree {

/// flock. May return `blocked`.
long lock_whole_file(description&, int operation);
/// Call when the description ends.
void release_description_locks(open_file&);

/// Applies shared_action::locks. `file` is null if its path is unknown here.
void mirror_locks(const protocol::shared_change&, inode* file, std::string_view data);
void end_mirrored_locks(std::uint64_t machine);

}  // namespace partita::guest::tree
