#include "rare_orders.hpp"

#include <algorithm>

#include <partita/text/assert.hpp>

#include "search/odds.hpp"

namespace partita::detail {
namespace {

rare_orders::order order_up_to(const place_visits& visits, schedule input,
                               const trial_report& report, const stall_odds& draw) {
    input.application.parameters.erase(std::string(drawn_stalls_parameter));
    input.deviations.insert(input.deviations.end(), report.drawn_stalls.begin(),
                            report.drawn_stalls.begin() + visits.earlier_stalls);
    return {.schedule = std::move(input),
            .node = visits.node,
            .visit = {visits.place, 0, visits.first},
            .pace = {draw.is_eager, draw.unit}};
}

}  // namespace

void rare_orders::learn(const schedule& input, const trial_report& report, const stall_odds& draw,
                        const place_visits* first_new) {
    constexpr std::size_t orders_max = 32;
    constexpr std::uint32_t share_min = stall_odds::whole / 8;
    ++trials_;
    for (const place_visits& visits : report.tally.places) {
        // A trial that has repeated an order has drawn no stall before its place.
        if (visits.thread != 0 || visits.earlier_stalls == 0) continue;
        const auto known = std::ranges::find_if(orders_, [&](const order& it) {
            return it.visit.place == visits.place && it.node == visits.node;
        });
        if (known == orders_.end()) continue;
        // A trial that watches a part of the places stands for others that have missed this one.
        const std::uint64_t arrivals =
            known->arrivals + stall_odds::whole / std::max(draw.shares.at(visits.kind), share_min);
        // The other threads are in another state each time, and the race may need one of these.
        *known = order_up_to(visits, input, report, draw);
        known->arrivals = arrivals;
    }
    if (first_new == nullptr || first_new->earlier_stalls == 0) return;
    if (orders_.size() == orders_max)
        orders_.erase(std::ranges::max_element(orders_, {}, &order::arrivals));
    orders_.push_back(order_up_to(*first_new, input, report, draw));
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
