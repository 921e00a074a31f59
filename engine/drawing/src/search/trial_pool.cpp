#include "trial_pool.hpp"

#include <algorithm>
#include <bit>

#include "odds.hpp"
#include "rounds.hpp"

namespace partita::detail {

namespace {

using namespace std::chrono_literals;

struct mutant {
    const search_space& space;
    const fault_points& points;
    const known_trial& origin;
    trial_draft draft;
    node_id node;
    duration time;
};

/// Changes one fault, mostly one near the sign. That moves the sites of all later ones.
void change_fault(mutant& it,
                  const std::function<void(std::vector<drafted_fault>&, drafted_fault)>& change) {
    std::vector<drafted_fault> faults = it.draft.take_faults();
    if (faults.empty()) return;
    std::ranges::stable_sort(faults, {}, [&](const drafted_fault& each) {
        return std::chrono::abs(each.time - it.time);
    });
    const auto chosen = faults.begin() + (*gen::magnitude(1, std::ssize(faults)) - 1);
    drafted_fault fault = std::move(*chosen);
    faults.erase(chosen);
    const duration from = fault.time - it.draft.odds->scale;
    change(faults, std::move(fault));
    std::ranges::stable_sort(faults, {}, &drafted_fault::time);
    for (drafted_fault& each : faults) {
        if (each.time >= from && !each.is_ambush() && std::holds_alternative<deviation>(each.line))
            each.is_timed = false;
        (void)it.draft.add(std::move(each));
    }
}

void drop_fault(mutant& it) {
    change_fault(it, [](std::vector<drafted_fault>&, const drafted_fault&) {});
}

void move_fault(mutant& it) {
    change_fault(it, [&](std::vector<drafted_fault>& all, drafted_fault fault) {
        const duration shift = *gen::magnitude(1ms, it.draft.odds->scale);
        if (std::holds_alternative<fault_step>(fault.line))
            fault.time = std::max<duration>(*gen::coin() ? fault.time + shift : fault.time - shift,
                                            it.space.work_begin);
        // An earlier discovery leaves more of the workload for the next.
        if (auto* const line = std::get_if<deviation>(&fault.line)) {
            const site_parts site = line->site.parts();
            line->site = site_label(
                site.with_ordinal(*gen::between(1, static_cast<std::int64_t>(site.ordinal()))));
        }
        all.push_back(std::move(fault));
    });
}

/// At one of the next events of the node, or at any later class of site.
void interrupt(mutant& it) {
    const std::vector<moment>& all = it.origin.measured.moments;
    const bool is_near = *gen::seldom();
    std::map<std::uint64_t, std::vector<const moment*>> classes;
    for (auto next = std::ranges::lower_bound(all, it.time, {}, &moment::time); next != all.end();
         ++next) {
        if (!next->site.empty() && it.space.allows_fault_at(*next) &&
            (!is_near || next->node == it.node))
            classes[is_near ? 0 : next->series].push_back(&*next);
    }
    if (classes.empty()) return;
    const std::vector<const moment*>& places = gen::pick(classes).second;
    const std::int64_t last = *gen::magnitude(1, std::ssize(places));
    const moment* const place = places[*gen::magnitude(1, last) - 1];
    std::vector<const fault_form*> forms;
    for (const fault_form& each : it.space.forms) {
        if (each.suits(*place))
            forms.insert(
                forms.end(),
                each.interrupts() ? odds::interruption_weight * odds::interruption_weight : 1,
                &each);
    }
    if (forms.empty()) return;
    it.time = place->time;
    it.node = place->node;
    it.draft.cut_after(it.time);
    (void)add_fault_at(it.space, it.draft, *gen::pick(forms), *place, it.origin);
}

void redraw_rest(mutant& it) {
    it.draft.cut_after(it.time + 1us);
    add_rounds(it.space, it.draft,
               {.count = *gen::magnitude(1, odds::later_rounds_max),
                .begin = it.time,
                .end = *gen::coin() ? it.time : std::max(it.time, it.draft.end_of_faults()),
                .victim = it.node});
}

void add_later_noise(mutant& it) {
    if (it.space.is_off("noise")) return;
    const std::vector<moment>& all = it.origin.measured.moments;
    const std::span earlier(all.begin(), std::ranges::upper_bound(all, it.time, {}, &moment::time));
    it.points.noise.add_heavy(it.draft, earlier);
    it.points.noise.add_light(it.draft, earlier);
}

}  // namespace

bool trial_pool::count(const trial_report& report, bool is_of_pool) {
    ++trials_;
    std::map<std::uint64_t, trial_sign> signs;
    const auto add = [&](std::uint64_t content, node_id node, duration time) {
        const std::uint64_t digest = mix_bits(content) | 1U;
        signs.try_emplace(digest, trial_sign{digest, node, time});
    };
    for (const output_mark& each : report.tally.timeline.lines)
        add(each.wording + 1ULL, node_id(each.node), each.time);
    for (const assertion_status& each : report.assertions) {
        const std::uint64_t name = name_hash(each.name);
        if (each.was_true) add(name + 2, {}, each.time);
        if (!each.score) continue;
        std::int64_t& best = best_scores_.emplace(each.name, *each.score).first->second;
        best = std::max(best, *each.score);
        if (best == *each.score)
            add(mix_bits(name) + static_cast<std::uint64_t>(best) + 2, {}, each.time);
    }
    rare_.clear();
    bool has_new = false;
    for (const auto& [digest, sign] : signs) {
        std::uint64_t& count = sightings[digest];
        has_new = has_new || count == 0;
        if (count == 0 || !is_of_pool) ++count;
        // What the undisturbed trial shows is no discovery.
        if (trials_ > 1 && (count == 1 || count * odds::trials_per_rare_trial <= trials_))
            rare_.push_back(sign);
    }
    return has_new;
}

std::uint64_t trial_pool::weight_of(const entry& it) const {
    constexpr std::uint64_t whole = 1 << 30;
    const std::uint64_t uses = *it.sightings + it.turns;
    return 1 + whole / uses / uses;
}

void trial_pool::keep(const shared_origin& trial) {
    constexpr std::size_t entries_max = 256;
    for (trial_sign each : rare_) {
        each.time = trial->measured.time_in_schedule(each.time);
        if (trial->measured.moments.empty() || each.time > trial->measured.moments.back().time)
            continue;
        auto slot =
            std::ranges::find(entries, each.digest, [](const entry& it) { return it.sign.digest; });
        if (slot != entries.end()) {
            if (trial->progress_at(each.time) < slot->trial->progress_at(slot->sign.time))
                *slot = {trial, each, slot->sightings, slot->turns / 2};
        } else if (entries.size() < entries_max) {
            entries.push_back({trial, each, &sightings.at(each.digest)});
        } else {
            *std::ranges::min_element(entries, {}, [this](const entry& it) {
                return weight_of(it);
            }) = {trial, each, &sightings.at(each.digest)};
        }
    }
}

bool trial_pool::has_few_fresh_entries() const {
    const auto count = std::ranges::count_if(entries, [](const entry& it) {
        return std::cmp_less(it.turns, odds::early_turns) &&
               std::cmp_less(*it.sightings, odds::early_turns);
    });
    return count != 0 && count <= odds::fresh_signs_max;
}

rc::Gen<std::size_t> trial_pool::due_entry() const {
    std::vector<std::uint64_t> weights;
    weights.reserve(entries.size());
    for (const entry& each : entries) weights.push_back(weight_of(each));
    return gen::weighted_index(std::move(weights));
}

rc::Gen<trial_draft> mutation_of(const search_space& space, const fault_points& points,
                                 const trial_pool::entry& origin) {
    return rc::gen::exec([&] {
        constexpr std::array mutations{drop_fault, move_fault, add_later_noise, add_later_noise};
        mutant it{.space = space,
                  .points = points,
                  .origin = *origin.trial,
                  .draft = origin.trial->draft,
                  .node = origin.sign.node,
                  .time = std::max(origin.sign.time, space.work_begin)};
        if (std::ranges::count(space.victims, it.node) == 0) it.node = gen::pick(space.victims);
        if (!it.draft.odds || *gen::coin()) it.draft.odds = *odds_in(space);
        const bool is_aimed = !space.times_work() || *gen::coin();
        if (is_aimed) interrupt(it);
        // A cut has also removed the later work, if the search has drawn that.
        if (space.times_work() || *gen::seldom()) redraw_rest(it);
        for (std::int64_t left = odds::mutations_max; left > 1 && *gen::coin(); --left)
            gen::pick(mutations)(it);
        return std::move(it.draft);
    });
}

}  // namespace partita::detail
