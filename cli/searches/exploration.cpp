#include <cli/searches/exploration.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <cli/options/reproduction.hpp>
#include <cli/report/failure.hpp>
#include <cli/searches/assertion_counter.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {
namespace {

using real_clock = std::chrono::steady_clock;

std::set<std::uint64_t> errors_in(const trial_report& report) {
    std::set<std::uint64_t> digests;
    if (!report.violation || !report.violation->failure) return digests;
    for (const reported_error& each : report.violation->failure->errors)
        digests.insert(digest_of_error(each));
    return digests;
}

/// Whether a trial has some of the errors of another, but not all, and no further one.
bool has_part_of_errors(const trial_report& part, const trial_report& whole) {
    const std::set<std::uint64_t> some = errors_in(part);
    const std::set<std::uint64_t> all = errors_in(whole);
    return part.verdict == verdict::violated && !some.empty() && some.size() < all.size() &&
           std::ranges::includes(all, some);
}

class isolated_search {
   public:
    isolated_search(const exploration_request& request, const isolation_options& isolation)
        : request_(request),
          isolation_(isolation),
          trials_(request.app, {}, isolation),
          counted_(trials_, request.assertions),
          screen_(request.app, request.delay_max, request.options.base,
                  traced_in_worker(request.app, isolation)) {}

    exploration run() {
        explore_options options = request_.options;
        if (request_.budget) options.is_over = [this] { return is_out_of_time(); };
        options.is_known = [this](const schedule& failing, const trial_report& report) {
            return (groups() && count_if_known(failing, report)) ||
                   (screen_.is_doubtful(failing, report) &&
                    screen_.count_if_listed(failing, report));
        };
        options.found = [this](const schedule& failing, const trial_report& report) {
            is_examined_ = false;
            if (!screen_.is_doubtful(failing, report)) announce(failing, report);
        };
        options.keeps_going = [this](const schedule& failing, const trial_report& report) {
            trials_.set_deadline(real_clock::time_point::max());
            const bool continues = examine(failing, report);
            set_deadline();
            return continues;
        };
        set_deadline();
        progress_bar bar(request_.progress);
        code_counter covered(counted_, result_.code);
        result_.outcome = explore(request_.app, request_.reference, request_.plan, options, covered,
                                  [&](const progress& status) {
                                      covered.count_as(status.trials);
                                      bar.show(status);
                                  });
        trials_.set_deadline(real_clock::time_point::max());
        note_deadline();
        // The deadline can come between a failure and the end of its batch.
        explore_outcome& outcome = result_.outcome;
        if (outcome.found && !is_examined_ && examine(*outcome.found, *outcome.report)) {
            outcome.found.reset();
            outcome.report.reset();
        }
        outcome.interrupted = outcome.interrupted || result_.unmeasured.has_value();
        result_.sensitive_to_time = screen_.listed();
        result_.delay_max = screen_.delay_max();
        result_.seconds = bar.seconds() - result_.shrink_seconds;
        if (!result_.outcome.interrupted && !result_.outcome.found &&
            result_.outcome.inconclusive < result_.outcome.trials)
            check_selected_assertion(request_.app, result_.outcome.assertions);
        // The twin would need as long again as the trials that have used up the budget.
        // Where trials are expensive, the confirmation of a finding is check enough.
        const bool is_confirmed =
            outcome.found && partita::detail::system_of(request_.app).budgets.confirms_by_hash;
        if (request_.compares && !is_confirmed && !result_.outcome.interrupted && !is_sample_slow())
            trials_.compare_with_twin();
        if (!result_.leak) result_.leak = trials_.leak();
        if (!result_.groups.empty()) {
            result_.outcome.found = result_.groups.front().generated;
            result_.outcome.report = first_report_;
            adopt(result_.groups.front());
        } else if (result_.outcome.found && !result_.leak) {
            adopt(shrunk(*result_.outcome.found, *result_.outcome.report));
        }
        return std::move(result_);
    }

   private:
    [[nodiscard]] bool groups() const {
        return request_.keeps_going || !request_.skipped_causes.empty();
    }

    void announce(const schedule& failing, const trial_report& report) const {
        if (request_.options.found) request_.options.found(failing, report);
    }

    /// Returns whether the search continues after the failure. The measure of a delay uses up the
    /// budget, but runs to its end after it, because an unmeasured failure may be a race.
    bool examine(const schedule& failing, const trial_report& report) {
        is_examined_ = true;
        screened_.reset();
        if (screen_.is_doubtful(failing, report)) {
            try {
                screened_ = screen_.screen(failing, report, counted_);
            } catch (const interrupted&) {
                result_.unmeasured.emplace(failing, report);
            }
            if (!screened_) return true;
            announce(screened_->smallest, screened_->report);
        }
        return groups() && add_group(failing, report);
    }

