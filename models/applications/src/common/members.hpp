#pragma once

#include <string_view>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/trials/application.hpp>

/// Dynamic membership for replicas.
namespace partita::common {

/// The parameter `members`: peers are all nodes of the trial, or those that the overlay discovers.
/// Real nodes without a node list use the overlay (deployed_settings_of).
[[nodiscard]] parameter members_option();
[[nodiscard]] bool follows_overlay(const settings&);

/// The current peers. Sent at start and on every change.
struct others_are {
    std::vector<node_id> all;    ///< members except this node
    std::vector<node_id> near;   ///< gossip neighbours; updates reach all through them
    std::vector<node_id> fresh;  ///< new or restarted neighbours, whose state is unknown
    std::vector<node_id> gone;   ///< nodes just removed from `all`
};
PARTITA_MESSAGE(others_are, all, near, fresh, gone)

/// If peers follow the overlay, spawns an actor that sends `others_are` to the local actor
/// `client`.
void watch_members(node&, const settings&, std::string_view client);

}  // namespace partita::common
