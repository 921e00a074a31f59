#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/explore.hpp>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <tuple>
#include <utility>
#include <variant>

#include <partita/faults/fault_row.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/trials/experiments.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "acted_trials.hpp"
#include "allowed.hpp"
#include "shapes.hpp"
#include "trial_window.hpp"

namespace partita {
namespace {

// Which reports a schedule has learned from depends only on these constants and on counted work, so
// the schedules do not depend on parallelism.

/// Cheap trials are drawn in batches of this size.
constexpr std::uint64_t batch_trials = 64;
constexpr std::uint64_t trials_next_to_survey = 16;
/// From this mean on, trials are expensive: each is drawn as soon as there is room in the
/// trial_window.
constexpr std::uint64_t expensive_work = 10'000;

/// Ends a call of the runner before its last trial.
struct round_ended {};

bool is_inconclusive_by(violation_kind kind, const trial_report& report) {
    return report.verdict == verdict::inconclusive && has_kind(report, kind);
}

bool ends_alike(const trial_report& one, const trial_report& other) {
    return one.verdict == other.verdict && fails_alike(one, other);
}

std::string explanation_suffix(const trial_report& report) {
    return report.violation ? ": " + report.violation->explanation : "";
}

std::uint64_t faults_begun(const schedule& input, const trial_report& report) {
    const auto begins_fault = [](const step& each) {
        const auto* const words = std::get_if<fault_step>(&each);
        const auto fault = words != nullptr ? parse_fault(*words) : result<read_fault>{};
        return words != nullptr && (!fault || !fault->ends);
    };
    return static_cast<std::uint64_t>(std::ranges::count_if(input.steps, begins_fault) +
                                      std::count(report.met.begin(), report.met.end(), true));
}

class random_search {
   public:
    random_search(const application& application, const application_reference& reference,
                  const fault_plan& plan, const explore_options& options, runner& trials,
                  const progress_function& progress)
        : app_(application),
          bounds_are_findings_(application.bounds_are_findings),
          reports_effort_(detail::system_of(application).wording.shows_effort),
          has_time_limit_(detail::system_of(application).budgets.search_time.has_value()),
          reference_(reference),
          plan_(plan),
          options_(options),
          trials_(trials),
          progress_(progress),
          source_(application, reference, plan, options),
          window_(trials.ahead()) {
        outcome_.occurred.assign(application.occurrences.size(), 0);
        outcome_.commands.resize(application.commands.size());
    }

    /// Returns partial results if the runner is interrupted.
    explore_outcome run() {
        try {
            // The undisturbed schedule runs first: it discovers the sites, and may itself fail.
            run_batch(1, source_.first());
            while (continues()) {
                if (unchecked_ && unchecked_->first.with_odds) {
                    check_drawn_stalls();
                } else if (unchecked_) {
                    check_failed_survey();
                } else if (uses_window()) {
                    run_next_in_window();
                } else if (auto survey = next_survey()) {
                    // It takes as long as many trials, which the other workers run in the meantime.
                    const std::uint64_t count = source_.has_drawn() ? 1 + trials_next_to_survey : 1;
                    run_batch(std::min(count, trials_left()), std::move(survey));
                } else {
                    const std::uint64_t most =
                        source_.builds_on_trials() ? 4 * outcome_.trials : batch_trials;
                    run_batch(std::min({trials_left(), batch_trials, most}));
                }
                if (!outcome_.found) examine_drawn_waits();
                if (!outcome_.found && !unchecked_ && options_.is_checkpoint_due &&
                    options_.is_checkpoint_due())
                    options_.on_checkpoint(completed(outcome_));
            }
        } catch (const interrupted&) {
            outcome_.interrupted = true;
        }
        window_.suspend();
        if (unchecked_ && !outcome_.found) name_unchecked_trial();
        if (!outcome_.found && !options_.keeps_going && !outcome_.first_start_failures.empty())
            std::tie(outcome_.found, outcome_.report) = outcome_.first_start_failures.front();
        return completed(std::move(outcome_));
    }

