#pragma once

namespace partita::guest {

/// Turns every system call of this real process and its forks into a signal, and runs the node's
/// threads from then on.
[[noreturn]] void start_trapping();

}  // namespace partita::guest
