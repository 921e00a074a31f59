#include "actor_shapes.hpp"

#include <array>

#include <partita/schedules/excuses.hpp>

namespace partita::detail {
namespace {

/// One way to draw a schedule.
struct actor_shape {
    std::string_view name;
    actor_odds_table::weights weight;
    bool (*applies)(const schedule_generator&);
    schedule (*draw)(schedule_generator&);
};

template <bool (schedule_generator::*condition)() const>
bool for_workloads(const schedule_generator& source) {
    return source.has_faults() && source.draws_workloads() && (source.*condition)();
}

template <schedule (schedule_generator::*draw)()>
schedule of_workloads(schedule_generator& source) {
    return source.within_plan((source.*draw)());
}

using actors = schedule_generator;

constexpr std::array shapes_of_actors{
    // Commands, faults and waits.
    actor_shape{"no faults", actor_odds.no_faults.weight,
                [](const actors& it) { return it.draws_workloads() && it.has_commands(); },
                of_workloads<&actors::draw_fault_free>},
    actor_shape{"story", actor_odds.story.weight, for_workloads<&actors::has_faults>,
                of_workloads<&actors::draw_story>},
    actor_shape{"acts", actor_odds.acts.weight, for_workloads<&actors::has_commands>,
                of_workloads<&actors::draw_acts>},
    actor_shape{"rotation", actor_odds.rotation.weight, for_workloads<&actors::can_rotate>,
                of_workloads<&actors::draw_rotation>},
    actor_shape{"split", actor_odds.split.weight, for_workloads<&actors::can_split>,
                of_workloads<&actors::draw_split>},
    actor_shape{"quorums", actor_odds.quorums.weight, for_workloads<&actors::can_cut>,
                of_workloads<&actors::draw_quorums>},
    actor_shape{"one object", actor_odds.one_object.weight, for_workloads<&actors::has_commands>,
                of_workloads<&actors::draw_one_object>},
    // Changes to an earlier trial.
    actor_shape{"at the leader", actor_odds.at_the_leader.weight,
                for_workloads<&actors::can_rotate>, of_workloads<&actors::draw_at_leader>},
    actor_shape{"variation", actor_odds.variation.weight, for_workloads<&actors::has_tried>,
                of_workloads<&actors::draw_variation>},
    actor_shape{"between events", actor_odds.between_events.weight,
                for_workloads<&actors::has_fault_free>, of_workloads<&actors::draw_between_events>},
    actor_shape{"half done", actor_odds.half_done.weight, for_workloads<&actors::can_omit>,
                of_workloads<&actors::draw_half_done>},
    actor_shape{"after a crash", actor_odds.after_a_crash.weight,
                for_workloads<&actors::has_crashed>, of_workloads<&actors::draw_after_crash>},
    actor_shape{"broadcasts", actor_odds.broadcasts.weight, for_workloads<&actors::has_concurrent>,
                of_workloads<&actors::draw_broadcast_faults>},
    actor_shape{"local wait", actor_odds.local_wait.weight,
                for_workloads<&actors::is_turn_of_local_waits>,
                of_workloads<&actors::draw_local_wait>},
    actor_shape{"around the schedule", actor_odds.around_the_schedule.weight,
                [](const actors& it) { return it.has_base_faults(); },
                [](actors& it) { return it.draw_around_base(); }}};

/// The shape that draws from the inventory follows those of the table.
constexpr std::size_t shape_of_actor_points = shapes_of_actors.size();

}  // namespace

actor_shapes::actor_shapes(const search_setting& search)
    : undisturbed_(search.undisturbed),
      generator_(search.app, search.reference, search.plan,
                 {.seed = search.options.seed,
                  .commands_max = search.options.commands_max,
                  .base = search.options.base ? &*search.options.base : nullptr}) {
    // Types that every workload has, such as those of packets, do not make classes of site.
    if (system_of(search.app).wording.message_types.empty()) points_.emplace(search, generator_);
}

std::vector<std::string_view> actor_shapes::names() const {
    std::vector<std::string_view> all;
    all.reserve(shapes_of_actors.size() + 1);
    for (const actor_shape& each : shapes_of_actors) all.push_back(each.name);
    if (points_) all.emplace_back("fault point");
    return all;
}

void actor_shapes::weigh(std::vector<std::uint32_t>& weights) {
    generator_.begin_draw();
    const auto add = [&](bool applies, actor_odds_table::weights weight) {
        const std::uint32_t share = generator_.has_timeouts() ? weight.with_timeouts : weight.usual;
        weights.push_back(applies ? share : 0);
    };
    for (const actor_shape& each : shapes_of_actors) add(each.applies(generator_), each.weight);
    if (!points_) return;
    const fault_inventory& inventory = points_->inventory();
    const auto& chances = actor_odds.fault_point;
    add(trials_ > chances.trials_before && inventory.size() != 0 && generator_.has_faults(),
        inventory.has_new_points() ? chances.first_weight : chances.weight);
}

drawn_trial actor_shapes::draw(std::optional<std::size_t> shape) {
    if (points_ && shape == shape_of_actor_points) return {points_->draw()};
    return {shape ? shapes_of_actors.at(*shape).draw(generator_)
                  : generator_.draw_other_world(undisturbed_)};
}

trial_worth actor_shapes::learn(const drawn_trial& trial, const trial_report& report) {
    const bool is_fresh = generator_.learn_behaviours(report);
    generator_.learn(trial.schedule, report, is_fresh);
    if (trial.shape && *trial.shape < shapes_of_actors.size() &&
        shapes_of_actors.at(*trial.shape).draw == of_workloads<&actors::draw_at_leader>)
        generator_.learn_leader(trial.schedule, report);
    const bool is_discarded = generator_.is_discarded(report);
    const bool has_progress =
        points_ && !is_discarded && points_->learn(trial.schedule, report, is_fresh);
    ++trials_;
    if (is_fresh || has_progress) last_progress_ = trials_;
    return {.is_fresh = is_fresh,
            .discarded_by = is_discarded ? std::optional(excuse::overlap) : std::nullopt};
}

/// A bug that needs several faults often shows nothing new until it fails, and such bugs have taken
/// tens of thousands of trials. So a lack of progress proves little in a shorter search.
bool actor_shapes::is_saturated() const {
    constexpr std::uint64_t trials_min = 100'000;
    return points_ && points_->inventory().is_complete() && !points_->has_overflowed() &&
           trials_ >= trials_min && last_progress_ <= trials_ / 2;
}

void actor_shapes::report(explore_outcome& outcome) const {
    outcome.behaviours = generator_.behaviours();
    outcome.overlap_violation = generator_.overlap_violation();
    if (!points_) return;
    outcome.inventory = points_->inventory().counts();
    outcome.is_saturated = is_saturated();
    if (points_->has_overflowed())
        outcome.left_out.emplace_back(
            "a count of all fault points: the sites have too many classes");
}

}  // namespace partita::detail
