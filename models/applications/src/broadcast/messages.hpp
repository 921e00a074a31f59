#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/plumtree.hpp>

#include "../common/clients.hpp"

namespace partita::broadcast {

/// The name of the broadcasting actor on each node.
constexpr std::string_view broadcaster_name = "speaker";

// ---- between nodes -----------------------------------------------------------------------------

struct value {
    broadcast_id id;
    std::string text;
    // Used only with by=actor:
    std::uint32_t round = 0;          ///< hops
    std::chrono::milliseconds age{};  ///< see plumtree::push
};
PARTITA_MESSAGE(value, id, text, round, age)

// ---- client messages ---------------------------------------------------------------------------

struct client_broadcast {
    std::string text;
};
PARTITA_MESSAGE(client_broadcast, text)
struct client_read {};
PARTITA_MESSAGE(client_read)

// ---- notes, for the properties -----------------------------------------------------------------

struct value_made {
    broadcast_id id;
    std::string text;
    std::vector<node_id> known;  ///< recipients of a direct broadcast; otherwise empty
};
PARTITA_MESSAGE(value_made, id, text, known)
struct value_delivered {
    broadcast_id id;
    std::string text;
    node_id by;  ///< the previous hop
};
PARTITA_MESSAGE(value_delivered, id, text, by)

/// A connection began or ended.
struct link_changed {
    node_id with;
    bool is_up = false;
};
PARTITA_MESSAGE(link_changed, with, is_up)

/// Received a duplicate.
struct came_again {
    broadcast_id id;
    node_id by;
};
PARTITA_MESSAGE(came_again, id, by)
/// Received a prune.
struct told_to_stop {
    node_id by;
};
PARTITA_MESSAGE(told_to_stop, by)
/// Received a graft.
struct asked_for {
    std::optional<broadcast_id> wanted;
};
PARTITA_MESSAGE(asked_for, wanted)
/// Sent a graft.
struct asks {
    node_id whom;
};
PARTITA_MESSAGE(asks, whom)

/// Spawns the broadcasting actor that the parameter `by` selects.
void start_node(node&, const settings&);

}  // namespace partita::broadcast