    /// Lets short trials end by themselves after the budget, and abandons long ones.
    void set_deadline() {
        constexpr int budgets_per_overrun = 10;
        constexpr std::chrono::nanoseconds overrun_max = std::chrono::seconds(1);
        if (!request_.budget) return;
        const std::chrono::nanoseconds overrun = request_.overrun.value_or(
            std::min(*request_.budget / budgets_per_overrun, overrun_max));
        const auto shrinking = std::chrono::duration_cast<real_clock::duration>(
            std::chrono::duration<double>(result_.shrink_seconds));
        trials_.set_deadline(start_ + shrinking + *request_.budget + overrun);
    }

    /// The runner reports its deadline as an interruption.
    void note_deadline() {
        explore_outcome& outcome = result_.outcome;
        if (!outcome.interrupted || !request_.budget || request_.overrun ||
            interruptions::came() != 0)
            return;
        outcome.interrupted = false;
        result_.is_out_of_time = true;
        outcome.left_out.emplace_back(
            "the rest of the trials that were running when the budget ended");
    }

    /// Whether the budget has ended after so few trials that repeating two of them would exceed it
    /// by much. If so, says that they were not repeated.
    bool is_sample_slow() {
        constexpr std::uint64_t trials_min = 8;
        if (!result_.is_out_of_time || result_.outcome.trials >= trials_min) return false;
        result_.outcome.add_shortfall(
            "a check of determinism in a new process, for which the budget had no time");
        return true;
    }

    bool is_out_of_time() {
        const std::chrono::duration<double> shrinking(result_.shrink_seconds);
        result_.is_out_of_time = real_clock::now() - start_ - shrinking >= *request_.budget;
        return result_.is_out_of_time;
    }

    void adopt(const bug_group& first) {
        result_.smallest = first.shrunk;
        result_.power_loss = first.power_loss;
        result_.delay_min = first.delay_min;
    }

    bug_group shrunk(const schedule& failing, const trial_report& report) {
        const real_clock::time_point start = real_clock::now();
        bug_group group{failing, screened_.value_or(shrink_outcome{failing, report, 0, false})};
        try {
            if (request_.shrinks) {
                shrink_group(group);
            } else {
                // Confirms the failure, with the report that a shrink would have.
                group.shrunk.report = trials_.run_one({&group.shrunk.smallest, {}, wanted::sites});
            }
            if (groups()) separate_bugs(group.shrunk);
            measure_delay(group);
        } catch (const interrupted&) {
            // It stays as it was generated.
        }
        result_.shrink_seconds += std::chrono::duration<double>(real_clock::now() - start).count();
        return group;
    }

    /// Two races in one suite can fail two tests in one trial, which is no third bug. If a stall is
    /// needed for only some of the errors, removes it. Prefers a failure that is still unknown.
    void separate_bugs(shrink_outcome& failure) {
        constexpr std::size_t stalls_max = 16;
        while (errors_in(failure.report).size() > 1 && stall_count(failure.smallest) > 1 &&
               failure.smallest.deviations.size() <= stalls_max) {
            std::optional<shrink_outcome> part;
            for (const deviation& each : failure.smallest.deviations) {
                schedule candidate = failure.smallest;
                std::erase(candidate.deviations, each);
                trial_report report = counted_.run_one({&candidate, {}, wanted::sites});
                ++failure.trials;
                if (!has_part_of_errors(report, failure.report)) continue;
                const failure_cause cause = cause_of(request_.app, {candidate, *report.violation});
                const bool is_known = std::ranges::any_of(result_.groups, [&](const bug_group& it) {
                    return is_explained_by(cause, it.cause);
                });
                if (!part || !is_known) part = {std::move(candidate), std::move(report), 0, false};
            }
            if (!part) return;
            part->trials = failure.trials;
            failure = std::move(*part);
        }
    }

    duration least_delay_of(const shrink_outcome& failure) {
        const shrink_outcome least = with_least_delay(failure.smallest, failure.report, counted_);
        if (!least.minimal) throw interrupted{};
        return delay_of(least.smallest);
    }

    /// The schedule keeps its longer stalls, whose margin survives small edits of the program.
    void measure_delay(bug_group& group) {
        if (!is_judged_by_delay(request_.app) || group.shrunk.report.verdict != verdict::violated)
            return;
        group.delay_min = least_delay_of(group.shrunk);
    }

