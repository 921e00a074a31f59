#include <partita/trials/reducer.hpp>

#include <algorithm>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/trials/run.hpp>

namespace partita {

bool fails_alike(const trial_report& candidate, const trial_report& current, site_rule rule) {
    if (!candidate.violation || !current.violation ||
        !same_failure(*candidate.violation, *current.violation))
        return false;
    const auto met_in = [](const trial_report& it) {
        return std::count(it.met.begin(), it.met.end(), true);
    };
    switch (rule) {
        case site_rule::as_before:
            return candidate.met == current.met;
        case site_rule::as_many:
            return met_in(candidate) == met_in(current);
        case site_rule::all:
            return met_in(candidate) == std::ssize(candidate.met);
        case site_rule::any:
            break;
    }
    return true;
}

reducer::reducer(shrink_outcome& failure, runner& trials, wanted contents)
    : failure_(failure), run_([&failure, &trials, contents](const schedule& candidate) {
          trial_report report = trials.run_one({&candidate, {}, contents});
          ++failure.trials;
          failure.work += report.work;
          return report;
      }) {
    PARTITA_ASSERT(failure.report.violation.has_value());
}

reducer::reducer(shrink_outcome& failure, const traced_trial& traced)
    : failure_(failure), run_([&traced](const schedule& candidate) {
          const outcome result = traced(candidate);
          return trial_report(static_cast<const trial_report&>(result));
      }) {
    PARTITA_ASSERT(failure.report.violation.has_value());
}

bool reducer::try_candidate(schedule candidate, site_rule rule) {
    std::optional<trial_report> report = failure_of(candidate, rule);
    if (!report) return false;
    failure_.smallest = with_named_events(std::move(candidate), *report);
    failure_.report = std::move(*report);
    return true;
}

std::optional<trial_report> reducer::failure_of(const schedule& candidate, site_rule rule) {
    trial_report report = run_(candidate);
    if (!fails_alike(report, failure_.report, rule)) return std::nullopt;
    return report;
}

}  // namespace partita
