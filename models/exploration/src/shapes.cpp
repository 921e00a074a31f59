// The table of shapes. `partita explore --json` has the counters of each, and `tools/bench bugs`
// shows which of them find bugs.

#include "shapes.hpp"

#include <algorithm>
#include <array>

#include <partita/trials/programs.hpp>

namespace partita::detail {
namespace {

using enum fault_kind;

// ---- when a shape applies ----

template <bool (schedule_generator::*condition)() const>
bool for_workloads(const generators& all) {
    return !all.programs && all.workloads.has_faults() && all.workloads.draws_workloads() &&
           (all.workloads.*condition)();
}

template <bool (program_generator::*condition)() const>
bool for_programs(const generators& all) {
    return all.programs && (*all.programs.*condition)();
}

template <fault_kind... kinds>
bool can_place(const generators& all) {
    return all.programs && all.programs->can_place({kinds...});
}

bool can_stall(const generators& all) { return all.stalls && all.stalls->has_places(); }

// ---- how it is drawn ----

template <schedule (schedule_generator::*draw)()>
schedule of_workloads(generators& all) {
    return all.workloads.within_plan((all.workloads.*draw)());
}

template <schedule (program_generator::*draw)()>
schedule of_programs(generators& all) {
    return (*all.programs.*draw)();
}

template <fault_kind... kinds>
schedule one_of(generators& all) {
    return all.programs->draw_one({kinds...});
}

/// Where other faults act too, trials share much, but only within a world.
schedule with_stalls(generators& all, schedule draft) {
    all.stalls->add_stalls(draft, all.programs && all.programs->can_place_any());
    return draft;
}

using actors = schedule_generator;
using programs = program_generator;

// clang-format off
constexpr std::array shapes{
    // Commands, faults and waits.
    shape{"no faults", 12, 3,
          [](const generators& all) {
              return !all.programs && all.workloads.draws_workloads() &&
                     all.workloads.has_commands();
          },
          of_workloads<&actors::draw_fault_free>},
    shape{"story", 5, 8, for_workloads<&actors::has_faults>, of_workloads<&actors::draw_story>},
    shape{"acts", 15, 25, for_workloads<&actors::has_commands>, of_workloads<&actors::draw_acts>},
    shape{"rotation", 14, 22, for_workloads<&actors::can_rotate>,
          of_workloads<&actors::draw_rotation>},
    shape{"split", 0, 80, for_workloads<&actors::can_split>, of_workloads<&actors::draw_split>},
    shape{"quorums", 10, 3, for_workloads<&actors::can_cut>, of_workloads<&actors::draw_quorums>},
    shape{"one object", 18, 3, for_workloads<&actors::has_commands>,
          of_workloads<&actors::draw_one_object>},
    // Changes to an earlier trial.
    shape{"at the leader", 10, 40, for_workloads<&actors::can_rotate>,
          of_workloads<&actors::draw_at_leader>},
    shape{"variation", 21, 33, for_workloads<&actors::has_tried>,
          of_workloads<&actors::draw_variation>},
    shape{"between events", 24, 7, for_workloads<&actors::has_fault_free>,
          of_workloads<&actors::draw_between_events>},
    shape{"half done", 7, 2, for_workloads<&actors::can_omit>,
          of_workloads<&actors::draw_half_done>},
    shape{"after a crash", 12, 3, for_workloads<&actors::has_crashed>,
          of_workloads<&actors::draw_after_crash>},
    shape{"broadcasts", 7, 2, for_workloads<&actors::has_concurrent>,
          of_workloads<&actors::draw_broadcast_faults>},
    shape{"local wait", 5, 3, for_workloads<&actors::is_turn_of_local_waits>,
          of_workloads<&actors::draw_local_wait>},
    shape{"around the schedule", 100, 100,
          [](const generators& all) { return all.workloads.has_base_faults(); },
          [](generators& all) { return all.workloads.draw_around_base(); }},
    // One fault of a program, at a moment of an undisturbed trial.
    shape{"kill", 14, 14, can_place<kill, stop>, one_of<kill, stop>},
    shape{"power loss", 12, 12, can_place<crash>, one_of<crash>},
    shape{"torn write", 5, 5, for_programs<&programs::can_tear_write>,
          of_programs<&programs::draw_torn_write>},
    shape{"halt", 14, 14, can_place<freeze, pause>, one_of<freeze, pause>},
    shape{"cut", 10, 10, can_place<partition, omission>, one_of<partition, omission>},
    shape{"slow disk", 8, 8, can_place<disk>, one_of<disk>},
    shape{"connection", 6, 6, can_place<reset, segmentation>, one_of<reset, segmentation>},
    shape{"slow link", 3, 3, can_place<delay>, one_of<delay>},
    shape{"clock jump", 3, 3, can_place<clock>, one_of<clock>},
    shape{"other kinds", 6, 6, for_programs<&programs::has_other_kinds>,
          of_programs<&programs::draw_other_kind>},
    // Several faults of programs.
    shape{"together", 6, 6, for_programs<&programs::can_fail_together>,
          of_programs<&programs::draw_together>},
    shape{"series", 8, 8, for_programs<&programs::can_place_any>,
          of_programs<&programs::draw_series>},
    shape{"recovery", 8, 8, for_programs<&programs::has_recoveries>,
          of_programs<&programs::draw_in_recovery>},
    shape{"new output", 6, 6, for_programs<&programs::has_new_output>,
          of_programs<&programs::draw_after_new_output>},
    shape{"first start", 4, 4, for_programs<&programs::is_turn_of_first_start>,
          of_programs<&programs::draw_in_first_start>},
    // Threads.
    shape{"stalls", 10, 10, can_stall,
          [](generators& all) { return with_stalls(all, all.undisturbed); }},
    shape{"stalls and a fault", 3, 3,
          [](const generators& all) {
              return can_stall(all) && for_programs<&programs::can_place_any>(all);
          },
          [](generators& all) { return with_stalls(all, all.programs->draw_any()); }},
    // Its turn comes regularly, or if no other shape applies.
    shape{"another world", 0, 0,
          [](const generators&) { return false; },
          of_programs<&programs::draw_world>}};
// clang-format on

const shape& shape_named(std::string_view name) {
    return *std::ranges::find(shapes, name, &shape::name);
}

void add(shape_counts& counts, const trial_report& report, bool is_fresh) {
    ++counts.trials;
    counts.work += report.work;
    counts.fresh += is_fresh ? 1 : 0;
}

}  // namespace

std::string_view shape_name(const drawn_trial& trial) {
    if (trial.shape != nullptr) return trial.shape->name;
    return trial.contents == wanted::survey ? "survey" : "undisturbed";
}

trial_source::trial_source(const application& app, const application_reference& reference,
                           const fault_plan& plan, const explore_options& options)
    : generators_{options.base.value_or(undisturbed(app, reference.parameters)),
                  {app,
                   reference,
                   plan,
                   {options.seed, options.commands_max, options.base ? &*options.base : nullptr}}},
      surveys_{"survey"},
      random_(mix_bits(options.seed ^ name_hash("shapes"))) {
    if (has_own_clients(app) && !options.base)
        generators_.programs.emplace(app, generators_.undisturbed, plan, options.seed);
    if (app.runs_programs && plan.allows(stall))
        generators_.stalls.emplace(app, generators_.undisturbed, plan, options.seed);
    for (const shape& each : shapes) counts_.push_back({std::string(each.name)});
}

/// A survey costs as much as many trials, so where other faults can act, it has a bounded share.
std::optional<drawn_trial> trial_source::next_survey() {
    constexpr std::uint64_t trials_before = 16;
    constexpr std::uint64_t work_per_survey_work = 8;
    if (!generators_.stalls) return std::nullopt;
    const bool has_rivals = generators_.programs ? generators_.programs->can_place_any()
                                                 : generators_.workloads.has_base_faults();
    if (has_rivals &&
        (drawn_.trials < trials_before || drawn_.work < work_per_survey_work * surveys_.work))
        return std::nullopt;
    std::optional<schedule> survey = generators_.stalls->next_survey();
    if (!survey) return std::nullopt;
    return drawn_trial{std::move(*survey), nullptr, wanted::survey};
}

/// New behaviour is only a hint at bugs, so it at most halves or doubles a weight.
std::uint64_t trial_source::payoff_percent(const shape_counts& counts) const {
    constexpr std::uint64_t whole = 100;
    constexpr std::uint64_t prior = 4 * whole;  // as if the shape had four findings, as expected
    __extension__ using wide = unsigned __int128;
    const auto expected = static_cast<std::uint64_t>(static_cast<wide>(whole * drawn_.fresh) *
                                                     counts.work / (drawn_.work + 1));
    return std::clamp(whole * (whole * counts.fresh + prior) / (expected + prior), whole / 2,
                      2 * whole);
}

drawn_trial trial_source::draw() {
    if (generators_.programs && generators_.programs->needs_world())
        return {generators_.programs->draw_world(), &shape_named("another world")};
    generators_.workloads.begin_draw();
    const bool has_timeouts = generators_.workloads.has_timeouts();
    weights_.clear();
    std::uint64_t total = 0;
    for (std::size_t index = 0; index < shapes.size(); ++index) {
        const shape& each = shapes[index];
        const std::uint64_t weight = has_timeouts ? each.weight_with_timeouts : each.weight;
        if (each.applies(generators_)) total += weight * payoff_percent(counts_[index]);
        weights_.push_back(total);
    }
    if (total == 0 && generators_.programs && generators_.programs->draws_workloads())
        return {generators_.programs->draw_world(), &shape_named("another world")};
    if (total == 0)
        return {generators_.workloads.draw_other_world(generators_.undisturbed),
                &shape_named("another world")};
    const auto chosen = std::ranges::upper_bound(weights_, random_.below(total));
    const shape& row = shapes.at(static_cast<std::size_t>(chosen - weights_.begin()));
    return {row.draw(generators_), &row};
}

bool trial_source::learn(const drawn_trial& trial, const trial_report& report) {
    if (generators_.stalls) generators_.stalls->learn(trial.schedule, report);
    if (generators_.programs) generators_.programs->learn(trial.schedule, report);
    const bool is_fresh = generators_.workloads.learn_behaviours(report);
    if (!generators_.programs) generators_.workloads.learn(trial.schedule, report, is_fresh);
    if (trial.contents == wanted::survey) add(surveys_, report, is_fresh);
    if (trial.shape == nullptr) return is_fresh;
    if (trial.shape->draw == of_workloads<&actors::draw_at_leader>)
        generators_.workloads.learn_leader(trial.schedule, report);
    add(counts_.at(static_cast<std::size_t>(trial.shape - shapes.data())), report, is_fresh);
    add(drawn_, report, is_fresh);
    return is_fresh;
}

void trial_source::report(explore_outcome& outcome) const {
    outcome.behaviours = generators_.workloads.behaviours();
    outcome.overlap_violation = generators_.workloads.overlap_violation();
    if (generators_.stalls && surveys_.trials != 0) {
        outcome.stalls = generators_.stalls->coverage();
    } else if (generators_.stalls) {
        outcome.left_out.emplace_back("stalls, which begin after the first trials");
    }
    if (generators_.programs)
        std::ranges::move(generators_.programs->left_out(), std::back_inserter(outcome.left_out));
    outcome.shapes = counts_;
    outcome.shapes.push_back(surveys_);
    std::erase_if(outcome.shapes, [](const shape_counts& it) { return it.trials == 0; });
}

}  // namespace partita::detail
