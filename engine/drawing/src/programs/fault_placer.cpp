#include "fault_placer.hpp"

#include <set>

#include <partita/faults/kind.hpp>
#include <partita/text/assert.hpp>

namespace partita::detail {

std::span<const placement_rule> placement_rules() {
    static const std::vector<placement_rule> all = [] {
        std::vector<placement_rule> rules;
        for (const fault_kind kind : all_fault_kinds()) {
            for (const fault_placement* form = row_of(kind).in_programs.placement; form != nullptr;
                 form = form->next)
                rules.push_back({*form, kind});
        }
        return rules;
    }();
    return all;
}

bool suits(const placement_rule& rule, const moment& place) {
    return rule.at_moments.of(place.kind) != 0 && rule.suits(place);
}

placed_fault fault_placer::draw(const placement_rule& rule, const moment& place,
                                const measured_trial& trial, const timed_faults& faults) {
    PARTITA_ASSERT(suits(rule, place) && nodes_.size() >= rule.nodes_min);
    const std::set<node_id> faulty = faults.unreliable_at(place.time);
    return rule.place({.kind = rule.kind,
                       .place = place,
                       .moments = trial.moments,
                       .plan = plan_,
                       .nodes = nodes_,
                       .faulty = faulty,
                       .earliest = faults.last_begin(),
                       .random = random_,
                       .length_max = length_max});
}

bool has_room(const fault_plan& plan, const placement_rule& rule, const moment& place,
              const timed_faults& faults) {
    if (!plan.covers(place.node) ||
        faults.count_until(place.time, rule.kind) >= plan.most_of(rule.kind))
        return false;
    if (faults.faulty_at(place.time).contains(place.node)) return false;
    std::set<node_id> faulty = faults.unreliable_at(place.time);
    faulty.erase(place.node);
    // A server may exit after a disk error.
    const bool may_end_node =
        row_of(rule.kind).makes_faulty || (rule.kind == fault_kind::disk && !faulty.empty());
    return !may_end_node || faulty.size() < plan.tolerance;
}

}  // namespace partita::detail