   private:
    [[nodiscard]] explore_outcome completed(explore_outcome outcome) const {
        source_.report(outcome);
        if (outcome.lacks_survey) outcome.stalls.reset();  // their places are unknown, not absent
        for (const fault_kind kind : all_fault_kinds()) {
            if (plan_.allows(kind) && (acting_kinds_ & kind_bit(kind)) != 0)
                outcome.acting_kinds.push_back(kind);
        }
        return outcome;
    }

    [[nodiscard]] bool continues() {
        if (outcome_.found && options_.keeps_going &&
            options_.keeps_going(*outcome_.found, *outcome_.report)) {
            outcome_.found.reset();
            outcome_.report.reset();
        }
        return !outcome_.found && !is_over_ && trials_left() != 0;
    }

    [[nodiscard]] std::uint64_t trials_left() const {
        if (is_extended()) return UINT64_MAX;
        return options_.trials_max - std::min(options_.trials_max, outcome_.trials);
    }

    /// Whether explore_options::work_max lifts the limit on trials.
    [[nodiscard]] bool is_extended() const {
        // Drawing a schedule and building its world take as long as this many events.
        constexpr std::uint64_t work_per_trial = 40;
        if (outcome_.work + work_per_trial * outcome_.trials >= options_.work_max.value_or(0))
            return false;
        explore_outcome interim;
        source_.report(interim);
        return !interim.is_saturated;
    }

    void amend(schedule& draft) const {
        for (const auto& [name, value] : amendments_) draft.application.parameters[name] = value;
    }

    /// Returns nothing if the runner has stopped.
    [[nodiscard]] std::optional<trial_report> run_alone(const schedule& input, wanted contents) {
        const trial_request request{&input, {}, contents};
        std::optional<trial_report> result;
        trials_.run({&request, 1}, [&](std::size_t, const trial_report& it) { result = it; });
        return result;
    }

    /// One at a time, because the next builds on it.
    [[nodiscard]] std::optional<detail::drawn_trial> next_survey() {
        if (is_surveying_) return std::nullopt;
        std::optional<detail::drawn_trial> survey = source_.next_survey();
        if (!survey) return std::nullopt;
        ++begun_surveys_;
        is_surveying_ = true;
        survey->contents = survey_contents_;
        return survey;
    }

    /// A survey puts breakpoints into programs, and a program may notice them. So a survey that
    /// does not hold has a verdict only if its schedule has the same one in an ordinary trial.
    /// Otherwise the ordinary trial counts in its place, and no stall is drawn from what the survey
    /// has seen.
    void check_failed_survey() {
        const auto [survey, surveyed] = *std::exchange(unchecked_, std::nullopt);
        std::optional<trial_report> report = run_alone(survey.schedule, wanted::tally);
        if (report && ends_alike(*report, surveyed)) {
            report->tally.places = surveyed.tally.places;
        } else if (report && (surveyed.violation.value().kind == unsupported_computer_kind ||
                              !grant(excuse::survey, survey.schedule, surveyed))) {
            outcome_.add_inconclusive(survey.schedule, surveyed);
        } else if (report && !replace_survey(survey, surveyed, *report)) {
            report.reset();
        }
        if (report) take_report(survey, *report);
        is_over_ = is_over_ || !report || (options_.is_over && options_.is_over());
    }

    /// Gives the `ordinary` report of the same schedule the places of a survey without breakpoints,
    /// if that ends as the ordinary trial does. Returns false if the runner has stopped.
    [[nodiscard]] bool replace_survey(const detail::drawn_trial& survey, const trial_report& failed,
                                      trial_report& ordinary) {
        std::optional<trial_report> calls = failed;
        if (survey.contents != wanted::call_survey)
            calls = run_alone(survey.schedule, wanted::call_survey);
        if (!calls) return false;
        const bool is_first = begun_surveys_ == 1;
        const bool both_hold =
            calls->verdict == verdict::holds && ordinary.verdict == verdict::holds;
        if (!both_hold && !ends_alike(*calls, ordinary)) {
            outcome_.lacks_survey = outcome_.lacks_survey || is_first;
            name_dropped_survey(*calls);
            return true;
        }
        ordinary.tally.places = std::move(calls->tally.places);
        // A later survey has other faults or processors, so it says little about the next.
        if (is_first) survey_contents_ = wanted::call_survey;
        if (!std::exchange(has_replaced_survey_, true)) {
            const std::string places = is_first
                                           ? "stalls between instructions"
                                           : "stalls between the instructions of a later survey";
            outcome_.add_shortfall(places +
                                   ", because a program fails with breakpoints in its code" +
                                   explanation_suffix(failed));
        }
        return true;
    }

