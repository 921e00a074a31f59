// A trial of programs takes up to seconds, and its sites are packets, disk operations and
// instructions, which any edit moves. So a shrink tries few candidates, and places the faults where
// a replay can find them again.
//
// The nodes of Maelstrom have slow trials, but are no machines: they have no kills, stalls or
// command `sleep`.

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include <partita/faults/weaken.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/delays.hpp>

#include "anchoring.hpp"
#include "candidates.hpp"
#include "fewer_launches.hpp"
#include "reductions.hpp"
#include "stalls/nearby_stalls.hpp"
#include "usual_parameters.hpp"

namespace partita {
namespace detail {
namespace {

std::vector<schedule> weaker_for_programs(const application& app, const schedule& failing,
                                          workspace& space) {
    const trace_detail detail = app.has_slow_trials ? trace_detail::full : trace_detail::events;
    const outcome report = run(app, failing, {.detail = detail}, space);
    std::vector<schedule> candidates;
    const auto append = [&](const std::vector<schedule>& more) {
        candidates.insert(candidates.end(), more.begin(), more.end());
    };
    add_simpler_launches(app, failing, candidates);
    if (app.runs_programs) append(milder_for_programs(failing, report.sites));
    append(with_weaker_faults(failing, report.trace));
    if (app.has_slow_trials) append(with_anchored_faults(app, failing, report, space));
    // These are hundreds, and the anchors above serve the same purpose.
    if (!app.has_slow_trials || !app.runs_programs) {
        add_faults_at_events(failing, report.sites, candidates);
        add_waits_for_events(failing, report.sites, candidates);
        add_without_commands(failing, candidates);
    }
    add_final_waits(failing, candidates);
    return candidates;
}

/// Each budget is about half a minute. A failure with many stalls needs many short trials.
std::uint64_t program_shrink_work(const schedule& failing, const trial_report& report) {
    constexpr std::uint64_t usual_work = 16'000'000;
    constexpr std::uint64_t stalls_work = 64'000'000;
    constexpr std::uint64_t short_trial_work = 250'000;
    const bool has_short_stalls = stall_count(failing) != 0 && report.work <= short_trial_work;
    return shrink_work_for(report, has_short_stalls ? stalls_work : usual_work);
}

void remove_launches(shrink_state& state) {
    state.start =
        with_fewer_launches(state.app, state.start, state.result, state.trials, state.steps);
}

void remove_shifting_faults(shrink_state& state) {
    const schedule& failing = state.result.smallest;
    // The sites of stalls have no times, and the next pass moves them.
    if (!state.app.runs_programs || fault_count(failing) < 2 ||
        stall_count(failing) == failing.deviations.size())
        return;
    std::optional<schedule> fewer =
        without_shifting_faults(state.app, state.result, state.trials, state.steps);
    if (!fewer) return;
    state.start = std::move(*fewer);
    remove_and_weaken(state);
}

void remove_stalls(shrink_state& state) {
    state.result =
        with_fewer_stalls(state.result, state.trials, state.steps, state.options.fixed_parameters);
}

void remove_parameters(shrink_state& state) {
    restore_usual_parameters(state.app, state.result, state.trials, state.options.fixed_parameters);
}

void centre_faults(shrink_state& state) {
    const schedule& failing = state.result.smallest;
    // The middle of its window would make a race look like a missed deadline.
    if (delay_threshold_of(state.app, failing.application) &&
        stall_count(failing) == fault_count(failing))
        return;
    state.result = centred_in_windows(state.app, state.result, state.trials);
}

constexpr std::array<shrink_pass, 6> program_passes{remove_launches,        remove_and_weaken,
                                                    remove_shifting_faults, remove_stalls,
                                                    remove_parameters,      centre_faults};

class program_reductions final : public reductions {
   public:
    reduction_function weakenings(const application& app,
                                  std::optional<fault_plan> plan) const override {
        if (plan && app.runs_programs) plan = with_milder_kinds(std::move(*plan));
        return [&app, plan = std::move(plan),
                space = std::make_shared<workspace>()](const schedule& failing) {
            std::vector<schedule> candidates = weaker_for_programs(app, failing, *space);
            keep_within(plan, failing, candidates);
            return candidates;
        };
    }

