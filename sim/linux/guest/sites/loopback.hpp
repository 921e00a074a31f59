#pragma once

#include <protocol/thread_records.hpp>

// Reports what the program writes to sockets of its own machine, if the simulator watches it.
namespace partita::guest {

/// Call during the boot.
void start_loopback();
/// Handles that record of the simulator.
void receive_loopback_fault(const protocol::loopback_fault&);

}  // namespace partita::guest
