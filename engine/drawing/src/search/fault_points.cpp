#include "fault_points.hpp"

#include <algorithm>

#include <rapidcheck.h>

#include <partita/faults/kind.hpp>
#include <partita/trials/supervision.hpp>

#include "odds.hpp"
#include "rounds.hpp"

namespace partita::detail {

namespace {

using namespace std::chrono_literals;

/// Work without a fault counts too.
std::int64_t rounds_before(const known_trial& trial, const moment& place) {
    const auto& steps = trial.draft.work.steps;
    return std::distance(steps.begin(), steps.upper_bound(place.time)) / odds::round_calls_max +
           std::ranges::count_if(trial.draft.faults(),
                                 [&](const drafted_fault& it) { return it.time <= place.time; });
}

/// Each earlier fault makes a trial longer, and its system less likely to be working.
std::uint64_t weight_after(std::int64_t faults) {
    constexpr std::int64_t whole = 1 << 20;
    return 1 + whole / ((faults + 2) * (faults + 2));
}

/// A timer may run other code on the usual files, such as a checkpoint.
class disk_rests {
   public:
    /// Whether the place is among the first disk operations after a long time without any. Call it
    /// for each moment, in order.
    bool precede(const moment& place) {
        constexpr duration rest_min = 25s;
        if (!is_at_disk(place)) return false;
        auto& [last, woken_until] =
            nodes_.try_emplace(place.node, 0s, duration::min()).first->second;
        if (place.time - std::exchange(last, place.time) >= rest_min) woken_until = place.time + 1s;
        return place.time < woken_until;
    }

