#include "inventory.hpp"

#include <algorithm>
#include <utility>

#include <partita/text/assert.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

/// See search_memory::tried_points.
std::string key_of(const fault_point& point) {
    return point.fault + '\t' + point.sites + '\t' + point.name;
}

std::optional<fault_point> point_with_key(const std::string& key) {
    const std::size_t first = key.find('\t');
    const std::size_t second = key.find('\t', first + 1);
    if (second == std::string::npos) return std::nullopt;
    return fault_point{key.substr(0, first), key.substr(first + 1, second - first - 1),
                       key.substr(second + 1)};
}

}  // namespace

void fault_inventory::recall(const search_memory& memory, search_part part) {
    // More would only keep a point from its turns after the program has changed.
    constexpr std::uint32_t turns_max = 1'000;
    PARTITA_ASSERT(entries_.empty());
    part_ = part;
    for (const auto& [key, turns] : memory.tried_points) {
        const auto point = point_with_key(key);
        if (point && turns == 0) earlier_untried_.insert(*point);
        if (point && turns != 0) earlier_.emplace(*point, std::min(turns, turns_max));
    }
}

void fault_inventory::remember(search_memory& memory) const {
    for (const auto& [point, id] : ids_) {
        std::uint32_t& turns = memory.tried_points[key_of(point)];
        if (entries_[id].is_tried) turns = std::max({turns, entries_[id].turns, 1U});
    }
}

fault_inventory::point_id fault_inventory::add(const fault_point& point) {
    const auto [match, is_new] = ids_.try_emplace(point, entries_.size());
    if (!is_new) return match->second;
    entry& added = entries_.emplace_back();
    const std::uint64_t digest = mix_bits(name_hash(key_of(point)));
    if (const auto earlier = earlier_.find(point); earlier != earlier_.end()) {
        added.turns = earlier->second;
        added.is_tried = added.is_only_remembered = true;
        ++tried_;
    } else if (digest % part_.count != part_.index) {
        added.turns = 1;  // another part has its first turn
    }
    return match->second;
}

void fault_inventory::count_turn(point_id id) { ++entries_.at(id).turns; }

void fault_inventory::note_tried(point_id id) {
    if (!std::exchange(entries_.at(id).is_tried, true)) ++tried_;
    if (std::exchange(entries_[id].is_only_remembered, false)) ++tried_again_;
}

std::vector<point_counts> fault_inventory::counts() const {
    std::map<fault_point, bool> points;  // whether each was tried
    for (const auto& [point, turns] : earlier_) points.emplace_hint(points.end(), point, true);
    for (const auto& [point, id] : ids_) points.emplace(point, entries_[id].is_tried);
    for (const fault_point& each : earlier_untried_) points.emplace(each, false);
    std::vector<point_counts> all;
    for (const auto& [point, is_tried] : points) {
        if (all.empty() || all.back().fault != point.fault || all.back().sites != point.sites)
            all.push_back({.fault = point.fault, .sites = point.sites, .not_reached = {}});
        ++all.back().total;
        if (is_tried) {
            ++all.back().tried;
        } else {
            all.back().not_reached.push_back(point.name);
        }
    }
    return all;
}

}  // namespace partita::detail
