#include <engine/searching/search.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <engine/replaying/catalog.hpp>
#include <engine/replaying/counterexamples.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

double seconds_since(real_clock::time_point start) {
    return std::chrono::duration<double>(real_clock::now() - start).count();
}

/// Reports how many trials another runner has run.
class counting_runner final : public filtering_runner {
   public:
    /// The listener may be empty.
    counting_runner(runner& next, std::function<void(std::uint64_t)> listener)
        : filtering_runner(next), listener_(std::move(listener)) {}

   private:
    sink filtered(std::span<const trial_request> /*requests*/, const sink& callback) override {
        return [this, &callback](std::size_t index, const trial_report& report) {
            if (listener_) listener_(++trials_);
            callback(index, report);
        };
    }

    std::function<void(std::uint64_t)> listener_;
    std::uint64_t trials_ = 0;
};

}  // namespace

search_facts facts_of(const search_result& result) {
    search_facts facts = result.facts;
    facts.is_nondeterministic = result.leak.has_value();
    if (result.unmeasured && !facts.doubt) {
        facts.doubt =
            bound_violation("failure not examined",
                            "a trial has failed, but the time ended before it was examined: " +
                                result.unmeasured->second.violation.value().explanation);
    }
    if (result.holds_on_base) ++facts.failures;
    for (const bug_group& each : result.bugs) {
        const trial_report& report = each.shrunk.report;
        if (report.verdict == verdict::violated) {
            ++facts.failures;
        } else if (!facts.doubt) {
            facts.doubt = report.violation.value_or(
                bound_violation("failure did not repeat",
                                "a trial failed, but its schedule holds when it runs again"));
        }
    }
    return facts;
}

search_loop::search_loop(const search_request& own_request, fault_plan offered)
    : request(own_request),
      workers_(app(), std::move(offered), request.isolation),
      assertions_(request.store != nullptr ? request.store->assertions() : own_assertions_),
      trials_(app(), workers_, assertions_),
      triage_(request.target, traced_in(workers_), result.excuses),
      shrinks_(request.shrinks) {
    if (request.uses_twin) workers_.expect_twin();
    if (request.skipped != nullptr) request.skipped->set_deadline(deadline_of_checks());
}

// ---- time ----

real_clock::time_point search_loop::end_of_budget() const {
    if (!request.budget) return early_end_;
    const auto shrinking = std::chrono::duration_cast<real_clock::duration>(
        std::chrono::duration<double>(result.shrink_seconds));
    const auto extra = request.shrinks ? shrinking + earlier_.extra_time() : real_clock::duration{};
    return std::min(early_end_, budget_start_ + extra + *request.budget);
}

real_clock::time_point search_loop::deadline_of_trials() const {
    constexpr int budgets_per_overrun = 10;
    constexpr std::chrono::nanoseconds overrun_max = std::chrono::seconds(1);
    if (!request.budget) return early_end_;
    return end_of_budget() +
           request.overrun.value_or(std::min(*request.budget / budgets_per_overrun, overrun_max));
}

real_clock::time_point search_loop::deadline_of_checks() const {
    constexpr std::chrono::seconds grace(2);
    if (request.shrinks || !request.budget) return real_clock::time_point::max();
    return deadline_of_trials() + grace;
}

void search_loop::shorten_budget(real_clock::time_point end) {
    early_end_ = std::min(early_end_, end);
}

bool search_loop::is_out_of_time() {
    result.is_out_of_time = real_clock::now() >= end_of_budget();
    return result.is_out_of_time;
}

void search_loop::note_interruption() {
    if (request.overrun || interruptions::came() != 0 || !is_out_of_time())
        result.facts.is_interrupted = true;
}

double search_loop::seconds() const { return seconds_since(start_) - result.shrink_seconds; }

// ---- failures ----

bool search_loop::count_if_known(const schedule& failing, const trial_report& report) {
    const bool is_counted = earlier_.count_drawn(failing, report, trials_.work());
    if (request.base != nullptr) workers_.set_deadline(deadline_of_trials());  // it may have moved
    if (is_counted || triage_.count_if_listed(failing, report)) return true;
    if (request.skipped == nullptr || !request.skipped->is_cut()) return false;
    result.unmeasured.emplace(failing, report);  // it may be known or new
    return true;
}

