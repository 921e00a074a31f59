#include "rare_orders.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <partita/text/assert.hpp>

#include "search/odds.hpp"

namespace partita::detail {
namespace {

/// Makes the order that of this trial, up to the first of these visits.
void lead_to(const place_visits& visits, const schedule& input, const trial_report& report,
             const stall_odds& draw, rare_orders::order& order) {
    order.schedule = input;
    order.schedule.application.parameters.erase(std::string(drawn_stalls_parameter));
    std::copy_n(report.drawn_stalls.begin(), visits.earlier_stalls,
                std::back_inserter(order.schedule.deviations));
    order.node = visits.node;
    order.visit = {visits.place, 0, visits.first};
    order.pace = {draw.is_eager, draw.unit};
}

}  // namespace

void rare_orders::learn(const schedule& input, const trial_report& report, const stall_odds& draw,
                        std::span<const place_visits> new_places) {
    constexpr std::size_t orders_max = 32;
    constexpr std::uint32_t share_min = stall_odds::whole / 8;
    ++trials_;
    for (const place_visits& visits : report.tally.places) {
        // A trial that has repeated an order has drawn no stall before its place.
        if (visits.thread != 0 || visits.earlier_stalls == 0) continue;
        const auto match = std::ranges::find_if(orders_, [&](const order& it) {
            return it.visit.place == visits.place && it.node == visits.node;
        });
        if (match == orders_.end()) continue;
        // A trial that watches a part of the places stands for others that have missed this one.
        match->arrivals += stall_odds::whole / std::max(draw.shares.at(visits.kind), share_min);
        // The other threads are in another state each time, and the race may need one of these.
        lead_to(visits, input, report, draw, *match);
    }
    const auto first = std::ranges::min_element(new_places, {}, [](const place_visits& it) {
        return std::pair(!it.is_own_code, it.earlier_stalls);
    });
    if (first == new_places.end() || !first->is_own_code || first->earlier_stalls == 0) return;
    if (orders_.size() == orders_max)
        orders_.erase(std::ranges::max_element(orders_, {}, &order::arrivals));
    order& added = orders_.emplace_back();
    added.new_places.assign(new_places.begin(), new_places.end());
    lead_to(*first, input, report, draw, added);
}

bool rare_orders::has_turn() const {
    return std::ranges::any_of(orders_, [&](const order& it) {
        return it.arrivals * odds::trials_per_rare_trial < trials_;
    });
}

const rare_orders::order& rare_orders::take_turn() {
    PARTITA_ASSERT(!orders_.empty());
    order& rarest = *std::ranges::min_element(orders_, {}, &order::arrivals);
    ++rarest.arrivals;
    return rarest;
}

}  // namespace partita::detail
