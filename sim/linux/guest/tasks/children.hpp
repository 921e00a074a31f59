#pragma once

#include <string_view>

#include <protocol/machine_records.hpp>

#include "process.hpp"

// The processes of a job other than its first, as the targets of faults.
//
// Such a child is a *worker* if it waits for work, and its parent can be expected to look after it.
// That excludes the commands of a shell, daemons, and the children that a program has inherited
// through execve.
namespace partita::guest {

/// Call when a process has forked.
void note_fork(const process& parent, process& child);
/// Call when a process exits or replaces its program.
void disown_children(const process&);
/// Call when a thread blocks in a call.
void note_wait(const thread&);

/// Sets the fields about the children of the node's program.
void describe_children(protocol::idle&);
void signal_child(const protocol::signal_child&, std::string_view name);

}  // namespace partita::guest
