#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "cluster_layout.hpp"

/// When Docker restarts a container, and when it checks its health.
namespace partita::detail {

/// A run of this length counts as a successful start.
inline constexpr std::chrono::seconds steady_run_time{10};

/// Follows the runs of one program.
class restart_timing {
   public:
    /// The host must outlive this.
    explicit restart_timing(const cluster_host& host) : host_(host) {}

    void on_start(time_point now);
    [[nodiscard]] time_point last_start() const { return start_; }
    /// Whether that was the start of the trial.
    [[nodiscard]] bool is_first() const { return start_ == time_point{}; }
    /// The program has exited without a fault. Returns the pause before its next start, or nothing
    /// if its policy has none.
    [[nodiscard]] std::optional<duration> on_exit(time_point now, int status);

    // These require cluster_host::health.

    /// The time until the next health check. The first of a run follows its start by an interval.
    [[nodiscard]] duration time_to_check(time_point now, bool is_first) const;
    /// Returns whether Docker would now call the server unhealthy.
    [[nodiscard]] bool on_failed_check(time_point now);

   private:
    [[nodiscard]] bool is_in_start_period(time_point now) const;

    const cluster_host& host_;
    time_point start_{};
    duration pause_{0};
    std::uint32_t restarts_ = 0;
    std::uint32_t failed_checks_ = 0;
};

}  // namespace partita::detail
