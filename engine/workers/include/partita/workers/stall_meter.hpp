#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace partita::engine {

/// What the processes of a trial do at one moment.
struct process_activity {
    /// Of several processes, the one with the last of these states counts.
    enum class state : std::uint8_t {
        asleep,
        stopped,   ///< by a signal or a debugger, or in a wait for a device
        runnable,  ///< it may not have a processor
    };

    state busiest = state::asleep;
    std::map<pid_t, std::chrono::nanoseconds> processor_times{};
};

/// Of a worker and its descendants, and of the process or group `awaited` unless that is 0.
[[nodiscard]] process_activity read_activity(pid_t worker, pid_t awaited);

enum class stall : std::uint8_t { computing, asleep, stopped };

/// Adds up how a trial spends the time in which it makes no progress. A wait for a processor does
/// not count, so the load of the computer has no effect.
class stall_meter {
   public:
    /// `elapsed` is the real time since the last call.
    void add(process_activity, std::chrono::nanoseconds elapsed);

    /// The stall that has outlasted its limit, if any.
    [[nodiscard]] std::optional<stall> overdue(std::chrono::nanoseconds watchdog) const;

    [[nodiscard]] static std::chrono::nanoseconds limit_of(stall,
                                                           std::chrono::nanoseconds watchdog);

   private:
    std::map<pid_t, std::chrono::nanoseconds> processor_times_;
    std::chrono::nanoseconds computing_{0};
    std::chrono::nanoseconds asleep_{0};
    std::chrono::nanoseconds stopped_{0};
};

}  // namespace partita::engine
