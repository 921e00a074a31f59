#include "broadcast/far_watch.hpp"

#include <algorithm>
#include <chrono>

namespace partita::detail {
namespace {

constexpr duration ask_every = std::chrono::seconds(5);
constexpr duration answer_within = std::chrono::seconds(1);

}  // namespace

void far_watch::watch(node_id peer, time_point now, bool at_once) {
    const time_point due = at_once ? now : later(now, ask_every);
    const auto [slot, fresh] = watched_.try_emplace(peer, entry{due});
    if (!fresh) slot->second.due = std::min(slot->second.due, due);
}

bool far_watch::answered(node_id peer, std::uint64_t incarnation, time_point now) {
    const auto it = watched_.find(peer);
    if (it == watched_.end()) return true;
    entry& state = it->second;
    const bool same = state.life == 0 || state.life == incarnation;
    state = {later(now, ask_every), 0, incarnation};
    return same;
}

std::vector<far_watch::question> far_watch::tick(time_point now) {
    std::vector<question> due;
    for (auto& [peer, each] : watched_) {
        if (each.due > now) continue;
        due.push_back({peer, each.unanswered++});
        each.due = later(now, answer_within);
    }
    return due;
}

std::optional<time_point> far_watch::next_due() const {
    std::optional<time_point> first;
    for (const auto& [peer, each] : watched_) first = std::min(first.value_or(each.due), each.due);
    return first;
}

}  // namespace partita::detail