    shrink_options shrink_options_for(const application& app, const schedule& failing,
                                      const trial_report& report,
                                      const parameter_names& fixed) const override {
        shrink_options options =
            app.has_slow_trials
                ? shrink_options{.work_max = program_shrink_work(failing, report),
                                 .rounds_durations = true}
                : reductions_of_actors().shrink_options_for(app, failing, report, fixed);
        if (!app.runs_programs) return options;
        options.keeps_cause = [&app](const failing_schedule& smallest,
                                     const failing_schedule& candidate) {
            return keeps_cause(app, smallest, candidate);
        };
        return options;
    }

    std::span<const shrink_pass> passes() const override { return program_passes; }

    nearby_scope scope_near(const application& app, const schedule& stored) const override {
        constexpr work_allowance usual{.trials_min = 8, .trials_max = 300, .work_max = 20'000'000};
        if (!app.has_slow_trials) return reductions_of_actors().scope_near(app, stored);
        // Only the obvious repairs: the search among events gets further with each trial.
        return {.neighbours = stall_count(stored) == 0 ? usual : nearby_stall_allowance,
                .repairs_max = 1 + 2 * stored.deviations.size(),
                .moves_among_events = true};
    }

    bool redraw_faults(const application& app, replay_outcome& replay, const violation& expected,
                       runner& trials, work_budget& budget) const override {
        const std::size_t stalls = stall_count(replay.replayed);
        if (stalls == 0) return true;
        const bool has_other_faults = stalls != fault_count(replay.replayed);
        work_budget part(budget.share(has_other_faults ? 2 : 1));
        // A longer delay would make a fixed program miss its timeouts.
        const auto threshold = delay_threshold_of(app, replay.replayed.application);
        const duration delay_max =
            threshold ? std::max(delay_of(replay.replayed), threshold->length) : duration::max();
        nearby_stalls found =
            search_stalls_within(part, replay.replayed, expected, trials, {}, delay_max);
        budget.charge(part);
        if (found.failing) {
            replay.fit = replay_fit::repaired;
            replay.edits = {"chose other stalls: the stored ones no longer cause the failure"};
            replay.replayed = std::move(*found.failing);
            replay.report = std::move(found.report);
            return false;
        }
        replay.neighbours += found.trials;
        replay.undecided += found.undecided;
        // A fix moves the instructions of its function, and stalls were tried all over it.
        if (!has_other_faults && replay.fit == replay_fit::stale && found.has_places &&
            found.trials != 0 && replay.report.verdict == verdict::holds) {
            replay.fit = replay_fit::repaired;
            replay.edits = {
                "moved the stalls within their functions, because the code has changed"};
        }
        return has_other_faults;
    }

    std::optional<duration> idle_time_of(const application& app,
                                         const command& call) const override {
        const command_definition* const definition = app.find_command(call.name);
        if (definition == nullptr || definition->effect != command_effect::time ||
            call.background || call.arguments.size() != 1)
            return std::nullopt;
        const auto time = parse_duration(call.arguments.front() + "s");
        return time ? std::optional(*time) : std::nullopt;
    }
};

}  // namespace

const reductions& reductions_of(const application& app) {
    static const program_reductions of_programs;
    if (app.runs_programs || app.has_slow_trials) return of_programs;
    return reductions_of_actors();
}

}  // namespace detail

shrink_outcome centred_in_windows(const application& app, shrink_outcome result, runner& trials) {
    if (!app.has_slow_trials) return result;
    return detail::nearby::centred(app, std::move(result), trials);
}

}  // namespace partita
