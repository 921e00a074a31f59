#include "loopback_faults.hpp"

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/generators.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>

#include "search/odds.hpp"

namespace partita::detail {
namespace {

std::vector<const surveyed_place*> loopback_places_in(const place_table& table) {
    std::vector<const surveyed_place*> places;
    for (auto it = table.places().lower_bound(std::string(loopback_prefix));
         it != table.places().end() && it->first.starts_with(loopback_prefix); ++it)
        places.push_back(&it->second);
    return places;
}

/// A busy machine delays its own packets for no longer than a few time slices.
duration draw_loopback_delay(const fault_plan& plan) {
    using namespace std::chrono_literals;
    const auto& sizes = plan.sizes.at(static_cast<std::size_t>(fault_kind::loopback_delay));
    if (!sizes.empty()) return gen::pick(sizes);
    return draw_stall_length(*gen::coin() ? duration(200us) : duration(2ms));
}

}  // namespace

std::vector<fault_kind> loopback_kinds_of(const fault_plan& plan) {
    std::vector<fault_kind> kinds = all_fault_kinds();
    std::erase_if(kinds, [&](fault_kind it) {
        return !plan.allows(it) ||
               std::ranges::count(row_of(it).sites, site_place::loopback, &site_form::place) == 0;
    });
    return kinds;
}

bool has_loopback_places(const place_table& table) { return !loopback_places_in(table).empty(); }

void add_loopback_faults(const place_table& table, const fault_plan& plan, schedule& draft) {
    const std::vector<fault_kind> kinds = loopback_kinds_of(plan);
    const std::vector<const surveyed_place*> places = loopback_places_in(table);
    const fault_kind kind = gen::pick(kinds);
    const site_form& form = row_of(kind).sites.front();
    // After a reset, the later requests are others.
    const bool is_single = kind == fault_kind::loopback_reset;
    std::uint64_t room = is_single ? 1 : plan.most_of(kind);
    for (std::uint64_t left = 1 + *gen::below(odds::few_places); left != 0 && room != 0; --left) {
        const surveyed_place all_threads{gen::pick(places)->front()};
        const std::uint64_t count =
            *gen::coin()
                ? 1
                : std::min<std::uint64_t>(room, *gen::magnitude(2, odds::noise_ordinals_max));
        for (const site_label& each : draw_visits(all_threads, count)) {
            if (std::ranges::count(draft.deviations, each, &deviation::site) != 0) continue;
            deviation line{std::string(form.verb), each, {}};
            if (form.argument == fault_word::time)
                line.arguments = {std::string(form.keyword), to_text(draw_loopback_delay(plan))};
            // One byte is inside any header that states a length. It also splits the shortest
            // writes, which a busy machine does not, so the user must have chosen the kinds.
            if (form.argument == fault_word::bit && !plan.allows(fault_kind::stall) && *gen::coin())
                line.arguments = {std::string(form.keyword), "1"};
            draft.deviations.push_back(std::move(line));
            --room;
        }
    }
}

}  // namespace partita::detail
