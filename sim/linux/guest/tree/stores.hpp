#pragma once

#include "inode.hpp"

// Stores through shared mappings. They change a file's content without a system call, so the guest
// kernel finds them by comparing a hash of each page with the hash of what the disk has.
namespace partita::guest::tree {

/// A mapping of an own file begins or ends to allow stores.
void begin_stores(inode&);
void end_stores(inode&);

/// Writes the changed pages that touch the range to the disk. They are not durable yet. Call before
/// any other change to the range.
long write_back(inode&, long start = 0, long end = never);
long write_back_all();
/// Records that the disk has the content of the pages that touch the range.
void mark_clean(inode&, long start, long end);

}  // namespace partita::guest::tree
