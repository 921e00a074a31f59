// The shapes in which disks are slow, but no operation fails. The odds are in search_odds.hpp.

#include <algorithm>
#include <iterator>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>

#include "actors/generate.hpp"
#include "program_generator.hpp"
#include "search_odds.hpp"

namespace partita::detail {

std::set<node_id> program_generator::writers_in(const measured_trial& trial) const {
    std::set<node_id> writers;
    for (const moment& each : trial.moments) {
        const bool is_of_disk = each.kind == moment_kind::write || each.kind == moment_kind::sync;
        if (is_of_disk && plan_.covers(each.node)) writers.insert(each.node);
    }
    return writers;
}

bool program_generator::draws_disk_delays() const {
    return plan_.sizes.at(static_cast<std::size_t>(fault_kind::disk)).empty() &&
           is_usable(fault_kind::disk);
}

/// Such trials differ little within a world, so there are about as many as worlds.
bool program_generator::is_turn_of_slow_disks() const {
    return slow_trials_ <= draws_ / program_odds.trials_per_seed && draws_disk_delays();
}

bool program_generator::is_turn_of_stuck_disk() const {
    return draws_ >= program_odds.stuck_disks_after +
                         stuck_trials_ * program_odds.trials_per_stuck_disk &&
           nodes_.size() > 1 && draws_disk_delays();
}

/// Computing takes no time, so requests seldom overlap. A disk that is a little slow for the whole
/// workload widens every window around a write, and lets no operation fail.
program_draft program_generator::draw_slow_disks() {
    sketch trial = begin_in_world();
    const measured_trial& world = *trial.origin;
    for (const node_id each : writers_in(world)) {
        trial.faults.add_step(
            world.work_begin,
            {"slow_disk", {each.name(), to_text(pick(program_odds.disk_delays, random_))}},
            last_moment_of(world) - world.work_begin);
    }
    ++slow_trials_;
    return follow_up(std::move(trial));
}

/// The node's other threads go on while its peers give up on it. That matters most at a leader, in
/// its ordinary work, but the inventory has only one class for the syncs of all replicas' logs.
program_draft program_generator::draw_stuck_disk() {
    sketch trial = begin_in_world();
    std::map<node_id, std::vector<const moment*>> syncs;
    for (const moment& each : trial.origin->moments) {
        if (each.kind == moment_kind::sync && plan_.covers(each.node) &&
            each.time >= trial.origin->work_begin && each.time <= trial.origin->work_end)
            syncs[each.node].push_back(&each);
    }
    const std::uint64_t turn = stuck_trials_++;
    if (syncs.empty()) return draw_one_point();
    const auto victim = std::next(syncs.begin(), static_cast<std::ptrdiff_t>(turn % syncs.size()));
    // The disk sticks at a random time, so the burst of syncs in a start gets few turns.
    const std::vector<const moment*>& own = victim->second;
    const duration time{
        random_.between(trial.origin->work_begin.count(), own.back()->time.count())};
    const moment& place = **std::ranges::lower_bound(own, time, {}, &moment::time);
    const duration length = pick(program_odds.stuck_lengths, random_);
    trial.faults.add_deviation(place.time, {"slow", place.site, {"by", to_text(length)}}, length);
    return follow_up(std::move(trial));
}

}  // namespace partita::detail
