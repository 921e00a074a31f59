#include "actor_shapes.hpp"

#include <array>

namespace partita::detail {
namespace {

/// One way to draw a schedule.
struct actor_shape {
    std::string_view name;
    std::uint32_t weight;
    /// The weight if even an undisturbed command waits for a timeout, as in an election.
    std::uint32_t weight_with_timeouts;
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

// clang-format off
constexpr std::array shapes_of_actors{
    // Commands, faults and waits.
    actor_shape{"no faults", 12, 3,
                [](const actors& it) { return it.draws_workloads() && it.has_commands(); },
                of_workloads<&actors::draw_fault_free>},
    actor_shape{"story", 5, 8, for_workloads<&actors::has_faults>,
                of_workloads<&actors::draw_story>},
    actor_shape{"acts", 15, 25, for_workloads<&actors::has_commands>,
                of_workloads<&actors::draw_acts>},
    actor_shape{"rotation", 14, 22, for_workloads<&actors::can_rotate>,
                of_workloads<&actors::draw_rotation>},
    actor_shape{"split", 0, 80, for_workloads<&actors::can_split>,
                of_workloads<&actors::draw_split>},
    actor_shape{"quorums", 10, 3, for_workloads<&actors::can_cut>,
                of_workloads<&actors::draw_quorums>},
    actor_shape{"one object", 18, 3, for_workloads<&actors::has_commands>,
                of_workloads<&actors::draw_one_object>},
    // Changes to an earlier trial.
    actor_shape{"at the leader", 10, 40, for_workloads<&actors::can_rotate>,
                of_workloads<&actors::draw_at_leader>},
    actor_shape{"variation", 21, 33, for_workloads<&actors::has_tried>,
                of_workloads<&actors::draw_variation>},
    actor_shape{"between events", 24, 7, for_workloads<&actors::has_fault_free>,
                of_workloads<&actors::draw_between_events>},
    actor_shape{"half done", 7, 2, for_workloads<&actors::can_omit>,
                of_workloads<&actors::draw_half_done>},
    actor_shape{"after a crash", 12, 3, for_workloads<&actors::has_crashed>,
                of_workloads<&actors::draw_after_crash>},
    actor_shape{"broadcasts", 7, 2, for_workloads<&actors::has_concurrent>,
                of_workloads<&actors::draw_broadcast_faults>},
    actor_shape{"local wait", 5, 3, for_workloads<&actors::is_turn_of_local_waits>,
                of_workloads<&actors::draw_local_wait>},
    actor_shape{"around the schedule", 100, 100,
                [](const actors& it) { return it.has_base_faults(); },
                [](actors& it) { return it.draw_around_base(); }}};
// clang-format on

}  // namespace

actor_shapes::actor_shapes(const search_setting& search)
    : undisturbed_(search.undisturbed),
      generator_(search.app, search.reference, search.plan,
                 {.seed = search.options.seed,
                  .commands_max = search.options.commands_max,
                  .base = search.options.base ? &*search.options.base : nullptr}) {}

std::vector<std::string_view> actor_shapes::names() const {
    std::vector<std::string_view> all;
    all.reserve(shapes_of_actors.size());
    for (const actor_shape& each : shapes_of_actors) all.push_back(each.name);
    return all;
}

void actor_shapes::weigh(std::vector<std::uint32_t>& weights) {
    generator_.begin_draw();
    const bool has_timeouts = generator_.has_timeouts();
    for (const actor_shape& each : shapes_of_actors) {
        const std::uint32_t weight = has_timeouts ? each.weight_with_timeouts : each.weight;
        weights.push_back(each.applies(generator_) ? weight : 0);
    }
}

schedule actor_shapes::draw(std::optional<std::size_t> shape) {
    return shape ? shapes_of_actors.at(*shape).draw(generator_)
                 : generator_.draw_other_world(undisturbed_);
}

trial_worth actor_shapes::learn(const drawn_trial& trial, const trial_report& report) {
    const bool is_fresh = generator_.learn_behaviours(report);
    generator_.learn(trial.schedule, report, is_fresh);
    if (trial.shape && *trial.shape < shapes_of_actors.size() &&
        shapes_of_actors.at(*trial.shape).draw == of_workloads<&actors::draw_at_leader>)
        generator_.learn_leader(trial.schedule, report);
    return {.is_fresh = is_fresh, .is_discarded = generator_.is_discarded(report)};
}

void actor_shapes::report(explore_outcome& outcome) const {
    outcome.behaviours = generator_.behaviours();
    outcome.overlap_violation = generator_.overlap_violation();
}

}  // namespace partita::detail
