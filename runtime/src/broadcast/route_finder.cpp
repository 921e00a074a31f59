#include "broadcast/route_finder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace partita::detail {
namespace {

constexpr duration answer_timeout = std::chrono::seconds(1);
constexpr int requests_max = 5;
constexpr std::size_t waiting_max = 1'000;  // for one node
constexpr std::size_t routes_max = 20'000;

}  // namespace

std::optional<node_id> route_finder::next_hop(node_id target) const {
    const auto it = routes_.find(target);
    if (it == routes_.end()) return std::nullopt;
    return it->second;
}

void route_finder::learn(node_id target, node_id neighbour) {
    if (const auto discovery = searches_.find(target); discovery != searches_.end())
        discovery->second.excluded_hop = {};
    const auto [slot, is_new] = routes_.insert_or_assign(target, neighbour);
    if (!is_new || routes_.size() <= routes_max) return;
    const auto next = std::next(slot);
    routes_.erase(next == routes_.end() ? routes_.begin() : next);  // can be rediscovered
}

bool route_finder::wait(envelope_ptr&& message) {
    const auto [slot, is_new] = searches_.try_emplace(message->destination.node);
    search& discovery = slot->second;
    if (message->link_from != home_.id) discovery.excluded_hop = message->link_from;
    if (is_new) discovery.due = later(home_.now(), answer_timeout);
    if (discovery.waiting.size() >= waiting_max) {
        home_.drop(*message, "too many wait for a way");
        return false;
    }
    discovery.waiting.push_back(std::move(message));
    return is_new;
}

std::vector<envelope_ptr> route_finder::take_routable() {
    std::vector<envelope_ptr> all;
    for (auto it = searches_.begin(); it != searches_.end();) {
        search& discovery = it->second;
        const auto hop = home_.next_hop(it->first);
        if (!hop || hop == discovery.excluded_hop) {
            ++it;
            continue;
        }
        std::move(discovery.waiting.begin(), discovery.waiting.end(), std::back_inserter(all));
        it = searches_.erase(it);
    }
    return all;
}

void route_finder::drop_in_crash() {
    for (const auto& [target, discovery] : std::exchange(searches_, {})) {
        for (const envelope_ptr& each : discovery.waiting) home_.drop_in_crash(*each);
    }
}

std::vector<node_id> route_finder::tick(time_point now) {
    std::vector<node_id> retries;
    for (auto it = searches_.begin(); it != searches_.end();) {
        search& each = it->second;
        if (each.due > now) {
            ++it;
        } else if (each.requests < requests_max) {
            ++each.requests;
            each.due = later(now, answer_timeout);
            retries.push_back(it->first);
            ++it;
        } else {
            for (const envelope_ptr& message : each.waiting) home_.drop(*message, "no route");
            it = searches_.erase(it);
        }
    }
    return retries;
}

std::optional<time_point> route_finder::next_due() const {
    std::optional<time_point> first;
    for (const auto& [target, each] : searches_)
        first = std::min(first.value_or(each.due), each.due);
    return first;
}

}  // namespace partita::detail
