#include "trial_window.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

// The slowest trial of a window takes about three times the mean, so a window keeps a third as many
// workers busy.
std::uint64_t window_after(std::uint64_t trials) {
    constexpr std::uint64_t window_min = 4;
    constexpr std::uint64_t early_trials_per_place = 3;
    constexpr std::uint64_t early_window_max = 48;
    constexpr std::uint64_t trials_per_place = 16;
    constexpr std::uint64_t window_max = 1'024;
    return std::max(std::clamp(trials / early_trials_per_place, window_min, early_window_max),
                    std::min(trials / trials_per_place, window_max));
}

bool trial_window::has_room(std::uint64_t trials) const {
    return trials_.size() - late_trials_ < window_after(trials);
}

void trial_window::add(drawn_trial trial, std::uint64_t trials) {
    constexpr std::uint64_t cost_within_window = 3;
    // Its report must not come much later than it would in a search with one worker.
    const std::uint64_t delay =
        std::min(window_after(trials) * (trial.cost / cost_within_window), trials);
    entry& added = trials_.emplace(++draws_ + delay, entry{{std::move(trial), nullptr}})->second;
    added.is_late = delay != 0;
    late_trials_ += added.is_late ? 1 : 0;
    if (!is_suspended_) expect(added);
}

trial_window::taken_trial trial_window::take() {
    if (std::exchange(is_suspended_, false)) {
        for (auto& [place, each] : trials_) expect(each);
    }
    entry first = std::move(trials_.extract(trials_.begin()).mapped());
    late_trials_ -= first.is_late ? 1 : 0;
    return {std::move(first.trial), std::move(first.ahead)};
}

void trial_window::suspend() {
    is_suspended_ = true;
    for (auto& [place, each] : trials_) each.ahead = nullptr;
}

/// A single worker keeps to the order of the reports, because the search may end at any of them.
void trial_window::expect(entry& each) {
    if (workers_ == nullptr) return;
    // When late trials are expected depends on the workers. As spares, they do not shift the sample
    // of trials that is checked for determinism.
    if (each.is_late)
        each.ahead = workers_->expect(each.trial.schedule, each.trial.contents, urgency::spare);
    if (each.is_late && workers_->workers() == 1) return;
    each.ahead = workers_->expect(each.trial.schedule, each.trial.contents, urgency::in_turn);
}

}  // namespace partita::detail
