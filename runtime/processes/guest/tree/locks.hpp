#pragma once

#include "open_file.hpp"

// Advisory locks. Those of fcntl cover ranges and belong to a descriptor table or a description.
// Those of flock cover the file, belong to a description, and do not conflict with the others.
namespace partita::guest::tree {

/// flock. May return `blocked`.
long lock_whole_file(description&, int operation);
/// Call when the description ends.
void release_description_locks(open_file&);

}  // namespace partita::guest::tree
