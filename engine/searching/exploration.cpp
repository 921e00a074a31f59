#include <engine/searching/exploration.hpp>

#include <algorithm>
#include <utility>

#include <engine/searching/acting_faults.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

void add_outcome(search_result& result, const explore_outcome& outcome) {
    result.trials = outcome.trials;
    result.digest = outcome.digest;
    result.first_inconclusive = outcome.first_inconclusive;
    result.other_inconclusive = outcome.other_inconclusive;
    result.shortfalls = outcome.shortfalls;
    result.excuses.add(outcome.excuses);
    result.facts.inconclusive = outcome.inconclusive;
}

class random_trials final : public trial_source {
   public:
    explicit random_trials(const random_options& options) : options_(options) {}

    void run(search_loop& loop) override {
        const subject& target = loop.request.target;
        explore_options draws = options_.draws;
        if (target.has_schedule) draws.base = target.base;
        draws.has_usual_workload = target.has_usual_workload;
        if (loop.request.budget) draws.is_over = [&loop] { return loop.is_out_of_time(); };
        if (options_.on_checkpoint) ask_for_checkpoints(loop, draws);
        loop.workers().set_deadline(loop.deadline_of_trials());
        outcome = explore_in(loop, target.base.application, draws);
        if (outcome.interrupted) note_interruption(loop);
        const auto can_continue = [&] {
            return loop.result.bugs.empty() && !loop.workers().leak() && interruptions::came() == 0;
        };
        if (can_continue()) decide_last_survey(loop);
        if (options_.suspect && can_continue()) try_suspect(loop, *options_.suspect);
        take_first_start_failures(loop);

        search_result& result = loop.result;
        add_outcome(result, outcome);
        if (!result.bugs.empty()) return;
        result.facts.lack =
            lack_of_faults(loop.request.plan, options_.named, outcome, result.is_out_of_time);
    }

    explore_outcome outcome;
    code_counts code;

   private:
    void ask_for_checkpoints(search_loop& loop, explore_options& draws) {
        last_checkpoint_ = real_clock::now();
        draws.is_checkpoint_due = [this, &loop] {
            return real_clock::now() - last_checkpoint_ >= options_.checkpoint_interval &&
                   !loop.workers().leak();
        };
        draws.on_checkpoint = [this, &loop](const explore_outcome& interim) {
            exploration result{loop.result, interim};
            add_outcome(result, interim);
            options_.on_checkpoint(result);
            last_checkpoint_ = real_clock::now();
        };
    }

    explore_outcome explore_in(search_loop& loop, const application_reference& reference,
                               explore_options draws) {
        const search_request& request = loop.request;
        bool is_pending = false;  // a failure has been announced, but not taken
        draws.judges_first_start = request.judges_first_start;
        draws.is_known = [&](const schedule& failing, const trial_report& report) {
            return loop.count_if_known(failing, report);
        };
        draws.found = [&](const schedule& failing, const trial_report& report) {
            is_pending = true;
            loop.announce(failing, report);
        };
        draws.keeps_going = [&](const schedule& failing, const trial_report& report) {
            is_pending = false;
            return loop.take_failure(failing, report);
        };
        code_counter covered(loop.trials(), code);
        explore_outcome result = explore(request.target.app, reference, request.plan, draws,
                                         covered, [&](const progress& status) {
                                             covered.count_as(status.trials);
                                             if (request.on_progress) request.on_progress(status);
                                         });
        // The deadline can come between a failure and the end of its batch.
        if (is_pending) (void)loop.take_failure(result.found.value(), result.report.value());
        return result;
    }

    void take_first_start_failures(search_loop& loop) {
        std::vector<bug_group>& bugs = loop.result.bugs;
        for (const auto& [failing, report] : outcome.first_start_failures) {
            if (loop.workers().leak() || loop.result.leak) return;
            const std::size_t earlier = bugs.size();
            loop.announce(failing, report);
            (void)loop.take_failure(failing, report);
            if (bugs.size() != earlier) bugs.back().was_put_off = true;
            if (bugs.size() == 1 && outcome.found_by.empty()) outcome.found_by = "first-start";
        }
    }

    void note_interruption(search_loop& loop) {
        loop.note_interruption();
        outcome.interrupted = loop.result.facts.is_interrupted;
        if (outcome.interrupted) return;
        outcome.left_out.emplace_back(
            "the rest of the trials that were running when the budget ended");
        const std::optional<cut_trial>& cut = loop.workers().cut();
        if (!cut) return;
        const bool is_suspect = has_outrun_others(*cut);
        if (!is_suspect && outcome.excuses.grant(excuse::cut_trial, cut->schedule)) return;
        trial_report report;
        report.verdict = verdict::inconclusive;
        report.violation = bound_violation(
            "trial did not end",
            is_suspect ? "when the budget ended, this trial had run far longer than any other, so "
                         "it may be in a livelock"
                       : "the budget ended during this trial");
        ++outcome.trials;
        outcome.add_inconclusive(cut->schedule, report);
    }

    /// The budget can end between a survey that fails and the ordinary trial that decides about it.
    void decide_last_survey(search_loop& loop) {
        if (!loop.result.is_out_of_time || outcome.inconclusive != 1) return;
        const auto [input, report] = outcome.first_inconclusive.value();
        if (report.verdict != verdict::violated ||
            refused_excuses::in(input.application).contains(excuse::survey))
            return;
        outcome.inconclusive = 0;
        outcome.first_inconclusive.reset();
        try_suspect(loop, input);
    }

    void try_suspect(search_loop& loop, const schedule& suspect) {
        loop.stop_shrinking();
        loop.workers().set_deadline(loop.deadline_of_checks());
        const explore_outcome last =
            explore_in(loop, suspect.application,
                       {.seed = options_.draws.seed, .trials_max = 1, .base = suspect});
        if (last.interrupted) loop.result.facts.is_interrupted = true;
        ++outcome.trials;
        ++outcome.executions;
        outcome.inconclusive += last.inconclusive;
        outcome.excuses.add(last.excuses);
        if (!outcome.first_inconclusive) outcome.first_inconclusive = last.first_inconclusive;
    }

    const random_options& options_;
    real_clock::time_point last_checkpoint_;
};

}  // namespace

bool has_outrun_others(const cut_trial& trial) {
    using seconds = std::chrono::duration<double>;
    constexpr double factor = 10;
    constexpr seconds real_time_min(0.5);  // a busy computer can hold any trial up for a moment
    if (trial.earlier_real_time == duration{0}) return false;
    // An ageing may take a quarter of the search.
    const std::string age(partita::detail::aged_minutes_parameter);
    if (trial.schedule.application.parameters.contains(age) && fault_count(trial.schedule) == 0)
        return false;
    seconds waits{0};
    for (const step& each : trial.schedule.steps) {
        if (const auto* const wait = std::get_if<wait_step>(&each)) waits += wait->duration;
    }
    const double length = std::max(1.0, waits / std::max(trial.earlier_virtual_time, duration{1}));
    return trial.real_time >=
           std::max<seconds>(real_time_min, factor * length * trial.earlier_real_time);
}

exploration search_at_random(const search_request& request, const random_options& options) {
    random_trials source(options);
    exploration result{search(request, source)};
    result.outcome = std::move(source.outcome);
    for (const std::string& each : skipped_checks_in(result.excuses))
        result.outcome.add_shortfall(each);
    result.code = std::move(source.code);
    if (!result.bugs.empty()) result.smallest = result.bugs.front().shrunk;
    return result;
}

}  // namespace partita::engine
