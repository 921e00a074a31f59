#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/schedules/schedule.hpp>

#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>

/// The protocol between the parent and its node processes. A frame starts with one of these
/// enumerators, followed by the values listed for it.
namespace partita::cli {

/// From a node's process.
enum class node_report : std::uint8_t {
    event = event_item,  ///< see take_event
    open,                ///< listening: address
    failed,              ///< cannot listen: error message
    started,             ///< actors are running
    peer,                ///< connected or not: node, bool
    response,            ///< command number, time, response
    done,                ///< an order completed: error or empty
    met,                 ///< reached the site of a deviation: its index
    pending,             ///< see node_pending
    stopped,             ///< crashed, on request or at a site: time, nemesis::ordinals()
    released,            ///< released a held message
};

/// To a node's process.
enum class node_order : std::uint8_t {
    start,    ///< start the actors, then wait for `go`
    go,       ///< all nodes have started: start time, peers
    connect,  ///< connect to a peer at a new address
    command,  ///< number, command
    fault,    ///< begins or ends: fault_step
    settle,   ///< lift all faults
    release,  ///< release the oldest held message, if any
    ask,      ///< request node_pending
    stop,     ///< crash between two events
    end,
};

/// A node's pending work and its message counters.
struct node_pending {
    std::uint64_t timers = 0;
    std::uint64_t local = 0;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t lost = 0;         ///< included in `sent`
    bool has_late_message = false;  ///< a fault has delayed it, and it is not due yet
    bool operator==(const node_pending&) const = default;
};
PARTITA_MESSAGE(node_pending, timers, local, sent, received, lost, has_late_message)

struct node_address {
    std::string name;
    std::string address;
};
PARTITA_MESSAGE(node_address, name, address)

}  // namespace partita::cli