    /// A counterexample names its stalls, and has only their breakpoints. So a trial that has drawn
    /// them and does not hold runs again in that form, whose report counts.
    void check_drawn_stalls() {
        std::optional<trial_report> report =
            run_alone(unchecked_.value().first.schedule, wanted::tally);
        is_over_ = is_over_ || !report;
        if (!report) return;
        const auto [trial, drawn] = *std::exchange(unchecked_, std::nullopt);
        report->tally.places = drawn.tally.places;
        report->drawn_stalls = drawn.drawn_stalls;
        const std::uint64_t inconclusive = outcome_.inconclusive;
        take_report(trial, *report);
        // An excuse of the second run does not cover the failure of the first.
        if (drawn.verdict == verdict::violated && report->verdict != verdict::violated &&
            outcome_.inconclusive == inconclusive)
            outcome_.add_inconclusive(trial.with_odds.value(), detail::as_unrepeated(drawn));
        is_over_ = is_over_ || (options_.is_over && options_.is_over());
    }

    /// The search has ended before the second run, so the failure may be a real one.
    void name_unchecked_trial() {
        const auto& [trial, report] = unchecked_.value();
        if (trial.with_odds && report.verdict != verdict::violated)
            return take_report(trial, report);
        count(report);
        outcome_.add_inconclusive(trial.schedule, report);
    }

    /// Names only the first.
    void name_dropped_survey(const trial_report& survey) {
        if (std::exchange(has_dropped_survey_, true)) return;
        outcome_.add_shortfall(
            "stalls at the places of a survey that was dropped, because it fails although its "
            "schedule does not" +
            explanation_suffix(survey));
        outcome_.left_out_kinds.push_back(fault_kind::stall);
    }

    [[nodiscard]] bool uses_window() const {
        return window_.size() != 0 || (has_time_limit_ && source_.builds_on_trials()) ||
               outcome_.work / outcome_.trials >= expensive_work;
    }

    void fill_window() {
        const std::uint64_t trials = outcome_.trials;
        while (window_.size() < trials_left() && window_.has_room(trials)) {
            // Without faults there is nothing to draw until a survey has shown places for stalls.
            if (is_surveying_ && !source_.has_drawn()) return;
            std::optional<detail::drawn_trial> survey = next_survey();
            detail::drawn_trial next = survey ? std::move(*survey) : source_.draw();
            amend(next.schedule);
            next.drawn_after = trials;
            window_.add(std::move(next), trials);
        }
    }

    void run_next_in_window() {
        fill_window();
        const auto [trial, ahead] = window_.take();
        const trial_request request{&trial.schedule, {}, trial.contents};
        bool has_report = false;
        trials_.run({&request, 1}, [&, &own = trial](std::size_t, const trial_report& report) {
            has_report = true;
            take_drawn(own, report);
        });
        is_over_ = is_over_ || !has_report;  // the runner has stopped
    }

    void run_batch(std::size_t count, std::optional<detail::drawn_trial> first = {}) {
        std::vector<detail::drawn_trial> drawn(count);
        std::vector<trial_request> requests(count);
        for (std::size_t index = 0; index < count; ++index) {
            drawn[index] = first && index == 0 ? std::move(*first) : source_.draw();
            amend(drawn[index].schedule);
            drawn[index].drawn_after = outcome_.trials;
            requests[index] = {&drawn[index].schedule, {}, drawn[index].contents};
        }
        const std::uint64_t old_trials = outcome_.trials;
        try {
            // It runs to its end after a failure, which keeps its workers.
            trials_.run(requests, [&](std::size_t index, const trial_report& report) {
                if (!outcome_.found && !(unchecked_ && draws_stalls(drawn[index].schedule))) {
                    take_drawn(drawn[index], report);
                } else if (drawn[index].intent.has_value()) {
                    // Its table waits for the report, if the search goes on.
                    window_.add(drawn[index], 0);
                }
                if (index + 1 < count && is_over_) throw round_ended{};
            });
        } catch (const round_ended&) {
            // The remaining trials do not count.
        }
        // A runner that reports no trial has ended the search.
        is_over_ = is_over_ || (outcome_.trials == old_trials && !unchecked_);
    }

