#pragma once

#include <string>
#include <vector>

#include <protocol/go_records.hpp>

#include "../tasks/process.hpp"

// Reads the goroutines of a process from its memory, without changing it.
namespace partita::guest::go {

struct goroutine {
    long address = 0;
    std::string reason;  ///< `chan receive`; empty unless it waits
    long stack_pointer = 0;
    long stack_end = 0;
};

/// Those that have not ended. Requires: the process is carried here.
std::vector<goroutine> goroutines_of(const process&, const protocol::go_layout&);

/// Innermost first. Requires: it waits.
std::vector<long> return_addresses_of(const goroutine&, const protocol::go_layout&);

/// Whether each thread but the current one is blocked in a call or has not begun. Otherwise it may
/// be in the middle of waking a goroutine, which stuck_goroutines() would not see.
bool is_at_rest(const process&);

struct blocked_goroutines {
    std::vector<goroutine> goroutines{};
    /// With one, these are all that wait for a channel or for such a value.
    protocol::go_obstacle obstacle = protocol::go_obstacle::none;
};

/// Those that wait for a channel or for a value of the package `sync`, which neither a global
/// variable nor any other goroutine can reach. It may miss some.
blocked_goroutines stuck_goroutines(const process&, const protocol::go_layout&);

}  // namespace partita::guest::go
