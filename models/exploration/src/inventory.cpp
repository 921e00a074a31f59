#include "inventory.hpp"

#include <utility>

#include <partita/text/assert.hpp>

namespace partita::detail {

fault_inventory::point_id fault_inventory::add(const fault_point& point, point_rank rank) {
    PARTITA_ASSERT(rank.weight > 0);
    const auto [match, is_new] = ids_.try_emplace(point, entries_.size());
    if (is_new) entries_.push_back({.rank = rank});
    return match->second;
}

std::optional<fault_inventory::point_id> fault_inventory::take_turn(
    random_source& random, const std::function<bool(point_id)>& is_eligible) {
    const auto order_of = [](const entry& it) {
        return std::pair(it.turns, !it.rank.follows_fault);
    };
    std::optional<point_id> chosen;
    std::uint64_t total = 0;  // the weight of the points that are as due as the chosen one
    for (point_id id = 0; id < entries_.size(); ++id) {
        const entry& each = entries_[id];
        if (chosen && order_of(each) > order_of(entries_[*chosen])) continue;
        if (is_eligible && !is_eligible(id)) continue;
        if (chosen && order_of(each) < order_of(entries_[*chosen])) total = 0;
        total += each.rank.weight;
        if (random.below(total) < each.rank.weight) chosen = id;
    }
    if (chosen && entries_[*chosen].turns++ == 0) {
        entries_[*chosen].phase = static_cast<std::uint32_t>(random.next());
        ++begun_;
    }
    return chosen;
}

// Multiples of the golden ratio divide a circle evenly however many of them there are, so each turn
// falls into one of the widest gaps that the earlier ones have left.
std::size_t fault_inventory::occurrence_of(point_id id, std::size_t count) const {
    constexpr std::uint32_t golden_step = 0x9e37'79b9;
    constexpr unsigned position_bits = 32;
    PARTITA_ASSERT(count > 0);
    const entry& point = entries_.at(id);
    const std::uint32_t position = point.phase + point.turns * golden_step;
    return (std::uint64_t{position} * count) >> position_bits;
}

void fault_inventory::return_turn(point_id id) {
    PARTITA_ASSERT(entries_.at(id).turns > 0);
    if (--entries_[id].turns == 0) --begun_;
}

void fault_inventory::note_tried(point_id id) {
    if (!std::exchange(entries_.at(id).is_tried, true)) ++tried_;
}

std::vector<point_counts> fault_inventory::counts() const {
    std::vector<point_counts> all;
    for (const auto& [point, id] : ids_) {
        if (all.empty() || all.back().fault != point.fault || all.back().sites != point.sites)
            all.push_back({.fault = point.fault, .sites = point.sites, .not_reached = {}});
        ++all.back().total;
        if (entries_[id].is_tried) {
            ++all.back().tried;
        } else {
            all.back().not_reached.push_back(point.name);
        }
    }
    return all;
}

}  // namespace partita::detail
