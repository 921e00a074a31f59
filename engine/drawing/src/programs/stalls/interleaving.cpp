#include "interleaving.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <iterator>
#include <map>
#include <numeric>
#include <string_view>
#include <vector>

#include <partita/faults/generators.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/trials/delays.hpp>

#include "search/odds.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

using counts_by_kind = std::array<std::uint64_t, place_kinds>;

constexpr auto call = static_cast<std::size_t>(place_kind::call);
constexpr auto lock = static_cast<std::size_t>(place_kind::lock);
constexpr auto atomic = static_cast<std::size_t>(place_kind::atomic);
constexpr auto access = static_cast<std::size_t>(place_kind::access);

/// How often a trial comes to some places.
struct visit_counts {
    counts_by_kind all{};
    counts_by_kind first{};  ///< the nth visit of a place counts as about 1/n

    void add(const place_visits& visits) {
        const std::uint64_t count = visits.last - visits.first + 1;
        all.at(visits.kind) += count;
        first.at(visits.kind) += 1 + 2 * (std::bit_width(count) - 1U) / 3;
    }
};

struct reached_function {
    std::vector<const place_visits*> places{};
    bool synchronises = false;
};

/// A file without symbols is not one function, so each of its places stands for itself.
std::string_view function_key_of(std::string_view place) {
    return place.find('@') == std::string_view::npos ? function_of_place(place) : place;
}

std::vector<reached_function> draw_candidates(const place_table& table) {
    const bool takes_libraries =
        !table.has_own_code() || *gen::one_in(odds::trials_per_library_watch);
    std::map<std::uint64_t, bool> takes_group;
    std::vector<reached_function> functions;
    for (const auto& [name, place] : table.places()) {
        const place_visits& visits = place.front();
        if (visits.kind == call || (!visits.is_own_code && !takes_libraries)) continue;
        const auto [group, is_new] = takes_group.try_emplace(visits.group);
        if (is_new) group->second = *gen::coin();
        if (!visits.is_own_code && !group->second) continue;
        if (functions.empty() ||
            function_key_of(functions.back().places.front()->place) != function_key_of(name))
            functions.emplace_back();
        functions.back().places.push_back(&visits);
        if (visits.kind != access) functions.back().synchronises = true;
    }
    return functions;
}

/// Those that synchronise come first, because most others touch nothing that is shared.
std::vector<reached_function> draw_functions(const place_table& table) {
    constexpr std::ptrdiff_t functions_max = 96;
    std::vector<reached_function> functions = draw_candidates(table);
    if (std::ssize(functions) <= functions_max) return functions;
    gen::shuffle(functions);
    const auto others = std::stable_partition(functions.begin(), functions.end(),
                                              [](const auto& it) { return it.synchronises; });
    const std::ptrdiff_t synchronising =
        std::max(functions_max / 2, functions_max - (functions.end() - others));
    if (others - functions.begin() > synchronising)
        functions.erase(functions.begin() + synchronising, others);
    functions.resize(functions_max);
    return functions;
}

/// With a few places of a loop, a thread comes to the same window several times. But each of a few
/// visits may be needed.
std::uint32_t draw_share(std::uint64_t visits) {
    constexpr std::uint64_t halvings_max = 2;
    const std::uint64_t halvings = std::bit_width(visits / odds::timed_visits_max);
    return stall_odds::whole >> *gen::below(std::min(halvings, halvings_max) + 1);
}

std::uint64_t expected_visits(const counts_by_kind& visits, const stall_odds& draw) {
    return 1 +
           std::inner_product(visits.begin(), visits.end(), draw.shares.begin(), std::uint64_t{0}) /
               stall_odds::whole;
}