void search_loop::announce(const schedule& failing, const trial_report& report) {
    if (!triage_.is_doubtful(failing, report)) publish(failing, report);
}

void search_loop::publish(const schedule& failing, const trial_report& report) {
    is_published_ = !earlier_.may_have(report.violation.value());
    if (!is_published_) return;
    if (shrinks_ && request.on_failure) request.on_failure(failing, report);
    if (request.store != nullptr) (void)request.store->add(failing, report);
}

// Triage uses up the budget, but runs to its end after it, because the failure may be a finding.
bool search_loop::take_failure(const schedule& failing, const trial_report& report) {
    if (workers_.leak()) return false;
    workers_.set_deadline(deadline_of_checks());
    const bool is_stored = !triage_.is_doubtful(failing, report);
    std::optional<shrink_outcome> failure;
    try {
        failure = triage_.examine(failing, report, trials_);
    } catch (const interrupted&) {
        result.unmeasured.emplace(failing, report);
        result.facts.is_interrupted = true;
    }
    if (failure && !is_stored) publish(failure->smallest, failure->report);
    const bool continues = !failure || add_bug({failing, report}, std::move(*failure));
    workers_.set_deadline(deadline_of_trials());
    return continues;
}

bug_group search_loop::reduced(const schedule& failing, shrink_outcome failure, runner& next) {
    const reduction_options options{
        .shrink = {.plan = request.plan,
                   .fixed_parameters = parameters_in(request.target.base.application),
                   .traced = traced_in(workers_)},
        .shrinks = shrinks_,
        .is_known = [this](const failure_needs& it) {
            return bug_with(result.bugs, it) != nullptr;
        }};
    counting_runner trials(next, shrinks_ ? request.on_shrink_trial : nullptr);
    return {reduce_failure(app(), std::move(failure), trials, triage_.delays(), options), failing};
}

/// Gives the bug its needs, and counts it under an earlier one if it can.
bool search_loop::is_new(const failed_trial& found, bug_group& bug, comparing_runner* comparing) {
    const failing_schedule drawn{found.first, found.second.violation.value()};
    const shrink_outcome& shrunk = bug.shrunk;
    // A failure that does not repeat has no violation.
    const failure_needs written =
        needs_of(app(), {shrunk.smallest, shrunk.report.violation.value_or(drawn.violation)});
    bug.needs = written.without_windows();
    bug.needs.stalled = written.stalled;
    try {
        if (interruptions::came() != 0) throw interrupted{};
        if (comparing != nullptr && comparing->is_old(shrunk.smallest) &&
            earlier_.count_in_base(shrunk.smallest))
            return false;
        // A suite has no store, and tells its races apart by their tests. A known race stays known
        // if another one has widened its window, because the search can meet that one itself.
        if (shrinks_ && shrunk.report.verdict == verdict::violated &&
            (written.stalled.empty() || (request.store != nullptr && !earlier_.knows(bug.needs))))
            bug.needs = measured_needs(app(), shrunk.smallest, shrunk.report, trials_);
        return !earlier_.count_shrunk(drawn, shrunk, bug.needs,
                                      comparing != nullptr && comparing->keeps_timing());
    } catch (const interrupted&) {
        note_interruption();
    }
    if (request.base == nullptr)
        return !earlier_.count_by_resemblance(drawn.schedule, drawn.violation);
    result.unmeasured = found;
    return false;
}

/// Returns whether the search continues.
bool search_loop::add_bug(const failed_trial& found, shrink_outcome failure) {
    const real_clock::time_point start = real_clock::now();
    const std::uint64_t earlier_work = trials_.work();
    const auto comparing = earlier_.comparison_for(found.first, found.second, trials_);
    bug_group bug = reduced(found.first, std::move(failure),
                            comparing ? static_cast<runner&>(*comparing) : trials_);
    const shrink_outcome& smallest = bug.shrunk;
    const bool is_bug = is_new(found, bug, comparing.get());
    if (!is_bug) earlier_.charge_shrink(trials_.work() - earlier_work, real_clock::now() - start);
    if (is_bug) result.shrink_seconds += seconds_since(start);
    isolation_options bounded = request.isolation;
    bounded.deadline = std::min(bounded.deadline, deadline_of_checks());
    try {
        if (is_bug && interruptions::came() == 0)
            result.leak = find_nondeterminism(app(), smallest.smallest, smallest.report, bounded);
    } catch (const interrupted&) {
        note_interruption();  // the failure counts without this check
    }
    if (findings* const store = request.store; store != nullptr) {
        if (is_bug && !result.leak && smallest.report.verdict == verdict::violated) {
            if (!is_published_) (void)store->add(smallest.smallest, smallest.report);
            bug.id = store->replace(smallest.smallest, smallest.report, bug.needs).id;
        } else if (is_published_) {
            store->withdraw();
        }
    }
    if (!is_bug) return true;
    result.bugs.push_back(std::move(bug));
    return request.keeps_going && !result.leak;
}

