#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/schedules/schedule.hpp>

#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>

/// What the program and the processes of its nodes say to each other: frames that begin with one of
/// these, and then the values named behind it.
namespace partita::cli {

/// From a node's process.
enum class node_report : std::uint8_t {
    event = event_item,  ///< see take_event
    open,                ///< it listens: address
    failed,              ///< it cannot: one line
    started,             ///< its actors run
    peer,                ///< connected or not: node, bool
    response,            ///< of the command: number, when, response
    done,                ///< what was told to be done is: error or empty
    met,                 ///< a site of the schedule's deviations: its index
    pending,             ///< see node_pending
    stopped,             ///< it crashed, as it was told to or at a site: when, nemesis::ordinals()
    released,            ///< a message that waited
};

/// To a node's process.
enum class node_order : std::uint8_t {
    start,    ///< its actors, and then wait for `go`
    go,       ///< the others have started: when all began, its peers
    connect,  ///< one peer, under a new address
    command,  ///< number, command
    fault,    ///< begins or ends: fault_step
    settle,   ///< lift all faults
    release,  ///< the message that has waited longest, if any
    ask,      ///< for node_pending
    stop,     ///< as in a crash, between two events
    end,
};

/// What is left to happen on a node, and what it has sent to others and got from them.
struct node_pending {
    std::uint64_t timers = 0;
    std::uint64_t local = 0;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t lost = 0;  ///< of those sent
    bool operator==(const node_pending&) const = default;
};
PARTITA_MESSAGE(node_pending, timers, local, sent, received, lost)

struct node_address {
    std::string name;
    std::string address;
};
PARTITA_MESSAGE(node_address, name, address)

}  // namespace partita::cli
