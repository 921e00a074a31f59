#pragma once

#include <chrono>

namespace partita::detail {

/// Guests run with the instruction rdtsc forbidden. A switch between a process that may use it and
/// one that may not costs as much as the rest of an exchange, at least in a virtual machine. While
/// this exists, a worker process therefore forbids it too, and emulates it for its own clock.
class forbidden_cycle_counter {
   public:
    /// Has no effect outside worker processes. Requires: no other one exists.
    forbidden_cycle_counter();
    forbidden_cycle_counter(const forbidden_cycle_counter&) = delete;
    forbidden_cycle_counter& operator=(const forbidden_cycle_counter&) = delete;
    ~forbidden_cycle_counter();

   private:
    bool is_forbidden_ = false;
};

/// Reads the real monotonic clock without that instruction.
[[nodiscard]] std::chrono::nanoseconds real_time();

}  // namespace partita::detail
