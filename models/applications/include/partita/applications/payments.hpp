#pragma once

#include <span>

#include <partita/applications/planted_bug.hpp>
#include <partita/trials/application.hpp>

namespace partita::payments {

/// Accounts that pay each other exactly once, as an application under test, `payments`.
///
/// `NODE pay PEER` takes one coin from the node's account, and repeats a numbered credit until the
/// peer confirms it. Each node appends its changes to a journal, and folds the journal into a
/// checkpoint when it starts.
///
/// Property: conserved (once all nodes are up and silent, no coin is missing or extra). It holds
/// under message faults, partitions, pauses, crashes and restarts.
///
/// `bug=NAME` enables one of the bugs listed by `partita zoo --list`. Each needs two faults.
[[nodiscard]] application accounts();

/// The planted bugs of accounts().
extern const std::span<const planted_bug> bugs;

}  // namespace partita::payments
