#pragma once

#include <vector>

#include <partita/runtime/node.hpp>

#include "journal.hpp"

namespace partita::traffic {

inline constexpr channel wide_channel{"wide"};    ///< has several connections
inline constexpr channel state_channel{"state"};  ///< monotonic

/// Starts the readers of a node, and the actors that start its senders.
void start_actors(node& here, const std::vector<node_id>& nodes);

/// Has a new actor of this node send the flow. A broadcast is skipped while the node sends another
/// one to the same reader, because both senders would need the same name.
void start_flow(context&, const flow&);

/// Has this node record step::transmitted for its flows.
void report_transmissions(context&);

}  // namespace partita::traffic
