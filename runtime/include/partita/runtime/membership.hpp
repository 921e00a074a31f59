#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>
#include <partita/runtime/peer.hpp>

namespace partita {

/// The name of the actor on each node that runs a dynamic overlay's protocol. Its messages use
/// membership_channel and pass the hooks like any other.
inline constexpr std::string_view membership_name = "partita.membership";

// ---- messages of gossip overlays ---------------------------------------------------------------

/// The membership state of one node. The greater record by (incarnation, joining, left, version)
/// wins, so reordering and duplication are harmless. A node that left returns only with a greater
/// `joining` or incarnation.
struct membership_record {
    peer_spec node;
    std::uint64_t incarnation = 0;
    std::uint64_t joining = 0;  ///< number of rejoins in this incarnation
    bool left = false;
    std::uint64_t version = 0;     ///< of `clients`, which only the node itself writes
    std::vector<node_id> clients;  ///< of a server: the clients connected to it, in order
    bool operator==(const membership_record&) const = default;
};
PARTITA_MESSAGE(membership_record, node, incarnation, joining, left, version, clients)

/// Records that the receiver may lack. Always answered, with news or membership_equal.
struct membership_news {
    std::vector<membership_record> records;
    std::uint64_t digest = 0;   ///< of the sender's whole state
    std::uint64_t answers = 0;  ///< digest of the news being answered, or 0
    std::uint64_t check = 0;    ///< see checked()
    bool operator==(const membership_news&) const = default;
};
PARTITA_MESSAGE(membership_news, records, digest, answers, check)

/// Confirms that the sender's state has this digest. Never answered.
struct membership_equal {
    std::uint64_t digest = 0;
    bool all = false;              ///< all members have reached this state...
    std::vector<node_id> besides;  ///< ...except these, as far as the sender knows
    std::uint64_t check = 0;
    bool operator==(const membership_equal&) const = default;
};
PARTITA_MESSAGE(membership_equal, digest, all, besides, check)

/// Sets `check` to a digest of the other fields, so that receivers detect corruption.
template <described Message>
[[nodiscard]] Message checked(Message message) {
    message.check = 0;
    payload encoded;
    encode(encoded, message);
    message.check = digest_of(encoded.bytes());
    return message;
}

// ---- messages of the static overlay ------------------------------------------------------------

/// Requests a link. `joining` counts the sender's joins in this incarnation.
struct link_request {
    std::uint64_t incarnation = 0;
    std::uint64_t joining = 0;
};
PARTITA_MESSAGE(link_request, incarnation, joining)

/// Ends a link: cancels the receiver's requests up to this one.
struct link_end {
    std::uint64_t incarnation = 0;
    std::uint64_t joining = 0;
};
PARTITA_MESSAGE(link_end, incarnation, joining)

// ---- local messages to the membership actor ----------------------------------------------------

/// Answered with `membership_joined` when it is a call.
struct membership_join {
    peer_spec contact;
    duration timeout{0};
};
PARTITA_MESSAGE(membership_join, contact, timeout)

struct membership_joined {
    bool refused = false;
};
PARTITA_MESSAGE(membership_joined, refused)

struct membership_leave {
    node_id who;
};
PARTITA_MESSAGE(membership_leave, who)

struct membership_peer_up {
    peer_spec peer;
    std::uint64_t incarnation = 0;
};
PARTITA_MESSAGE(membership_peer_up, peer, incarnation)

struct membership_peer_down {
    node_id peer;
};
PARTITA_MESSAGE(membership_peer_down, peer)

/// The connection was closed because neither side needs it.
struct membership_peer_parted {
    node_id peer;
};
PARTITA_MESSAGE(membership_peer_parted, peer)

/// Identifies a contact joined by address only, once another connection has revealed its id.
struct membership_contact {
    std::string address;
    node_id who;
};
PARTITA_MESSAGE(membership_contact, address, who)

struct membership_tick {};
PARTITA_MESSAGE(membership_tick)

struct membership_timer {
    std::uint32_t which = 0;
};
PARTITA_MESSAGE(membership_timer, which)

}  // namespace partita
