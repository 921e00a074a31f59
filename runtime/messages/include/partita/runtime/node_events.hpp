#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

// Messages for actors that called monitor_nodes(). Connectivity and membership are independent: a
// lost connection does not remove a member.

/// A connection to this incarnation of the node is up.
struct node_up {
    node_id node;
    std::uint64_t incarnation = 0;
};
PARTITA_MESSAGE(node_up, node, incarnation)

/// The last connection to the node was lost.
struct node_down {
    node_id node;
    std::string reason;
};
PARTITA_MESSAGE(node_down, node, reason)

struct member_joined {
    node_id node;
};
PARTITA_MESSAGE(member_joined, node)

struct member_left {
    node_id node;
};
PARTITA_MESSAGE(member_left, node)

/// Identifies a callback for cancellation. The default value is null.
struct event_handle {
    std::uint64_t value = 0;
    auto operator<=>(const event_handle&) const = default;
};

/// Selects events for a callback; an unset field matches all. With a channel, the callback runs
/// when that channel goes up or down, regardless of the others.
struct event_filter {
    std::optional<node_id> node{};
    std::optional<partita::channel> channel{};
};

using up_callback = std::function<void(node_id)>;
using down_callback = std::function<void(node_id, std::string_view reason)>;

}  // namespace partita