    void take_drawn(const detail::drawn_trial& trial, const trial_report& report) {
        is_surveying_ = is_surveying_ && !is_survey(trial.contents);
        if (draws_stalls(trial.schedule)) {
            const auto [named, own_report] = detail::with_named_stalls(trial, report);
            return take_drawn(named, own_report);
        }
        if ((is_survey(trial.contents) || trial.with_odds) && report.verdict != verdict::holds) {
            unchecked_.emplace(trial, report);
        } else {
            take_report(trial, report);
        }
        is_over_ = is_over_ || (options_.is_over && options_.is_over());
    }

    void take_report(const detail::drawn_trial& trial, const trial_report& report) {
        count(report);
        const detail::trial_worth worth = source_.learn(trial, report);
        if (worth.is_fresh) outcome_.last_fresh = outcome_.trials;
        const bool is_shown =
            report.verdict != verdict::holds || !report.excuses.empty() || options_.on_trial;
        if (!is_shown || !trial.shape || options_.is_floor)
            return judge(trial, trial.schedule, report, worth);
        const auto [plain, own_report] = detail::as_it_acted(trial.schedule, report, options_.base);
        judge(trial, plain, own_report, worth);
    }

    void judge(const detail::drawn_trial& trial, const schedule& input, const trial_report& report,
               const detail::trial_worth& worth) {
        if (!report.excuses.empty())
            outcome_.excuses.add_trial(report.excuses, with_named_events(input, report));
        outcome_.has_other_worlds = outcome_.has_other_worlds || is_other_world(input);
        if (reports_effort_) faults_ += faults_begun(input, report);
        for (const auto& [name, value] : report.amendments) amendments_[name] = value;
        show_progress();
        if (options_.on_trial) {
            options_.on_trial({outcome_.trials, source_.shape_name(trial), trial.drawn_after, false,
                               input, report});
        }
        if (is_excused(input, report, worth)) return;
        update_maxima(report.tally);
        // The first trial has shown that the operations work. A correct store may refuse a few.
        if (outcome_.trials > 1 && is_inconclusive_by(violation_kind::untested_store, report) &&
            grant(excuse::no_success, input, report))
            return;
        const bool is_inconclusive = report.verdict == verdict::inconclusive;
        if (is_inconclusive) outcome_.add_inconclusive(input, report);
        // If the set-up or the clients of the undisturbed trial fail, so will all others.
        is_over_ = outcome_.trials == 1 && is_inconclusive &&
                   has_kind(report, violation_kind::setup, violation_kind::idle_workload,
                            violation_kind::untested_store);
        if (is_futile()) {
            is_over_ = true;
            outcome_.add_shortfall("further trials, because none had a verdict");
        }
        if (is_idle()) is_over_ = outcome_.is_idle = true;
        if (report.verdict != verdict::violated) return;
        if (may_need_first_start(input, report, worth)) return put_off_failure(input, report);
        take_failure(trial, input, report);
    }

    [[nodiscard]] bool grant(excuse id, const schedule& input, const trial_report& report) {
        return std::ranges::count(report.excuses, id, &granted_excuse::id) != 0 ||
               outcome_.excuses.grant(id, with_named_events(input, report));
    }

    /// Whether the trial has no part in the verdict.
    [[nodiscard]] bool is_excused(const schedule& input, const trial_report& report,
                                  const detail::trial_worth& worth) {
        if (report.verdict == verdict::holds) return worth.discarded_by.has_value();
        // A bound reached because of a long generated wait is not the application's fault.
        if (report.verdict == verdict::inconclusive &&
            (bounds_are_findings_ || is_at_bound(report.violation.value())) && !options_.base &&
            detail::longest_wait(input) >= long_wait && grant_drawn_wait(input, report)) {
            ++outcome_.abandoned;
            return true;
        }
        if (worth.discarded_by &&
            (worth.discarded_by == excuse::drawn_wait ? grant_drawn_wait(input, report)
                                                      : grant(*worth.discarded_by, input, report)))
            return true;
        if (is_inconclusive_by(violation_kind::no_success, report)) {
            // Faults may outlast a short workload. That proves nothing, but leaves nothing open.
            const bool is_due_to_faults = outcome_.trials > 1 && fault_count(input) != 0 &&
                                          grant(excuse::no_success, input, report);
            outcome_.without_success += is_due_to_faults ? 1 : 0;
            return is_due_to_faults;
        }
        return false;
    }

