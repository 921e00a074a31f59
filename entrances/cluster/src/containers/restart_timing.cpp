#include "restart_timing.hpp"

#include <algorithm>

namespace partita::detail {

void restart_timing::on_start(time_point now) {
    start_ = now;
    failed_checks_ = 0;
}

std::optional<duration> restart_timing::on_exit(time_point now, int status) {
    using enum restart_policy::condition;
    constexpr duration pause_min = std::chrono::milliseconds(100);
    constexpr duration pause_max = std::chrono::minutes(1);
    const restart_policy policy = host_.restart.value_or(restart_policy{});
    if (policy.when == never || (policy.when == on_failure && status == 0) ||
        (policy.restarts_max != 0 && restarts_ == policy.restarts_max))
        return std::nullopt;
    ++restarts_;
    pause_ =
        now - start_ >= steady_run_time ? pause_min : std::clamp(2 * pause_, pause_min, pause_max);
    return pause_;
}

bool restart_timing::is_in_start_period(time_point now) const {
    return now - start_ < host_.health->start_period;
}

duration restart_timing::time_to_check(time_point now, bool is_first) const {
    const images::health_check& health = *host_.health;
    const time_point since = is_first ? start_ : now;
    const duration interval = is_in_start_period(since) ? health.start_interval : health.interval;
    return std::max(later(since, interval) - now, duration{0});
}

bool restart_timing::on_failed_check(time_point now) {
    return !is_in_start_period(now) && ++failed_checks_ >= host_.health->retries;
}

}  // namespace partita::detail
