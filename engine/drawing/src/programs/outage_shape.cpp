// The shape that tests the property `availability`. The odds are in search_odds.hpp.

#include <algorithm>

#include <partita/trials/supervision.hpp>

#include "program_generator.hpp"
#include "search_odds.hpp"

namespace partita::detail {

std::uint32_t program_generator::weight_of_outages() const {
    if (!can_place_any_ || plan_.tolerance == 0 ||
        std::ranges::count(application_.properties, availability_property, &property::name) == 0)
        return 0;
    const std::size_t turns =
        lasting_rules().size() * (plan_.nodes.empty() ? nodes_ : plan_.nodes).size();
    if (turns == 0) return 0;
    return outages_ < turns ? program_odds.new_outage : program_odds.outage;
}

/// The other shapes end their faults too soon to tell a slow failover from none.
program_draft program_generator::draw_outage() {
    const rule_list rules = lasting_rules();
    const std::vector<node_id>& victims = plan_.nodes.empty() ? nodes_ : plan_.nodes;
    const std::uint64_t turn = outages_++;
    const placement_rule& rule = *rules[turn / victims.size() % rules.size()];
    sketch trial = begin_in_world();
    const measured_trial& world = *trial.origin;
    const moment place{
        .time = duration{random_.between(world.work_begin.count(), world.work_end.count())},
        .node = victims[turn % victims.size()]};
    placed_fault fault = placer_.draw(rule, place, {}, trial.faults);
    fault.length.reset();
    trial.faults.add(std::move(fault));
    (void)trial.faults.take_late_launches();
    return finish(trial.faults.to_schedule());
}

}  // namespace partita::detail
