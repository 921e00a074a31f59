#include "exchange_sweep.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <engine/editing/place_table.hpp>
#include <partita/faults/generators.hpp>
#include <partita/runtime/thread_site_port.hpp>
#include <partita/text/assert.hpp>

namespace partita::detail {
namespace {

/// Before the first of these, the data is late. After the others, the thread that has sent it is.
constexpr auto exchange_places = std::to_array<std::string_view>({"start",
                                                                  "write",
                                                                  "writev",
                                                                  "sendto",
                                                                  "sendmsg",
                                                                  "read",
                                                                  "recvfrom",
                                                                  "recvmsg",
                                                                  "futex",
                                                                  "connect",
                                                                  "accept",
                                                                  "accept4",
                                                                  "close",
                                                                  "shutdown",
                                                                  "kill",
                                                                  "tgkill",
                                                                  "wait4",
                                                                  "waitid",
                                                                  "exit",
                                                                  "return from write",
                                                                  "return from sendto",
                                                                  "return from read",
                                                                  "return from futex",
                                                                  "return from clone",
                                                                  "return from clone3",
                                                                  "return from vfork",
                                                                  "return from kill",
                                                                  "return from epoll_wait",
                                                                  "return from epoll_pwait",
                                                                  "return from poll"});

/// A request has a name of its own, so its first visits say more than those of a call.
std::optional<std::uint64_t> turn_cost_of(const place_visits& visits, bool is_small_program) {
    constexpr std::uint64_t call_cost = 4;
    if (visits.place.starts_with(loopback_prefix))
        return visits.thread == 0 ? std::optional<std::uint64_t>(1) : std::nullopt;
    const auto kind = static_cast<place_kind>(visits.kind);
    // Goroutines move between threads, so the program's own code is counted over all of them.
    const bool is_exchange =
        kind == place_kind::call
            ? visits.thread != 0 && std::ranges::count(exchange_places, visits.place) != 0
            : kind != place_kind::access && visits.is_own_code && visits.thread == 0;
    if (!is_exchange) return std::nullopt;
    return is_small_program && kind != place_kind::call ? 1 : call_cost;
}

}  // namespace

void exchange_sweep::add(const place_visits& visits, bool is_small_program) {
    if (const auto cost = turn_cost_of(visits, is_small_program))
        places_.try_emplace({visits.node, visits.place, visits.thread},
                            swept_place{visits, 0, *cost});
}

void exchange_sweep::begin_again() {
    for (auto& [key, each] : places_) each.turns = 0;
}

site_label exchange_sweep::take_turn() {
    PARTITA_ASSERT(!empty());
    // A place whose visits have all had a turn gets others, with other lengths, but more seldom.
    const auto cost_of = [](const swept_place& it) {
        const std::uint64_t rounds = it.turns / (it.visits.last - it.visits.first + 1);
        return it.turn_cost * (it.turns + 1) * (rounds + 1);
    };
    std::vector<swept_place*> cheapest;
    for (auto& [key, each] : places_) {
        if (!cheapest.empty() && cost_of(each) < cost_of(*cheapest.front())) cheapest.clear();
        if (cheapest.empty() || cost_of(each) == cost_of(*cheapest.front()))
            cheapest.push_back(&each);
    }
    swept_place& place = *gen::pick(cheapest);
    const place_visits& visits = place.visits;
    return label_of(visits, visits.first + place.turns++ % (visits.last - visits.first + 1));
}

}  // namespace partita::detail
