#include "broadcast/way_finder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace partita::detail {
namespace {

constexpr duration answer_max = std::chrono::seconds(1);
constexpr int questions_max = 5;
constexpr std::size_t waiting_max = 1'000;  // for one node
constexpr std::size_t ways_max = 20'000;

}  // namespace

std::optional<node_id> way_finder::way_to(node_id target) const {
    const auto it = ways_.find(target);
    if (it == ways_.end()) return std::nullopt;
    return it->second;
}

void way_finder::learn(node_id target, node_id neighbour) {
    if (const auto lookup = searches_.find(target); lookup != searches_.end())
        lookup->second.not_by = {};
    const auto [slot, fresh] = ways_.insert_or_assign(target, neighbour);
    if (!fresh || ways_.size() <= ways_max) return;
    const auto next = std::next(slot);
    ways_.erase(next == ways_.end() ? ways_.begin() : next);  // can be rediscovered
}

bool way_finder::wait(envelope_ptr&& message) {
    const auto [slot, fresh] = searches_.try_emplace(message->destination.node);
    search& lookup = slot->second;
    if (message->link_from != home_.id) lookup.not_by = message->link_from;
    if (fresh) lookup.due = later(home_.now(), answer_max);
    if (lookup.waiting.size() >= waiting_max) {
        home_.drop(*message, "too many wait for a way");
        return false;
    }
    lookup.waiting.push_back(std::move(message));
    return fresh;
}

std::vector<envelope_ptr> way_finder::take_routable() {
    std::vector<envelope_ptr> all;
    for (auto it = searches_.begin(); it != searches_.end();) {
        search& lookup = it->second;
        const auto hop = home_.next_hop(it->first);
        if (!hop || hop == lookup.not_by) {
            ++it;
            continue;
        }
        std::move(lookup.waiting.begin(), lookup.waiting.end(), std::back_inserter(all));
        it = searches_.erase(it);
    }
    return all;
}

void way_finder::drop_in_crash() {
    for (const auto& [target, lookup] : std::exchange(searches_, {})) {
        for (const envelope_ptr& each : lookup.waiting) home_.drop_in_crash(*each);
    }
}

std::vector<node_id> way_finder::tick(time_point now) {
    std::vector<node_id> retries;
    for (auto it = searches_.begin(); it != searches_.end();) {
        search& each = it->second;
        if (each.due > now) {
            ++it;
        } else if (each.asked < questions_max) {
            ++each.asked;
            each.due = later(now, answer_max);
            retries.push_back(it->first);
            ++it;
        } else {
            for (const envelope_ptr& message : each.waiting) home_.drop(*message, "no route");
            it = searches_.erase(it);
        }
    }
    return retries;
}

std::optional<time_point> way_finder::next_due() const {
    std::optional<time_point> first;
    for (const auto& [target, each] : searches_)
        first = std::min(first.value_or(each.due), each.due);
    return first;
}

}  // namespace partita::detail