void search_loop::take_simplest(bug_group bug) {
    const shrink_outcome& failure = bug.shrunk;
    // The source has tried the mildest faults first, so they do not tell its bugs apart.
    bug.needs = {failure.report.violation.value()};
    if (bug_group* const same = bug_with(result.bugs, bug.needs)) {
        same->failures += bug.failures;
        return;
    }
    if (request.store != nullptr && failure.report.verdict == verdict::violated)
        bug.id = request.store->add(failure.smallest, failure.report).id;
    result.bugs.push_back(std::move(bug));
}

// ---- the end ----

void search_loop::check_determinism() {
    // With few trials in the budget, each repetition exceeds it by much.
    constexpr std::uint64_t trials_for_whole_sample = 8;
    // Where trials are expensive, the confirmation of a finding is check enough.
    const bool is_confirmed =
        !result.bugs.empty() && partita::detail::system_of(app()).budgets.confirms_by_hash;
    if (!request.uses_twin || is_confirmed || result.leak || result.facts.is_interrupted) return;
    const bool is_slow = result.is_out_of_time && result.trials < trials_for_whole_sample;
    if (workers_.compare_with_twin(is_slow ? 1 : SIZE_MAX) ||
        result.excuses.grant(excuse::determinism, request.target.base))
        return;
    result.facts.lack =
        bound_violation("determinism not checked", "no trial could be repeated in a new process");
}

void search_loop::try_inconclusive_on_base() {
    if (request.base == nullptr || facts_of(result).failures != 0) return;
    std::vector<failed_trial> trials;
    if (result.first_inconclusive) trials.push_back(*result.first_inconclusive);
    std::ranges::copy(result.other_inconclusive, std::back_inserter(trials));
    for (const bug_group& each : result.bugs) {
        if (each.shrunk.report.verdict == verdict::inconclusive)
            trials.emplace_back(each.shrunk.smallest, each.shrunk.report);
    }
    for (const failed_trial& each : trials) {
        result.holds_on_base = request.base->holds_only_there(app(), each.first);
        if (!result.holds_on_base) continue;
        result.first_inconclusive = each;
        return;
    }
}

search_result search_loop::finish() && {
    workers_.set_deadline(deadline_of_checks());
    result.seconds = seconds();
    result.sensitive_to_time = triage_.delays().listed();
    if (triage_.delays().applies()) result.delay_max = triage_.delays().delay_max();
    // The rules were right for the whole trial, but the shortest form is the better example.
    for (excused_trials& each : result.excuses.entries) {
        if (each.id == excuse::sensitive_to_time && !result.sensitive_to_time.empty())
            each.example = result.sensitive_to_time.front().least.smallest;
    }
    result.facts.is_interrupted = result.facts.is_interrupted || interruptions::came() != 0;
    try {
        check_determinism();
        try_inconclusive_on_base();
    } catch (const interrupted&) {
        result.facts.is_interrupted = true;
    }
    if (workers_.leak() && !result.leak) result.leak = workers_.leak();
    // A finding that was announced, but never reduced, has not been confirmed.
    if (result.leak && request.store != nullptr && result.bugs.empty() &&
        result.facts.failures == 0 && !request.store->all().empty())
        request.store->withdraw();

    const search_facts facts = facts_of(result);
    if (!facts.is_interrupted && !facts.lack && !result.leak && facts.failures == 0 &&
        !facts.doubt && facts.inconclusive < result.trials)
        check_selected_assertion(app(), assertions_);
    return std::move(result);
}

search_result search(const search_request& request, trial_source& source) {
    search_loop loop(request, source.offered_faults());
    try {
        source.run(loop);
    } catch (const interrupted&) {
        loop.note_interruption();
    }
    return std::move(loop).finish();
}

}  // namespace partita::engine
