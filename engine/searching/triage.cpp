#include <engine/searching/triage.hpp>

#include <algorithm>
#include <array>
#include <string>

#include <partita/schedules/excuses.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/supervision.hpp>

namespace partita::engine {

bool may_be_in_first_start(const schedule& base, const schedule& failing,
                           const trial_report& report) {
    const std::string name(partita::detail::setup_sync_parameter);
    return failing.application.parameters.contains(name) &&
           !base.application.parameters.contains(name) && !report.tally.has_acknowledged;
}

triage::triage(const subject& target, bool judges_first_start, const traced_trial& traced,
               excuse_counts& excuses)
    : target_(target),
      judges_first_start_(judges_first_start),
      excuses_(excuses),
      delays_(target.app, target.base, traced) {}

std::span<const triage::rule> triage::rules() {
    static constexpr std::array table{rule{.id = excuse::first_start,
                                           .doubts = &triage::doubts_first_files,
                                           .repeats = &triage::repeats_first_start,
                                           .excuses = &triage::needs_first_files},
                                      rule{.id = excuse::sensitive_to_time,
                                           .doubts = &triage::doubts_delay,
                                           .repeats = &triage::repeats_sensitive,
                                           .excuses = &triage::needs_long_delay}};
    return table;
}

bool triage::is_doubtful(const schedule& failing, const trial_report& report) const {
    const shrink_outcome failure{.smallest = failing, .report = report};
    return std::ranges::any_of(rules(),
                               [&](const rule& it) { return (this->*it.doubts)(failure); });
}

bool triage::count_if_listed(const schedule& failing, const trial_report& report) {
    const shrink_outcome failure{.smallest = failing, .report = report};
    return std::ranges::any_of(rules(), [&](const rule& it) {
        return (this->*it.doubts)(failure) && (this->*it.repeats)(failure) &&
               excuses_.grant(it.id, failing);
    });
}

std::optional<shrink_outcome> triage::examine(const schedule& failing, const trial_report& report,
                                              runner& trials) {
    shrink_outcome failure{.smallest = failing, .report = report, .minimal = false};
    for (const rule& each : rules()) {
        if ((this->*each.doubts)(failure) && (this->*each.excuses)(failure, trials) &&
            excuses_.grant(each.id, failing))
            return std::nullopt;
    }
    return failure;
}

// ---- the first start ----

bool triage::doubts_first_files(const shrink_outcome& failure) const {
    return !judges_first_start_ &&
           may_be_in_first_start(target_.base, failure.smallest, failure.report);
}

// If it does not need those files this time, the trials that sync them will show it.
bool triage::repeats_first_start(const shrink_outcome& failure) {
    return std::ranges::any_of(first_start_failures_, [&](const failed_trial& it) {
        return fails_alike(failure.report, it.second);
    });
}

bool triage::needs_first_files(shrink_outcome& failure, runner& trials) {
    schedule synced = failure.smallest;
    synced.application.parameters.erase(std::string(partita::detail::setup_sync_parameter));
    if (reducer(failure, trials).try_candidate(std::move(synced))) return false;
    first_start_failures_.emplace_back(failure.smallest, failure.report);
    return true;
}

// ---- the threshold of delays ----

bool triage::doubts_delay(const shrink_outcome& failure) const {
    return delays_.is_doubtful(failure.smallest, failure.report);
}

bool triage::repeats_sensitive(const shrink_outcome& failure) {
    return delays_.count_if_listed(failure.smallest, failure.report);
}

bool triage::needs_long_delay(shrink_outcome& failure, runner& trials) {
    std::optional<shrink_outcome> least = delays_.screen(failure.smallest, failure.report, trials);
    if (least) failure = std::move(*least);
    return !least;
}

}  // namespace partita::engine
