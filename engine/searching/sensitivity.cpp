#include <engine/searching/sensitivity.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include <engine/wording/failure.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/delays.hpp>

namespace partita::engine {

std::uint64_t microseconds_in(duration delay) {
    return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(delay).count());
}

std::string delay_text(duration delay) {
    constexpr std::uint64_t per_millisecond = 1'000;
    const std::uint64_t count = microseconds_in(delay);
    std::string fraction = std::to_string(per_millisecond + count % per_millisecond).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    return std::to_string(count / per_millisecond) + (fraction.empty() ? "" : ".") + fraction +
           " ms";
}

std::string format_least_delay(duration delay) {
    if (delay == duration{0}) return "fails without a delay";
    return "fails with a delay of " + delay_text(delay) + " or more";
}

std::string format_sleep(duration sleep) { return "relies on a sleep of " + delay_text(sleep); }

delay_screen::delay_screen(const application& app, const schedule& base, traced_trial traced)
    : app_(app),
      traced_(std::move(traced)),
      threshold_(delay_threshold_of(app, base.application)),
      may_grow_(threshold_ && threshold_->is_automatic),
      delay_max_(threshold_.value_or(delay_threshold{}).length),
      base_delay_(threshold_ ? delay_of(base) : duration{0}) {}

bool delay_screen::is_doubtful(const schedule& failing, const trial_report& report) const {
    return applies() && report.verdict == verdict::violated && report.violation &&
           !fails_at_any_delay(*report.violation) && delay_of(failing) > base_delay_ &&
           !allows(delay_of(without_unmet_stalls(failing, report)));
}

sensitive_failure* delay_screen::entry_for(const trial_report& report) {
    const auto entry = std::ranges::find_if(listed_, [&](const sensitive_failure& it) {
        return same_failure(it.least.report.violation.value(), report.violation.value());
    });
    return entry == listed_.end() ? nullptr : &*entry;
}

// A race and a timeout can end in the same message, so some repetitions are measured too. A measure
// takes tens of trials, so they become rarer.
bool delay_screen::count_if_listed(const schedule& failing, const trial_report& report) {
    sensitive_failure* const entry = entry_for(report);
    if (entry == nullptr || std::has_single_bit(entry->failures + 1) ||
        delay_of(without_unmet_stalls(failing, report)) < delay_of(entry->least.smallest))
        return false;
    ++entry->failures;
    return true;
}

namespace {

/// Like with_least_delay(), but changes to any other failure that needs less delay, because a long
/// stall can hide a race behind a timeout. Also tries the threshold, which a bisection may skip.
shrink_outcome with_least_delay_of_any(const schedule& failing, const trial_report& report,
                                       duration delay_max, runner& trials) {
    constexpr std::size_t changes_max = 4;
    shrink_outcome least = with_least_delay(failing, report, trials);
    for (std::size_t change = 0; change < changes_max; ++change) {
        const duration delay = delay_of(least.smallest);
        if (!least.minimal || !least.report.violation || delay <= delay_max ||
            fails_at_any_delay(*least.report.violation))
            break;
        // The measure has two significant digits, so this is below the next shorter length.
        const duration shorter = delay - delay / 10;
        bool has_changed = false;
        for (const duration total : {delay_max, shorter}) {
            const schedule candidate = with_delay_within(least.smallest, total);
            if (delay_of(candidate) >= delay) continue;
            const trial_report other = trials.run_one({&candidate, {}, wanted::verdict});
            ++least.trials;
            if (other.verdict != verdict::violated || !other.violation) continue;
            const auto earlier_trials = least.trials;
            least = with_least_delay(with_named_events(candidate, other), other, trials);
            least.trials += earlier_trials;
            has_changed = true;
            break;
        }
        if (!has_changed) break;
    }
    return least;
}

}  // namespace

std::optional<shrink_outcome> delay_screen::screen(const schedule& failing,
                                                   const trial_report& report, runner& trials) {
    shrink_outcome least = with_least_delay_of_any(failing, report, delay_max_, trials);
    if (!least.minimal && !allows(delay_of(least.smallest))) throw interrupted{};
    // The search examines a failure that does not repeat.
    if (!least.report.violation) return shrink_outcome{failing, report, least.trials, false};
    const duration delay = delay_of(least.smallest);
    if (allows(delay) || fails_at_any_delay(*least.report.violation)) return least;
    const std::optional<duration> sleep = sleep_in(least, trials);
    if (sleep && *sleep <= sleep_max_usual && threshold_.value().is_automatic) return least;
    const duration slice = may_grow_ ? time_slice_in(app_, least.smallest, traced_) : duration{0};
    const duration allowed = delay_max_ + slices_per_race * slice;
    if (delay <= allowed) {
        delay_max_ = allowed;
        may_grow_ = false;
        return least;
    }
    if (threshold_.value().is_automatic && is_long_race(app_, least.smallest, traced_, trials))
        return least;
    sensitive_failure* const entry = entry_for(least.report);
    if (entry == nullptr) {
        listed_.push_back({.least = std::move(least), .delay_max = allowed, .sleep = sleep});
        return std::nullopt;
    }
    ++entry->failures;
    if (delay < delay_of(entry->least.smallest))
        *entry = {.least = std::move(least),
                  .delay_max = allowed,
                  .failures = entry->failures,
                  .sleep = sleep};
    return std::nullopt;
}

std::optional<duration> delay_screen::sleep_in(const shrink_outcome& least, runner& trials) const {
    if (!least.report.violation || fails_at_any_delay(*least.report.violation)) return std::nullopt;
    return sleep_relied_on(least.smallest, traced_, trials);
}

std::vector<sensitive_failure> delay_screen::listed() const {
    std::vector<sensitive_failure> sorted = listed_;
    std::ranges::stable_sort(
        sorted, {}, [](const sensitive_failure& it) { return delay_of(it.least.smallest); });
    return sorted;
}

}  // namespace partita::engine