void draw_shares(const place_table& table, const counts_by_kind& visits, stall_odds& draw) {
    constexpr std::uint32_t own_kibibytes_min = 16;
    constexpr std::uint32_t own_kibibytes_max = 1 << 16;
    // Without any instruction, the program may be one that notices breakpoints.
    const bool has_only_calls = table.count(place_kind::call) == table.places().size();
    if (has_only_calls || *(draw.is_eager ? gen::coin() : gen::one_in(odds::trials_per_call_watch)))
        draw.shares[call] = draw_share(visits[call]);
    if (has_only_calls) return;
    draw.shares[lock] = draw.shares[atomic] = draw_share(visits[lock] + visits[atomic]);
    // Most accesses touch nothing that is shared, but an atomic load is one of them too.
    if (visits[lock] + visits[atomic] == 0 || *gen::coin())
        draw.shares[access] = std::min(draw.shares[lock], draw_share(visits[access]));
    // Code that no trial has reached may be anywhere. Each doubling gets the same work.
    draw.own_kibibytes = own_kibibytes_min;
    while (draw.own_kibibytes < own_kibibytes_max && *gen::coin()) draw.own_kibibytes *= 2;
}

/// Returns the visits of all places in the chosen functions, and of all calls.
visit_counts draw_places(const place_table& table, stall_odds& draw) {
    // Each takes two real signals, so these cost about as much as the start of a small program.
    constexpr std::uint64_t visits_max = 600;
    visit_counts visits;
    for (const reached_function& each : draw_functions(table)) {
        draw.functions.push_back(each.places.front()->place);
        for (const place_visits* const place : each.places) visits.add(*place);
    }
    for (const auto& [name, place] : table.places()) {
        if (place.front().kind == call) visits.add(place.front());
    }
    draw_shares(table, visits.all, draw);
    const auto cost_of = [&](std::size_t it) { return visits.all.at(it) * draw.shares.at(it); };
    while (expected_visits(visits.all, draw) > visits_max)
        draw.shares.at(std::ranges::max(std::array{call, lock, atomic, access}, {}, cost_of)) /= 2;
    return visits;
}

/// Returns about how many visits take time.
std::int64_t draw_timed_visits(const visit_counts& visits, stall_odds& draw) {
    const std::int64_t most = draw.is_eager ? odds::stalls_max : odds::timed_visits_max;
    const std::int64_t allowed = std::max(draw.stalls_max, 1U);
    const auto all = static_cast<std::int64_t>(expected_visits(visits.all, draw));
    // Only this gives each order of a short test about the same chance.
    if (all <= std::min(most, allowed) && !*gen::seldom()) return all;
    const std::int64_t count = std::min(*gen::magnitude(odds::timed_visits_min, most), allowed);
    draw.favours_first_visits = *gen::coin();
    draw.chance = static_cast<std::uint32_t>(
        stall_odds::whole * static_cast<std::uint64_t>(count) /
        expected_visits(draw.favours_first_visits ? visits.first : visits.all, draw));
    return count;
}

}  // namespace

stall_pace draw_pace(bool is_eager) {
    // Go needs about ten microseconds to move a goroutine to another thread.
    constexpr std::array<duration, 3> units{10us, 30us, 100us};
    // CPython passes its lock to another thread after 5 ms.
    constexpr std::array<duration, 4> eager_units{200us, 2ms, 6ms, 6ms};
    return {is_eager, is_eager ? gen::pick(eager_units) : gen::pick(units)};
}

stall_odds draw_interleaving(const place_table& table, stall_pace pace,
                             const stall_limits& limits) {
    constexpr std::uint32_t doubling_chance = stall_odds::whole * 2 / 5;
    constexpr std::int64_t units_per_stall = 4;  // on average, with all doublings
    stall_odds draw{.seed = *gen::seed(),
                    .is_eager = pace.is_eager,
                    .length_min = limits.length.value_or(delay_unit),
                    .delay_max = limits.delay_max,
                    .stalls_max = limits.stalls_max};
    const visit_counts visits = draw_places(table, draw);
    draw.doubling_chance = *gen::seldom() ? 0 : doubling_chance;
    draw.thread_doublings = *gen::seldom() ? 2 : 0;
    draw.names_threads = *gen::coin();
    const std::int64_t steps = draw_timed_visits(visits, draw);
    draw.unit = std::clamp(limits.delay_max / (units_per_stall * steps), delay_unit, pace.unit);
    // By then, the other threads have taken all their steps.
    draw.length_max = limits.length.value_or(draw.unit * units_per_stall * 2 * steps);
    return draw;
}

}  // namespace partita::detail
