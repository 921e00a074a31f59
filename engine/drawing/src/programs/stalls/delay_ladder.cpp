#include "delay_ladder.hpp"

#include <algorithm>

#include <partita/faults/generators.hpp>

namespace partita {
namespace detail {
namespace {

std::size_t ladder_step_after(std::uint64_t trials) {
    constexpr std::uint64_t trials_per_step = 6;
    return std::min<std::uint64_t>(trials / trials_per_step, delay_ladder::steps.size() - 1);
}

}  // namespace

void delay_ladder::learn(const schedule& input, const trial_report& report) {
    ++trials_;
    drawn_ahead_ = 0;
    if (report.verdict != verdict::violated) return;
    const duration delay = delay_of(without_unmet_stalls(input, report));
    for (std::size_t index = 0; index < steps.size(); ++index)
        has_failed_.at(index) = has_failed_.at(index) || delay <= steps.at(index);
}

bool delay_ladder::has_just_reached_top() const {
    return trials_ != 0 && ladder_step_after(trials_ - 1) + 1 < steps.size() &&
           ladder_step_after(trials_) + 1 == steps.size();
}

// Long stalls reach every order that short ones do, and also outlast sleeps and disks. But a trial
// that misses a timeout shows nothing else. So most trials take the highest step without a failure.
duration delay_ladder::draw() {
    const std::size_t top = ladder_step_after(trials_ + drawn_ahead_++);
    if (*gen::seldom()) return steps.at(*gen::below(top + 1));
    const auto passing = static_cast<std::size_t>(std::ranges::count(has_failed_, false));
    // A failure on the lowest step is no timeout.
    return steps.at(passing == 0 ? top : std::min(top, passing - 1));
}

}  // namespace detail

duration delay_reached_in(std::uint64_t trials) {
    return detail::delay_ladder::steps.at(detail::ladder_step_after(trials == 0 ? 0 : trials - 1));
}

}  // namespace partita