    void shrink_group(bug_group& group) {
        const application& app = request_.app;
        const shrunk_failure smallest =
            shrink_failure(app, group.shrunk.smallest, counted_,
                           {.plan = request_.plan,
                            .fixed_parameters = parameters_in(request_.reference),
                            .traced = traced_in_worker(app, isolation_)});
        const shrink_outcome before = std::exchange(group.shrunk, smallest.result);
        group.shrunk.trials += before.trials;
        // Fewer stalls can need more delay, if they cause the same failure through a timeout.
        if (screen_.is_doubtful(group.shrunk.smallest, group.shrunk.report) &&
            screen_.allows(delay_of(without_unmet_stalls(before.smallest, before.report))) &&
            !screen_.allows(least_delay_of(group.shrunk))) {
            shrink_outcome least = with_least_delay(before.smallest, before.report, counted_);
            least.trials += group.shrunk.trials;
            group.shrunk = std::move(least);
        }
        group.power_loss =
            power_loss_of(app, smallest.by_packets, group.shrunk.report.verdict, trials_);
    }

    /// Counts a failure under the first cause that explains it. Returns false if there is none.
    bool count_if_explained(const failure_cause& cause) {
        const auto explains = [&](const failure_cause& it) { return is_explained_by(cause, it); };
        const auto group = std::ranges::find_if(result_.groups, explains, &bug_group::cause);
        if (group != result_.groups.end()) {
            ++group->failures;
            return true;
        }
        for (known_cause& each : skipped_) {
            if (each.identify && cause.identity && cause.symptom == each.cause.symptom)
                each.cause.identity = std::exchange(each.identify, {})(isolation_);
        }
        const bool is_known = std::ranges::any_of(skipped_, explains, &known_cause::cause);
        result_.known_failures += is_known ? 1 : 0;
        return is_known;
    }

    /// A shrink can replace faults by milder ones, so a failure may be explained only after it.
    bool count_if_known(const schedule& failing, const trial_report& report) {
        const failure_cause cause = cause_of(request_.app, {failing, *report.violation});
        const auto reduced = shrunk_causes_.find(cause);
        return count_if_explained(reduced == shrunk_causes_.end() ? cause : reduced->second);
    }

    /// Returns whether the search continues.
    bool add_group(const schedule& failing, const trial_report& report) {
        bug_group group = shrunk(failing, report);
        const shrink_outcome& smallest = group.shrunk;
        // A failure that does not repeat has no violation.
        group.cause =
            cause_of(request_.app,
                     {smallest.smallest, smallest.report.violation.value_or(*report.violation)});
        const bool is_new = !count_if_explained(group.cause);
        if (is_new && interruptions::came() == 0)
            result_.leak =
                find_nondeterminism(request_.app, smallest.smallest, smallest.report, isolation_);
        if (request_.on_shrunk) request_.on_shrunk(is_new && !result_.leak ? &smallest : nullptr);
        if (result_.leak) return false;
        if (!is_new) {
            shrunk_causes_.emplace(cause_of(request_.app, {failing, *report.violation}),
                                   group.cause);
            return true;
        }
        if (result_.groups.empty()) first_report_ = report;
        result_.groups.push_back(std::move(group));
        return request_.keeps_going;
    }

    const exploration_request& request_;
    const isolation_options& isolation_;
    process_runner trials_;
    assertion_counter counted_;
    delay_screen screen_;
    std::optional<shrink_outcome> screened_;  // the last failure, if its delay had to be measured
    bool is_examined_ = false;                // the last failure
    real_clock::time_point start_ = real_clock::now();
    exploration result_;
    std::optional<trial_report> first_report_;  // of the first group, as it was generated
    std::vector<known_cause> skipped_ = request_.skipped_causes;
    /// What failures have shrunk to, if that was no new cause.
    std::map<failure_cause, failure_cause> shrunk_causes_;
};

}  // namespace

void declare_first_start(declaration& command, bool& is_judged) {
    command.toggle("--first-start",
                   "Also fail if a server does not survive a fault in its very first start "
                   "(default: only list it)",
                   is_judged);
}

void check_first_start(const application& app, const schedule& base, bool is_judged) {
    if (!is_judged) return;
    const std::string name(partita::detail::first_start_parameter);
    if (std::ranges::count(app.parameters, name, &parameter::name) == 0)
        throw failure("--first-start: applies only to the servers of a cluster file");
    const auto& settings = base.application.parameters;
    if (settings.contains(name) && settings.at(name) == "off")
        throw failure("--first-start: contradicts " + name + "=off");
}

exploration explore_isolated(const exploration_request& request,
                             const isolation_options& isolation) {
    return isolated_search(request, isolation).run();
}

std::optional<nondeterminism> leak_in(const application& application, const exploration& result,
                                      const isolation_options& isolation) {
    // Each group has been confirmed already.
    if (result.leak || !result.smallest || !result.groups.empty() || interruptions::came() != 0)
        return result.leak;
    const shrink_outcome& shrunk = *result.smallest;
    return find_nondeterminism(application, shrunk.smallest, shrunk.report, isolation);
}

}  // namespace partita::cli
