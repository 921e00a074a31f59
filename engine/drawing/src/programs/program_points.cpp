#include "program_points.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <partita/text/assert.hpp>

#include "search_odds.hpp"

namespace partita::detail {
namespace {

std::string_view sort_of(moment_kind kind) {
    if (kind == moment_kind::sync || kind == moment_kind::write) return "kinds of disk operation";
    if (kind == moment_kind::idle) return "idle connections";
    return kind == moment_kind::time ? "idle services" : "requests";
}

std::string suffix_of(site_phase phase) {
    // clang-format off
    switch (phase) {
        case site_phase::first_start: return ", in the first start";
        case site_phase::work: return "";
        case site_phase::late: return ", after the last reply";
        case site_phase::after_restart: return ", after a restart";
        case site_phase::after_fault: return ", after a fault";
    }
    // clang-format on
    return "";
}

bool is_undisturbed_work(site_phase phase) {
    return phase == site_phase::work || phase == site_phase::late;
}

}  // namespace

std::map<program_points::class_group, program_points::class_members> program_points::classes_in(
    const measured_trial& trial, const phase_function& phase_of) {
    // Names that contain keys or random words would crowd out all others, so the later ones of a
    // group form one class.
    constexpr std::size_t names_max = 48;
    std::map<std::pair<std::uint64_t, site_phase>, std::vector<const moment*>> by_series;
    for (const moment& each : trial.moments) {
        if (each.kind == moment_kind::output) continue;
        const std::optional<site_phase> phase = phase_of(each);
        if (!phase) continue;
        by_series[{each.series, *phase}].push_back(&each);
        if (is_undisturbed_work(*phase)) usual_.insert(each.series);
        if (*phase == site_phase::work) in_work_.insert(each.series);
    }
    std::map<class_group, class_members> groups;
    for (auto& [key, places] : by_series) {
        const auto [series, phase] = key;
        // What also happens before the clients begin is better tried while they can notice.
        if (places.back()->time >= trial.work_begin)
            std::erase_if(places, [&](const moment* it) { return it->time < trial.work_begin; });
        const site_class& name = trial.classes.at(series);
        const class_group group{name.service, sort_of(places.front()->kind), phase};
        std::set<std::uint64_t>& named = named_[group];
        if (named.size() < names_max) named.insert(series);
        auto& members = groups[group][named.contains(series) ? name.activity : "all others"];
        members.insert(members.end(), places.begin(), places.end());
    }
    return groups;
}

/// All faults at all sites of all recoveries would take hours. Those that leave work half done
/// matter most there, and the other shapes add the rest by chance.
bool program_points::is_tried_in(site_phase phase, const moment& place,
                                 const placement_rule& rule) const {
    if (phase == site_phase::work ||
        (phase == site_phase::late && !in_work_.contains(place.series)))
        return true;
    if (phase == site_phase::first_start)
        return rule.interrupts_recovery && row_of(rule.kind).impact == node_impact::ends;
    return rule.interrupts_recovery ||
           std::ranges::none_of(rules_, &placement_rule::interrupts_recovery);
}

/// A service with few classes gets as many early turns as one with many.
void program_points::add_point(const fault_point& name, std::size_t rivals, point entry,
                               bool is_divided) {
    constexpr std::size_t group_weight = 256;
    constexpr std::uint32_t disk_factor_in_first_start = 32;
    std::uint32_t weight = 0;
    for (const moment* const each : entry.first.places)
        weight = std::max(weight, entry.rule->at_moments.of(each->kind));
    weight *= static_cast<std::uint32_t>(group_weight / rivals);
    if (entry.phase == site_phase::late && in_work_.contains(entry.first.places.front()->series))
        weight /= program_odds.repeat_divisor;
    // What a first start leaves half done is in its files.
    if (const moment_kind kind = entry.first.places.front()->kind;
        entry.phase == site_phase::first_start &&
        (kind == moment_kind::write || kind == moment_kind::sync))
        weight *= disk_factor_in_first_start;
    // A sync of several writes is a checkpoint, and seldom tested.
    if (entry.rule->name == torn_write_name && entry.first.places.front()->unsynced_writes > 1)
        weight *= 2;
    const auto id = inventory_.add(name, {weight, entry.follows_fault, is_divided});
    if (id == points_.size()) {
        points_.push_back(std::move(entry));
    } else {
        points_[id].latest = std::move(entry.first);
    }
}

const moment* program_points::add(const shared_trial& trial, const timed_faults& faults,
                                  const phase_function& phase_of, bool is_divided) {
    const std::size_t old_size = points_.size();
    for (const auto& [group, classes] : classes_in(*trial, phase_of)) {
        const auto& [service, sort, phase] = group;
        for (const placement_rule* const rule : rules_) {
            for (const auto& [activity, members] : classes) {
                if (!is_tried_in(phase, *members.front(), *rule)) continue;
                std::vector<const moment*> places = members;
                std::erase_if(places, [&](const moment* it) {
                    return !suits(*rule, *it) || !has_room(plan_, *rule, *it, faults);
                });
                if (places.empty()) continue;
                const bool follows_fault = faults.size() != 0 && !is_usual(places.front()->series);
                std::string name = service;
                name.append(": ").append(activity).append(suffix_of(phase));
                add_point({std::string(rule->name), std::string(sort), std::move(name)},
                          classes.size(),
                          {.rule = rule,
                           .phase = phase,
                           .follows_fault = follows_fault,
                           .first = {trial, std::move(places)}},
                          is_divided);
            }
        }
    }
    const moment* earliest = nullptr;
    for (const point& each : std::span(points_).subspan(old_size)) {
        const moment* const place = each.first.places.front();
        if (earliest == nullptr || place->time < earliest->time) earliest = place;
    }
    return earliest;
}

std::size_t program_points::waiting() const {
    std::size_t count = 0;
    for (std::size_t id = 0; id < points_.size(); ++id) {
        if (inventory_.turns_of(id) == 0 && points_[id].phase != site_phase::first_start) ++count;
    }
    return count;
}

std::vector<shared_trial> program_points::origins_of_untried() const {
    std::vector<shared_trial> all;
    for (std::size_t id = 0; id < points_.size(); ++id) {
        const point& each = points_[id];
        const bool is_repeated = each.first.trial == points_.front().first.trial ||
                                 each.phase == site_phase::first_start ||
                                 each.phase == site_phase::late;
        // The points of one trial are next to each other.
        if (!is_repeated && !inventory_.is_tried(id) &&
            (all.empty() || all.back() != each.first.trial))
            all.push_back(each.first.trial);
    }
    return all;
}

bool program_points::passes(fault_inventory::point_id id, const point_filter& filter) const {
    const point& entry = points_[id];
    return filter.phases.contains(entry.phase) && inventory_.turns_of(id) < filter.turns_max &&
           (entry.follows_fault || !filter.follows_fault) &&
           (!filter.has_rule || filter.has_rule(*entry.rule)) &&
           (filter.trial == nullptr || entry.first.trial.get() == filter.trial ||
            entry.latest.trial.get() == filter.trial);
}

bool program_points::has(const point_filter& filter) const {
    for (std::size_t id = 0; id < points_.size(); ++id) {
        if (passes(id, filter)) return true;
    }
    return false;
}

// A weighted round robin: each rule earns its weight in every turn, and the richest pays for the
// turn. Unlike a random choice, it lets no fault wait for long.
const placement_rule* program_points::next_rule(const point_filter& filter) {
    constexpr std::int64_t first_credit_max = 100;
    while (credits_.size() < rules_.size())
        credits_.push_back(random_.between(0, first_credit_max));
    std::vector<std::int64_t> weights(rules_.size());
    for (std::size_t id = 0; id < points_.size(); ++id) {
        if (!passes(id, filter)) continue;
        const placement_rule* const rule = points_[id].rule;
        const std::int64_t factor =
            std::max(program_odds.repeat_divisor / (inventory_.turns_of(id) + 1), 1U);
        std::int64_t& weight =
            weights[static_cast<std::size_t>(std::ranges::find(rules_, rule) - rules_.begin())];
        weight = std::max(weight, factor * rule->weight);
    }
    std::optional<std::size_t> richest;
    std::int64_t total = 0;
    for (std::size_t index = 0; index < rules_.size(); ++index) {
        if (weights[index] == 0) continue;
        total += weights[index];
        credits_[index] += weights[index];
        if (!richest || credits_[index] > credits_[*richest]) richest = index;
    }
    if (!richest) return nullptr;
    credits_[*richest] -= total;
    return rules_[*richest];
}

std::optional<chosen_point> program_points::take_turn(const point_filter& filter) {
    const placement_rule* const rule = next_rule(filter);
    const auto id = inventory_.take_turn(random_, [&](fault_inventory::point_id it) {
        return points_[it].rule == rule && passes(it, filter);
    });
    if (!id) return std::nullopt;
    const point& entry = points_[*id];
    const bool is_latest = filter.trial != nullptr
                               ? entry.latest.trial.get() == filter.trial
                               : entry.latest.trial && program_odds.latest_world(random_);
    const occurrences& origin = is_latest ? entry.latest : entry.first;
    const std::size_t count =
        filter.is_early ? (origin.places.size() + 1) / 2 : origin.places.size();
    return chosen_point{.id = *id,
                        .rule = rule,
                        .trial = origin.trial,
                        .place = origin.places[occurrence_for(*id, count)]};
}

/// The first of a series often differs from the rest, and leaves most of the workload to notice. So
/// it gets one of the first two turns. A tear begins with the last, which has most data to damage.
std::size_t program_points::occurrence_for(fault_inventory::point_id id, std::size_t count) {
    point& entry = points_[id];
    const std::uint32_t turn = inventory_.turns_of(id);
    if (entry.rule->name == torn_write_name) {
        if (turn == 1) return count - 1;
        return turn == 2 ? 0 : inventory_.occurrence_of(id, count);
    }
    if (turn == 1) entry.first_occurrence_turn = program_odds.first_occurrence(random_) ? 1 : 2;
    if (turn == entry.first_occurrence_turn ||
        (turn > 2 && program_odds.first_occurrence_again(random_)))
        return 0;
    return inventory_.occurrence_of(id, count);
}

void program_points::note_missed(fault_inventory::point_id id, bool was_expected) {
    // A point that cannot be reached must not take all turns. Other faults often hide one that can.
    constexpr std::uint32_t misses_max = 2;
    constexpr std::uint32_t hidden_turns_max = 16;
    point& entry = points_.at(id);
    if (was_expected ? ++entry.misses <= misses_max : ++entry.hidden_turns <= hidden_turns_max)
        inventory_.return_turn(id);
}

}  // namespace partita::detail