    /// Each symptom needs one experiment, which must wait until the runner is idle.
    [[nodiscard]] bool grant_drawn_wait(const schedule& input, const trial_report& report) {
        const auto [entry, is_new] = drawn_waits_.try_emplace(report.violation.value().kind, true);
        if (!entry->second || !grant(excuse::drawn_wait, input, report)) return false;
        if (is_new) doubtful_waits_.emplace_back(with_named_events(input, report), report);
        return true;
    }

    /// The wait is to blame if the trial reaches a bound without its faults too. Otherwise it runs
    /// again as a replay would, which no search abandons.
    void examine_drawn_waits() {
        using enum detail::experiment_answer;
        const detail::excuse_experiment& experiment = detail::experiment_for(excuse::drawn_wait);
        for (const auto& entry : std::exchange(doubtful_waits_, {})) {
            const schedule& input = entry.first;
            const auto ask = [&](const schedule& it) {
                if (it == input) return experiment.without_change;
                const std::optional<trial_report> report = run_alone(it, wanted::tally);
                return report ? experiment.supports(*report, {}) : undecided;
            };
            if (ask_variants(experiment.change, {app_, input}, ask) == yes) continue;
            const trial_report whole = run_alone(input, wanted::verdict).value_or(entry.second);
            if (whole.verdict == verdict::violated && !outcome_.found) {
                take_failure({.schedule = input}, input, whole);
            } else if (whole.verdict != verdict::holds) {
                outcome_.add_inconclusive(input, whole);
                drawn_waits_[entry.second.violation.value().kind] = false;
            }
        }
    }

    [[nodiscard]] bool may_need_first_start(const schedule& input, const trial_report& report,
                                            const detail::trial_worth& worth) const {
        const std::string sync(detail::setup_sync_parameter);
        const bool loses_first_files =
            input.application.parameters.contains(sync) && !reference_.parameters.contains(sync);
        return (worth.disturbs_first_start || loses_first_files) && !options_.judges_first_start &&
               !report.tally.has_acknowledged;
    }

    void put_off_failure(const schedule& input, const trial_report& report) {
        auto& failures = outcome_.first_start_failures;
        schedule failing = with_named_events(input, report);
        const auto is_alike = [&](const auto& it) { return ends_alike(it.second, report); };
        if (!(options_.is_known && options_.is_known(failing, report)) &&
            std::ranges::none_of(failures, is_alike))
            failures.emplace_back(std::move(failing), report);
    }

    /// Such trials differ only in their random numbers, which have not mattered so far.
    [[nodiscard]] bool is_idle() const {
        constexpr std::uint64_t trials_min = 2'000;
        return options_.ends_if_idle && outcome_.trials >= trials_min && outcome_.executions == 1 &&
               acting_kinds_ == 0;
    }

    /// If an application always loops, each trial runs to the bound of events. Without a limit of
    /// time, the search would take hours.
    [[nodiscard]] bool is_futile() const {
        constexpr std::uint64_t work_max = 32'000'000;
        return !has_time_limit_ && outcome_.work >= work_max &&
               outcome_.inconclusive + outcome_.abandoned == outcome_.trials;
    }

    [[nodiscard]] bool is_other_world(const schedule& input) const {
        return std::ranges::any_of(std::array{"seed", "latency"}, [&](const char* name) {
            return input.application.parameters.contains(name) &&
                   !reference_.parameters.contains(name);
        });
    }

    void take_failure(const detail::drawn_trial& trial, const schedule& input,
                      const trial_report& report) {
        schedule failing = with_named_events(input, report);
        if (options_.is_known && options_.is_known(failing, report)) return;
        window_.suspend();
        outcome_.report = report;
        outcome_.found = std::move(failing);
        if (outcome_.found_by.empty()) outcome_.found_by = source_.shape_name(trial);
        // Report it now: the rest of the batch may be interrupted.
        if (options_.found) options_.found(*outcome_.found, *outcome_.report);
    }

