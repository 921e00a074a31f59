#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/wire.hpp>

// Wire metadata of reliable and causal delivery (see delivery.hpp) and of broadcast trees.
namespace partita {

/// The last causal message from a row's node to `destination` that is not known to have arrived.
struct causal_entry {
    node_id destination;
    std::uint64_t incarnation = 0;  ///< of the destination; 0 = not known yet
    std::uint64_t sequence = 0;
    bool operator==(const causal_entry&) const = default;
};
PARTITA_MESSAGE(causal_entry, destination, incarnation, sequence)

/// One node's causal messages in flight. Within an incarnation, the greater version is newer.
struct causal_row {
    node_id source;
    std::uint64_t incarnation = 0;
    std::uint64_t version = 0;
    /// Announces a restart to nodes that may wait for messages of an earlier incarnation.
    bool announced = false;
    std::vector<causal_entry> entries;
    bool operator==(const causal_row&) const = default;
};
PARTITA_MESSAGE(causal_row, source, incarnation, version, announced, entries)

/// The predecessors of a causal message that may be in flight. Always includes the sender's row.
struct causal_past {
    std::vector<causal_row> rows;
    bool operator==(const causal_past&) const = default;
};
PARTITA_MESSAGE(causal_past, rows)

/// The header of a tree broadcast; see plumtree.hpp.
struct tree_place {
    actor_id origin;
    std::uint64_t number = 0;  ///< of the broadcast_id, whose root is the node of the origin
    std::uint64_t topic = 0;
    std::uint32_t round = 0;
    std::uint64_t age = 0;  ///< ms; see plumtree::push
    bool operator==(const tree_place&) const = default;
};
PARTITA_MESSAGE(tree_place, origin, number, topic, round, age)

/// The header of a reliable or causal message. Sequences start at 1 per sender incarnation, sender
/// thread and destination node. Tree broadcasts set only `tree`, and monotonic messages only
/// `version`.
struct delivery_stamp {
    std::uint64_t incarnation = 0;  ///< of the sender
    std::uint32_t thread = 0;       ///< of the sender's node
    /// Only this incarnation accepts the message, so that a stale copy cannot be delivered after
    /// its successors. 0 = not known yet.
    std::uint64_t destination_incarnation = 0;
    std::uint64_t sequence = 0;
    std::uint64_t after = 0;  ///< previous unacknowledged sequence in the lane; 0 = none
    std::uint64_t floor = 0;  ///< all below it are acknowledged or given up
    std::optional<causal_past> causal;
    std::optional<tree_place> tree;
    /// Of a repetition or a probe. The acknowledgement has it as its correlation, so that the
    /// sender knows which copy has arrived.
    std::uint64_t echo = 0;
    std::uint64_t version = 0;  ///< greater in each later message of the sending actor
    bool is_published = false;  ///< the destination is the address of a topic
    bool operator==(const delivery_stamp&) const = default;
};
PARTITA_MESSAGE(delivery_stamp, incarnation, thread, destination_incarnation, sequence, after,
                floor, causal, tree, echo, version, is_published)

/// Acknowledges stamped messages on their channel, so that the channel's faults apply to it. Loss
/// and duplication are harmless. Without sequences, it only reports the incarnation.
struct acknowledgement {
    std::uint64_t incarnation = 0;         ///< of the acknowledging node
    std::uint64_t sender_incarnation = 0;  ///< that the sequences belong to
    std::vector<std::uint64_t> reached;    ///< handed over, or there is no such actor
    std::vector<std::uint64_t> held;       ///< arrived, and wait for others
    std::vector<std::uint64_t> refused;    ///< too late: a dependent message was delivered
    bool operator==(const acknowledgement&) const = default;
};
PARTITA_MESSAGE(acknowledgement, incarnation, sender_incarnation, reached, held, refused)

namespace detail {

/// The drop reason for an oversized message.
inline constexpr std::string_view too_long = "longer than a message may be";

}  // namespace detail

}  // namespace partita
