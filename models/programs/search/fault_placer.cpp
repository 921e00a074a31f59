#include "fault_placer.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <partita/text/assert.hpp>

namespace partita::detail {

std::span<const placement_rule> placement_rules() {
    static const std::vector<placement_rule> all = [] {
        std::vector<placement_rule> rules;
        for (const fault_kind kind : all_fault_kinds()) {
            if (const fault_placement* const placement = row_of(kind).in_programs.placement)
                rules.push_back({*placement, kind});
        }
        std::ranges::stable_sort(rules, [](const auto& one, const auto& other) {
            return one.shape != other.shape ? one.shape < other.shape : one.weight > other.weight;
        });
        return rules;
    }();
    return all;
}

bool suits(const placement_rule& rule, const moment& place) {
    return rule.at_moments.of(place.kind) != 0 && rule.suits(place);
}

placement_draw fault_placer::inputs_for(fault_kind kind, const moment& place,
                                        const measured_trial& trial, const timed_faults& faults) {
    faulty_ = faults.faulty_at(place.time);
    return {.kind = kind,
            .place = place,
            .moments = trial.moments,
            .plan = plan_,
            .nodes = nodes_,
            .faulty = faulty_,
            .earliest = faults.last_begin(),
            .random = random_};
}

void fault_placer::place(fault_kind kind, const moment& place, const measured_trial& trial,
                         timed_faults& faults) {
    const fault_placement* const placement = row_of(kind).in_programs.placement;
    PARTITA_ASSERT(placement != nullptr && suits({*placement, kind}, place));
    PARTITA_ASSERT(nodes_.size() >= placement->nodes_min);
    faults.add(placement->place(inputs_for(kind, place, trial, faults)));
}

bool fault_placer::place_torn_write(const moment& place, const measured_trial& trial,
                                    timed_faults& faults) {
    PARTITA_ASSERT(!place.site.empty());
    const placement_draw draw = inputs_for(fault_kind::crash, place, trial, faults);
    std::vector<deviation> changes = draw_torn_changes(draw);
    if (changes.empty()) return false;
    placed_fault power_loss = place_at_node(draw);
    power_loss.details = std::move(changes);
    faults.add(std::move(power_loss));
    return true;
}

void fault_placer::place_torn_file(const moment& place, const measured_trial& trial,
                                   timed_faults& faults) {
    PARTITA_ASSERT(!place.site.empty());
    const placement_draw draw = inputs_for(fault_kind::crash, place, trial, faults);
    placed_fault power_loss = place_at_node(draw);
    power_loss.details = draw_torn_changes(draw);
    // Mostly the first page, which a kill can leave too. A sector also tears a single page.
    const std::string sectors = random_.chance(1, 4) ? "1" : "1..8";
    for (deviation& each : power_loss.details) {
        const site_parts site = each.site.parts();
        each.arguments.clear();
        if (is_site_of(site_place::writing, site) && site.object() == place.site.parts().object())
            each.arguments = {"sectors", sectors};
    }
    faults.add(std::move(power_loss));
}

}  // namespace partita::detail
