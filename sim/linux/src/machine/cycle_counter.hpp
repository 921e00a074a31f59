#pragma once

#include <chrono>

namespace partita::detail {

/// Guests may not read the processor's counter. On some processors, a switch between a process that
/// may and one that may not costs as much as the rest of an exchange. While this exists, a worker
/// process there forbids it too, and emulates it for its own clock.
class forbidden_cycle_counter {
   public:
    /// Has no effect outside worker processes. Requires: no other one exists.
    forbidden_cycle_counter();
    forbidden_cycle_counter(const forbidden_cycle_counter&) = delete;
    forbidden_cycle_counter& operator=(const forbidden_cycle_counter&) = delete;
    ~forbidden_cycle_counter();

   private:
    [[maybe_unused]] bool is_forbidden_ = false;
};

/// Reads the real monotonic clock even while that is forbidden.
[[nodiscard]] std::chrono::nanoseconds real_time();

}  // namespace partita::detail
