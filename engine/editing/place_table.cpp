#include "place_table.hpp"

#include <algorithm>
#include <bit>

#include <partita/faults/generators.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>

namespace partita::detail {

std::uint64_t draw_offset(std::uint64_t count) {
    PARTITA_ASSERT(count != 0);
    if (*gen::coin()) return *gen::below(count);
    return *gen::below(
        std::min(count, std::uint64_t{1} << *gen::below(std::bit_width(count) + 1U)));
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
        own_count_ += visits.is_own_code ? 1 : 0;
    }
    const auto slot = std::ranges::lower_bound(place, visits.thread, {}, &place_visits::thread);
    if (slot == place.end() || slot->thread != visits.thread)
        return void(place.insert(slot, visits));
    slot->first = std::min(slot->first, visits.first);
    slot->last = std::max(slot->last, visits.last);
    slot->has_more = slot->has_more || visits.has_more;
}

place_kind place_table::draw_kind() const {
    PARTITA_ASSERT(!places_.empty());
    // Locks and atomic instructions are mostly those of a runtime.
    std::vector<std::uint64_t> weights{3, 2, 2, 3};
    for (std::size_t kind = 0; kind < place_kinds; ++kind) {
        if (lists_[kind].empty()) weights[kind] = 0;
    }
    return static_cast<place_kind>(*gen::weighted_index(std::move(weights)));
}

const surveyed_place& place_table::draw_place(place_kind kind) const {
    PARTITA_ASSERT(count(kind) != 0);
    const place_groups& own = own_groups_.at(index_of(kind));
    const place_groups& groups = !own.empty() && *gen::coin() ? own : groups_.at(index_of(kind));
    // A large group gets a little more: 1 for one place, and 11 for a thousand.
    const auto weight_of = [](const auto& group) -> std::uint64_t {
        return std::bit_width(group.second.size());
    };
    return *gen::pick(gen::pick(groups, weight_of).second);
}

const surveyed_place& place_table::draw_any_place(place_kind kind) const {
    PARTITA_ASSERT(count(kind) != 0);
    const auto& list = lists_.at(index_of(kind));
    return *gen::pick(list);
}

// A stall must last about as long as the other threads need for an operation. Computing takes no
// time, so that is the length of their sleeps, disk operations, time slices or requests.
duration draw_stall_scale() {
    using namespace std::chrono_literals;
    constexpr std::array<duration, 7> scales{200us, 1ms, 2ms, 6ms, 20ms, 60ms, 300ms};
    return gen::pick(scales);
}

duration draw_stall_length(duration scale) {
    constexpr std::uint64_t doublings = 3;
    // Half steps keep the numbers short.
    const std::uint64_t least = std::uint64_t{2} << *gen::below(doublings);
    return scale / 2 * static_cast<std::int64_t>(least + *gen::below(least));
}

std::vector<site_label> draw_visits(const surveyed_place& place, std::uint64_t count_max) {
    constexpr std::uint64_t uncounted_doublings = 8;
    PARTITA_ASSERT(!place.empty());
    const bool of_one_thread = place.size() > 1 && !*gen::seldom();
    const place_visits& visits = place[of_one_thread ? 1 + *gen::below(place.size() - 1) : 0];
    std::uint64_t range = visits.last - visits.first + 1;
    if (visits.has_more && *gen::coin()) range <<= 1 + *gen::below(uncounted_doublings);
    const std::uint64_t count = std::min(count_max, visits.has_more ? count_max : range);
    const std::uint64_t first = visits.first + draw_offset(std::max(range, count) - count + 1);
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
