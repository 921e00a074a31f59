#pragma once

#include <partita/processes/process_actor.hpp>

// The timers of a process actor. Their names are in the labels of sites.
namespace partita::detail {

/// The timer for the guest kernel's first deadline.
struct program_timeout {};
/// Lets the guest kernel run after a fault has asked for something outside the actor's events.
struct machine_request {};
/// The grace period of the fault `stop` has ended.
struct grace_timeout {
    job_id job = 0;
};
// These end a crash point; see protocol::point_reason.
struct before_change {};
struct output_written {};
struct attributes_changed {};
struct memory_changed {};
PARTITA_MESSAGE(before_change)
PARTITA_MESSAGE(output_written)
PARTITA_MESSAGE(attributes_changed)
PARTITA_MESSAGE(memory_changed)
PARTITA_MESSAGE(program_timeout)
PARTITA_MESSAGE(machine_request)
PARTITA_MESSAGE(grace_timeout, job)

}  // namespace partita::detail
