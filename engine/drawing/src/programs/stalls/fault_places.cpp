#include "fault_places.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <vector>

#include <partita/faults/generators.hpp>

namespace partita::detail {
namespace {

/// A trial has few stalls, and a race needs one of the right length at the right visit.
constexpr std::uint64_t turns_per_new_place = 4;
constexpr std::uint64_t new_turns_min = 16;
constexpr std::uint64_t new_turns_max = 96;

/// The last visit of the place by that thread in an undisturbed trial. Nothing: the place has none.
std::optional<std::uint64_t> last_usual_visit(const place_visits& visits,
                                              const fault_places::node_tables& usual) {
    const auto table = usual.find(visits.node);
    if (table == usual.end()) return std::nullopt;
    const auto place = table->second.places().find(visits.place);
    if (place == table->second.places().end()) return std::nullopt;
    const auto own = std::ranges::find(place->second, visits.thread, &place_visits::thread);
    return own == place->second.end() ? 0 : own->last;
}

}  // namespace

void fault_places::add(schedule faults, std::span<const place_visits> places,
                       const node_tables& usual) {
    constexpr std::size_t surveys_max = 16;
    if (places.empty()) return;
    if (surveys_.size() == surveys_max)
        surveys_.erase(std::ranges::min_element(surveys_, {}, weight_of));
    survey& added = surveys_.emplace_back(survey{std::move(faults)});
    for (place_visits each : places) {
        added.all[each.node].add(each);
        const std::optional<std::uint64_t> last = last_usual_visit(each, usual);
        if (!last) {
            added.only_after_fault[each.node].add(each);
            added.new_places += places_.emplace(each.node, each.place).second ? 1 : 0;
        } else if (each.last > *last) {
            each.first = std::max(each.first, *last + 1);
            added.repeated[each.node].add(each);
        }
    }
}

bool fault_places::survey::is_new() const {
    return new_places != 0 &&
           turns < std::clamp(turns_per_new_place * new_places, new_turns_min, new_turns_max);
}

std::uint64_t fault_places::weight_of(const survey& faults) {
    constexpr std::uint64_t new_weight = 16;
    if (faults.is_new()) return new_weight;
    return faults.only_after_fault.empty() ? 1 : 2;
}

bool fault_places::has_new_code() const { return std::ranges::any_of(surveys_, &survey::is_new); }

fault_places::choice fault_places::take_turn() {
    survey& chosen = gen::pick(surveys_, weight_of);
    ++chosen.turns;
    const std::array sorts{&chosen.only_after_fault, &chosen.repeated, &chosen.all};
    const node_tables& tables =
        *gen::pick(sorts, [](const node_tables* it) { return it->empty() ? 0U : 1U; });
    return {chosen.schedule, gen::pick(tables).second};
}

}  // namespace partita::detail
