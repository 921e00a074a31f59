#include "place_table.hpp"

#include <algorithm>
#include <bit>
#include <numeric>

#include <partita/faults/thread_site.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>

namespace partita::detail {
namespace {

/// Returns an index with a probability in proportion to its weight.
template <std::size_t Size>
std::size_t draw_weighted(const std::array<std::uint64_t, Size>& weights, random_source& random) {
    std::uint64_t roll =
        random.below(std::accumulate(weights.begin(), weights.end(), std::uint64_t{0}));
    std::size_t index = 0;
    while (roll >= weights[index]) roll -= weights[index++];
    return index;
}

}  // namespace

std::uint64_t draw_offset(std::uint64_t count, random_source& random) {
    PARTITA_ASSERT(count != 0);
    if (random.chance(1, 2)) return random.below(count);
    return random.below(
        std::min(count, std::uint64_t{1} << random.below(std::bit_width(count) + 1U)));
}

site_label label_of(const place_visits& visits, std::uint64_t ordinal) {
    return site_label(to_text(thread_site{visits.node, visits.thread, visits.place, ordinal}));
}

void place_table::add(const place_visits& visits) {
    surveyed_place& place = places_[visits.place];
    if (place.empty()) {
        groups_.at(visits.kind)[visits.group].push_back(&place);
        if (visits.is_own_code) own_groups_.at(visits.kind)[visits.group].push_back(&place);
        lists_.at(visits.kind).push_back(&place);
    }
    const auto slot = std::ranges::lower_bound(place, visits.thread, {}, &place_visits::thread);
    if (slot == place.end() || slot->thread != visits.thread)
        return void(place.insert(slot, visits));
    slot->first = std::min(slot->first, visits.first);
    slot->last = std::max(slot->last, visits.last);
    slot->has_more = slot->has_more || visits.has_more;
}

bool place_table::has_own_code() const {
    return std::ranges::any_of(own_groups_, [](const place_groups& it) { return !it.empty(); });
}

place_kind place_table::draw_kind(random_source& random) const {
    PARTITA_ASSERT(!places_.empty());
    std::array<std::uint64_t, place_kinds> weights{3, 2, 2, 3};
    for (std::size_t kind = 0; kind < place_kinds; ++kind) {
        if (lists_[kind].empty()) weights[kind] = 0;
    }
    return static_cast<place_kind>(draw_weighted(weights, random));
}

const surveyed_place& place_table::draw_place(place_kind kind, random_source& random) const {
    PARTITA_ASSERT(count(kind) != 0);
    const place_groups& own = own_groups_.at(index_of(kind));
    const place_groups& groups =
        !own.empty() && random.chance(1, 2) ? own : groups_.at(index_of(kind));
    // A large group gets a little more: 1 for one place, and 11 for a thousand.
    const auto weight_of = [](const auto& group) -> std::uint64_t {
        return std::bit_width(group.second.size());
    };
    std::uint64_t total = 0;
    for (const auto& each : groups) total += weight_of(each);
    auto group = groups.begin();
    for (std::uint64_t roll = random.below(total); roll >= weight_of(*group); ++group)
        roll -= weight_of(*group);
    return *group->second[random.below(group->second.size())];
}

const surveyed_place& place_table::draw_any_place(place_kind kind, random_source& random) const {
    PARTITA_ASSERT(count(kind) != 0);
    const auto& list = lists_.at(index_of(kind));
    return *list[random.below(list.size())];
}

// A stall must last about as long as the other threads need for an operation. Computing takes no
// time, so that is the length of their sleeps, disk operations, time slices or requests.
duration draw_stall_scale(random_source& random) {
    using namespace std::chrono_literals;
    constexpr std::array<duration, 4> scales{200us, 2ms, 20ms, 300ms};
    return scales.at(draw_weighted<scales.size()>({1, 4, 4, 1}, random));
}

duration draw_stall_length(duration scale, random_source& random) {
    constexpr std::uint64_t doublings = 3;
    // Half steps keep the numbers short.
    const std::uint64_t least = std::uint64_t{2} << random.below(doublings);
    return scale / 2 * static_cast<std::int64_t>(least + random.below(least));
}

std::vector<site_label> draw_visits(const surveyed_place& place, std::uint64_t count_max,
                                    random_source& random) {
    constexpr std::uint64_t uncounted_doublings = 8;
    PARTITA_ASSERT(!place.empty());
    const bool of_one_thread = place.size() > 1 && random.chance(2, 3);
    const place_visits& visits = place[of_one_thread ? 1 + random.below(place.size() - 1) : 0];
    std::uint64_t range = visits.last - visits.first + 1;
    if (visits.has_more && random.chance(1, 2)) range <<= 1 + random.below(uncounted_doublings);
    const std::uint64_t count = std::min(count_max, visits.has_more ? count_max : range);
    const std::uint64_t first =
        visits.first + draw_offset(std::max(range, count) - count + 1, random);
    std::vector<site_label> labels;
    for (std::uint64_t ordinal = first; ordinal < first + count; ++ordinal)
        labels.push_back(label_of(visits, ordinal));
    return labels;
}

void add_stall(schedule& draft, const site_label& site, duration length) {
    if (std::ranges::count(draft.deviations, site, &deviation::site) == 0)
        draft.deviations.push_back({"stall", site, {"for", to_text(length)}});
}

}  // namespace partita::detail