   private:
    std::map<node_id, std::pair<duration, duration>> nodes_;
};

}  // namespace

bool add_fault_at(const search_space& space, trial_draft& draft, const fault_form& form,
                  const moment& place, const known_trial& origin,
                  std::optional<std::size_t> point) {
    // After a long one, other servers would have acknowledged work, which ends the first start.
    const duration length = place.time < space.work_begin && !draft.disturbs_setup()
                                ? 1ms
                                : *fault_length(*draft.odds, form.kind);
    drafted_fault fault{*space.fault_at(form, place, length, origin.measured.moments), form.kind,
                        place.node};
    // No step can run in a set-up.
    if (place.time < 0s && std::holds_alternative<fault_step>(fault.line)) return false;
    fault.point = point;
    return draft.add(std::move(fault));
}

std::map<fault_points::class_key, std::vector<const moment*>> fault_points::classes_in(
    const known_trial& trial) {
    // Computing takes no time, so a start is over by then even if no client calls.
    constexpr duration start_time = 1s;
    const duration start_end = space_.app.prologue ? 0s : std::min(space_.work_begin, start_time);
    const bool is_in_setup = trial.draft.disturbs_setup();
    std::multimap<duration, node_id> restarts;
    duration first_fault = duration::max();
    for (const drafted_fault& each : trial.draft.faults()) {
        first_fault = std::min(first_fault, each.time);
        if (row_of(each.kind).impact != node_impact::ends) continue;
        for (const node_id node : each.faulty) restarts.emplace(each.end(), node);
    }
    std::map<node_id, duration> recovery_ends;
    disk_rests rests;
    std::map<class_key, std::vector<const moment*>> classes;
    for (const moment& each : trial.measured.moments) {
        if (!space_.allows_fault_at(each)) continue;
        for (; !restarts.empty() && restarts.begin()->first <= each.time;
             restarts.erase(restarts.begin()))
            recovery_ends[restarts.begin()->second] = restarts.begin()->first + start_time;
        phase now = phase::work;
        if (each.time < start_end) {
            if (std::ranges::count(space_.spared_starts, each.node) != 0) continue;
            now = is_in_setup ? phase::setup : phase::first_start;
        } else if (each.time < first_fault) {
            usual_.insert(each.series);
        } else if (is_at_disk(each) && each.time < recovery_ends[each.node]) {
            now = phase::after_restart;
        } else if (each.kind != moment_kind::event && !usual_.contains(each.series)) {
            now = phase::after_fault;
        }
        if (rests.precede(each) && now == phase::work) now = phase::after_rest;
        if (each.kind == moment_kind::reply) recovery_ends.erase(each.node);
        if (now == phase::work || !each.site.empty()) classes[{each.series, now}].push_back(&each);
    }
    return classes;
}

/// All faults at all sites of all transitions would take hours, so those get only the faults that
/// leave work half done, and a long delay.
void fault_points::add_points(known_class& sites, const known_trial& trial, const moment& place) {
    const site_class& name = trial.measured.classes.at(place.series);
    constexpr std::array suffixes{", in the first start", ", in the set-up", "",
                                  ", after a restart",    ", after a fault", ", after a rest"};
    if (!has_learned_) main_families_.insert(family_of(name));
    const bool is_main = is_at_disk(place) && main_families_.contains(family_of(name));
    const bool has_interruptions = std::ranges::any_of(space_.forms, &fault_form::interrupts);
    for (const fault_form& form : space_.forms) {
        const bool ends_node = row_of(form.kind).impact == node_impact::ends;
        if (sites.phase == phase::first_start && !(form.interrupts() && ends_node)) continue;
        if (sites.phase != phase::work && has_interruptions && !form.interrupts() &&
            form.kind != fault_kind::disk)
            continue;
        const auto earlier = std::ranges::count_if(trial.draft.faults(), [&](const auto& it) {
            return it.kind == form.kind && it.time < place.time;
        });
        if (std::cmp_greater_equal(earlier, space_.plan.most_of(form.kind))) continue;
        if (!form.suits(place) || sites.points.contains(form.name)) continue;
        const std::string title = (name.service.empty() ? "" : name.service + ": ") +
                                  name.activity +
                                  suffixes.at(static_cast<std::size_t>(sites.phase));
        sites.points[form.name] = inventory.add({form.name, std::string(name.sort), title});
        if (sites.points[form.name] != points_.size()) continue;
        std::uint64_t& family = family_sizes_[form.name + family_of(name)];
        ++family;
        points_.push_back({&sites, &form,
                           form.weight_at(place) * (is_main ? odds::main_file_weight : 1),
                           &family});
    }
}

void fault_points::credit_ambushes(const known_trial& trial,
                                   const std::map<class_key, std::vector<const moment*>>& classes) {
    for (const drafted_fault& fault : trial.draft.faults()) {
        if (!fault.is_ambush()) continue;
        const std::string_view stem = std::get<deviation>(fault.line).site.parts().stem();
        std::set<class_key> matches;
        for (const auto& [key, places] : classes) {
            const site_class& name = trial.measured.classes.at(key.first);
            for (const moment* const each : places) {
                if (each->time != fault.hit_time) continue;
                const site_label site = name.alias.empty() ? each->site : name.label_like(*each);
                if (site.parts().stem() == stem) matches.insert(key);
            }
        }
        const auto sites = matches.size() == 1 ? classes_.find(*matches.begin()) : classes_.end();
        if (sites == classes_.end() || !sites->second.points.contains(fault.ambush_form->name))
            continue;
        const std::size_t id = sites->second.points.at(fault.ambush_form->name);
        if (!inventory.is_tried(id)) inventory.count_turn(id);
        inventory.note_tried(id);
    }
}

bool fault_points::learn(const shared_origin& trial) {
    noise.learn(*trial);
    const std::size_t old_size = points_.size();
    auto classes = classes_in(*trial);
    credit_ambushes(*trial, classes);
    for (auto& [key, places] : classes) {
        if (classes_.size() == classes_max && !classes_.contains(key)) continue;
        known_class& sites = classes_.try_emplace(key, known_class{key.second}).first->second;
        if (std::has_single_bit(++sites.sightings)) {
            for (const moment* const each : {places.front(), places.back()})
                add_points(sites, *trial, *each);
        }
        const std::int64_t faults = rounds_before(*trial, *places.front());
        sites.origins.insert(
            std::ranges::lower_bound(sites.origins, faults, {}, &occurrences::earlier_rounds),
            {trial, std::move(places), faults});
        if (std::ssize(sites.origins) > odds::origins_max) sites.origins.pop_back();
    }
    has_learned_ = true;
    return points_.size() != old_size;
}

bool fault_points::has_points(bool in_first_start) const {
    return std::ranges::any_of(points_, [&](const point& it) {
        return (it.sites->phase < phase::work) == in_first_start;
    });
}

bool fault_points::has_kind(fault_kind kind) const {
    return std::ranges::any_of(points_, [kind](const point& it) { return it.form->kind == kind; });
}

rc::Gen<std::size_t> fault_points::due_point(bool in_first_start) const {
    // Some turns ignore the weights, or the light points of a large system would never get one.
    return rc::gen::mapcat(gen::seldom(), [this, in_first_start](bool is_even) {
        constexpr std::uint64_t whole = std::uint64_t{1} << 36;
        std::map<std::string_view, std::uint64_t> form_turns;
        for (std::size_t id = 0; is_even && id < points_.size(); ++id)
            form_turns[points_[id].form->name] += inventory.turns_of(id);
        std::vector<std::uint64_t> weights(points_.size());
        for (std::size_t id = 0; id < points_.size(); ++id) {
            const point& each = points_[id];
            if ((each.sites->phase < phase::work) != in_first_start) continue;
            const std::uint64_t turns = inventory.turns_of(id) + (inventory.is_tried(id) ? 2 : 1);
            weights[id] = 1 + (is_even ? whole / turns / turns / (1 + form_turns[each.form->name])
                                       : whole * each.weight / *each.family_size) /
                                  turns / turns;
        }
        return gen::weighted_index(std::move(weights));
    });
}

rc::Gen<std::optional<trial_draft>> fault_points::trial_at(std::size_t id) const {
    return rc::gen::exec([this, id]() -> std::optional<trial_draft> {
        const point& aim = points_[id];
        std::vector<std::uint64_t> weights;
        for (const occurrences& each : aim.sites->origins)
            weights.push_back(weight_after(each.earlier_rounds));
        const occurrences& origin =
            aim.sites->origins[*gen::weighted_index(std::exchange(weights, {}))];
        for (const moment* const each : origin.places)
            weights.push_back(weight_after(rounds_before(*origin.trial, *each)));
        const moment& place = *origin.places[*gen::weighted_index(std::move(weights))];
        trial_draft draft = origin.trial->draft;
        if (!draft.odds) draft.odds = *odds_in(space_);
        // Without another fault, a failure is known to need the one in the first start.
        const bool is_alone = aim.sites->phase < phase::work;
        if (is_alone) {
            (void)draft.take_faults();
            draft.noise.clear();
        }
        if (!is_alone) draft.cut_after(place.time);
        if (!aim.form->suits(place)) return std::nullopt;
        // A node of actors may never return. The servers of programs always do, for the checks.
        if (place.kind == moment_kind::event && aim.form->kind == fault_kind::crash &&
            inventory.is_tried(id) && *gen::seldom()) {
            const drafted_fault loss{*space_.fault_at(*aim.form, place, 0s), fault_kind::crash,
                                     place.node};
            if (!draft.add(loss)) return std::nullopt;
        } else if (!add_fault_at(space_, draft, *aim.form, place, *origin.trial, id)) {
            return std::nullopt;
        }
        if (is_alone) return draft;
        // A restart or further work may show the damage, or repair it.
        draft.needs_restart = space_.app.find_command(examine_command) != nullptr && *gen::coin();
        const bool is_last = draft.needs_restart || *gen::coin();
        const std::size_t steps = draft.work.steps.size();
        if (aim.form->kind == fault_kind::disk && *gen::coin())
            repeat_admin(space_, draft, {place.time - 1s, place.time + 1s});
        if (is_last && (draft.work.steps.size() != steps || *gen::seldom())) return draft;
        add_rounds(space_, draft,
                   {.count = is_last ? 0 : *gen::magnitude(1, odds::later_rounds_max),
                    .begin = place.time,
                    .end = place.time + draft.faults().back().length.value_or(0s),
                    .victim = place.node});
        return draft;
    });
}

}  // namespace partita::detail
