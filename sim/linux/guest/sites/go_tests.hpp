#pragma once

#include <protocol/go_records.hpp>

#include "../tasks/process.hpp"

// Reports the goroutines of a test program of Go that can never continue. A program cannot notice
// any of this.
namespace partita::guest {

void receive_go_layout(const protocol::go_layout&);

/// Call whenever all threads wait. At growing intervals, it looks for a test that is stuck.
void check_go_deadlock();
/// Call before the current process exits with 0.
void check_go_leaks();
/// Sends each goroutine that waits, if one of the checks has met the process. Does not ask().
void report_goroutines(const process&);

}  // namespace partita::guest