    void show_progress() const {
        if (!progress_) return;
        progress status{outcome_.trials, options_.trials_max, 0, 0};
        if (options_.trials_max == UINT64_MAX || options_.work_max) status.trials_total.reset();
        if (reports_effort_) {
            for (const function_outcomes& each : outcome_.operations)
                status.operations += each.ok + each.failed + each.unknown;
            status.faults = faults_;
        }
        progress_(status);
    }

    void count(const trial_report& report) {
        ++outcome_.trials;
        outcome_.work += report.work;
        outcome_.setup_work += report.tally.setup_work;
        outcome_.client_work += report.tally.client_work;
        if (outcome_.unshared.empty()) outcome_.unshared = report.tally.unshared;
        outcome_.disturbed += report.tally.has_met_workload ? 1 : 0;
        outcome_.longest_outage = std::max(outcome_.longest_outage, report.tally.longest_outage);
        // The first trial has no fault of the search.
        if (outcome_.trials > 1) acting_kinds_ |= report.tally.acting_kinds;
        outcome_.digest = mix_bits(outcome_.digest ^ report.trace_hash);
        if (traces_.insert(report.trace_hash).fresh) ++outcome_.executions;
        for (std::size_t index = 0; index < outcome_.occurred.size(); ++index)
            outcome_.occurred[index] += report.occurred >> index & 1;
        for (std::size_t index = 0; index < outcome_.effects.size(); ++index)
            outcome_.effects[index] += report.tally.effects[index];
        for (std::size_t index = 0; index < report.tally.later_effects.size(); ++index)
            effect_in(outcome_, trial_tally::effect_count + index) +=
                report.tally.later_effects[index];
        count_assertions(outcome_.assertions, report);
        add_operations(outcome_.operations, report.tally.operations);
        add_operations(outcome_.operated, report.tally.operated);
        for (std::size_t index = 0; index < report.tally.commands.size(); ++index) {
            for (std::size_t kind = 0; kind < 3; ++kind)
                outcome_.commands[index][kind] += report.tally.commands[index][kind];
        }
    }

    void update_maxima(const trial_tally& tally) {
        trial_tally& maxima = outcome_.most;
        maxima.time = std::max(maxima.time, tally.time);
        maxima.clients = std::max(maxima.clients, tally.clients);
        maxima.kinds |= tally.kinds;
        maxima.crashed_after |= tally.crashed_after;
        maxima.waited_for |= tally.waited_for;
    }

    const application& app_;
    bool bounds_are_findings_;
    bool reports_effort_;
    bool has_time_limit_;
    bool is_over_ = false;
    bool is_surveying_ = false;  // a survey has been drawn, and has not reported
    bool has_dropped_survey_ = false;
    bool has_replaced_survey_ = false;
    wanted survey_contents_ = wanted::survey;
    std::uint64_t begun_surveys_ = 0;
    // A survey or a trial with drawn stalls that has not held, and is not counted yet.
    std::optional<std::pair<detail::drawn_trial, trial_report>> unchecked_;
    const application_reference& reference_;
    const fault_plan& plan_;
    const explore_options& options_;
    runner& trials_;
    const progress_function& progress_;
    detail::trial_source source_;
    detail::trial_window window_;
    std::map<std::string, std::string> amendments_;  // later trials need not find them again
    std::map<std::string, bool> drawn_waits_;        // by kind: false once the excuse has lost
    std::vector<std::pair<schedule, trial_report>> doubtful_waits_;
    digest_table<std::monostate> traces_;
    std::uint64_t faults_ = 0;
    std::uint64_t acting_kinds_ = 0;  // see trial_tally
    explore_outcome outcome_;
};

}  // namespace

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options, runner& trials,
                        const progress_function& progress) {
    const auto config = settings_of(application, reference);
    if (!config) throw std::invalid_argument(config.error().message);
    if (plan.allows(fault_kind::overlay_change) && config->is("overlay", "none"))
        throw std::invalid_argument(
            "the fault plan changes overlays, but the nodes have no overlay");
    return random_search(application, reference, plan, options, trials, progress).run();
}

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options) {
    local_runner trials(application);
    return explore(application, reference, plan, options, trials);
}

}  // namespace partita
