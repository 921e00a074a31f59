#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "../common/clients.hpp"
#include "ring.hpp"
#include "versions.hpp"

namespace partita::kv {

/// Identifies a read or write. Includes the incarnation, so replies from before a restart differ.
struct operation_number {
    std::uint64_t life = 0;
    std::uint64_t number = 0;
    auto operator<=>(const operation_number&) const = default;
};
PARTITA_MESSAGE(operation_number, life, number)

// Between a client and the coordinator, on one node.
struct client_read {
    std::string key;
};
PARTITA_MESSAGE(client_read, key)
struct client_write {
    std::string key;
    std::string value;
    bool deletes = false;
};
PARTITA_MESSAGE(client_write, key, value, deletes)
struct client_value {
    object found;
};
PARTITA_MESSAGE(client_value, found)
using common::client_done;
struct client_echo {
    std::string text;
};
PARTITA_MESSAGE(client_echo, text)
/// From the coordinator to the first owner of the text, whose replica answers the client.
struct echo {
    std::string text;
    caller client;
};
PARTITA_MESSAGE(echo, text, client)
struct echoed {
    std::string text;
};
PARTITA_MESSAGE(echoed, text)
/// Too few replicas answered in time. A write may still take effect.
struct client_timeout {};
PARTITA_MESSAGE(client_timeout)

// From the coordinator to the replicas, and back.
struct get_object {
    operation_number of;
    std::string key;
};
PARTITA_MESSAGE(get_object, of, key)
struct object_found {
    operation_number of;
    object found;
};
PARTITA_MESSAGE(object_found, of, found)
struct put_object {
    operation_number of;
    std::string key;
    object content;
    node_id hinted;  ///< the absent owner; empty if the receiver is an owner
};
PARTITA_MESSAGE(put_object, of, key, content, hinted)
struct object_stored {
    operation_number of;
    node_id hinted;
};
PARTITA_MESSAGE(object_stored, of, hinted)
struct repair_object {
    std::string key;
    object content;
};
PARTITA_MESSAGE(repair_object, key, content)

// Between replicas.
/// Transfers a key to its owner; resent until acknowledged. Includes the roster, because nodes that
/// disagree on it would pass the key back and forth until both dropped it.
struct hand_over {
    std::string key;
    object content;
    roster members;
};
PARTITA_MESSAGE(hand_over, key, content, members)
struct handed_over {
    std::string key;
    std::uint64_t digest = 0;  ///< of the received object
};
PARTITA_MESSAGE(handed_over, key, digest)
/// The sender's digests of the keys that both nodes own.
struct compare_holdings {
    std::map<std::string, std::uint64_t> digests;
    roster members;
};
PARTITA_MESSAGE(compare_holdings, digests, members)
/// The reply: objects that differ, and keys that the sender requests.
struct holdings_compared {
    std::map<std::string, object> mine;
    std::vector<std::string> wanted;
    roster members;
};
PARTITA_MESSAGE(holdings_compared, mine, wanted, members)

// Ring membership.
struct admit_node {
    node_id who;
};
PARTITA_MESSAGE(admit_node, who)
struct retire_node {
    node_id who;
};
PARTITA_MESSAGE(retire_node, who)
/// Answered once all resulting key transfers are complete.
struct ring_changed {
    roster members;
};
PARTITA_MESSAGE(ring_changed, members)
struct ring_members {
    roster members;
};
PARTITA_MESSAGE(ring_members, members)

// Timers.
struct late_replicas {  // half of the timeout has passed
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(late_replicas, number)
struct operation_over {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(operation_over, number)
struct pay_debts {};  ///< resend the pending transfers
PARTITA_MESSAGE(pay_debts)
struct compare_again {};
PARTITA_MESSAGE(compare_again)

/// Injects the fault `byzantine NODE bitflip|diskloss`.
struct damage {
    bool erases = false;
};
PARTITA_MESSAGE(damage, erases)

// Notes, for properties.
/// A coordinator is about to store this version.
struct version_made {
    std::string key;
    version what;
};
PARTITA_MESSAGE(version_made, key, what)
/// The node's object for the key changed.
struct replica_holds {
    std::string key;
    object content;
};
PARTITA_MESSAGE(replica_holds, key, content)
/// A new incarnation started; it holds no objects yet.
struct replica_started {
    std::uint64_t life = 0;
};
PARTITA_MESSAGE(replica_started, life)
/// The node's roster changed.
struct ring_is {
    roster members;
};
PARTITA_MESSAGE(ring_is, members)

}  // namespace partita::kv
