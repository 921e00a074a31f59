#pragma once

#include "abi.hpp"

// The real processes of a node share one table of real descriptors. Linux cannot give their forks a
// common table other than that one, so a snapshot of such a node, its running forks and their own
// snapshots all use it at once. A fork that is killed closes nothing. The ledger therefore records
// which of these *members* has opened each descriptor, so that others can close it later.
namespace partita::guest {

using ledger_member = std::uint16_t;
/// Was the only one when the table began. Its descriptors last as long as the table.
inline constexpr ledger_member first_member = 0;

/// Call when the node has one real process, and that has a table of its own.
void begin_ledger();

void enter_descriptor(long descriptor, ledger_member owner);
/// Call before the descriptor is closed, because another member may then get its number.
void remove_descriptor(long descriptor);

/// Returns a member that inherits the descriptors of `parent`, or first_member if there is no room.
ledger_member add_member(ledger_member parent);
/// The member counts as running until no process has this real process group.
void set_group_of_member(ledger_member, long group);
/// Closes the descriptors that no running member has opened or inherited.
void close_unused_descriptors();

}  // namespace partita::guest
