#include "node_monitors.hpp"

#include <algorithm>
#include <iterator>
#include <string>

#include "decoded.hpp"
#include "live_node.hpp"
#include "node_messages.hpp"

namespace partita::detail {
namespace {

/// Removes and returns the monitor with `number`, or all of the watcher's monitors.
template <typename Table, typename Key>
std::vector<node_monitors::monitor> extract_monitors(Table& table, const Key& key, actor_id watcher,
                                                     std::optional<std::uint64_t> number) {
    std::vector<node_monitors::monitor> result;
    const auto it = table.find(key);
    if (it == table.end()) return result;
    std::erase_if(it->second, [&](const node_monitors::monitor& each) {
        const bool matches = each.watcher == watcher && (!number || each.number == *number);
        if (matches) result.push_back(each);
        return matches;
    });
    if (it->second.empty()) table.erase(it);
    return result;
}

}  // namespace

// ---- monitors ----------------------------------------------------------------------------------

void node_monitors::watch(const monitor& entry, actor_id watched, const send_options& options) {
    watching_[{entry.watcher, watched}].push_back(entry);
    if (watched.node != home_.id) home_.watch(watched.node);
    home_.send(entry.watcher, watched, monitor_request{watched}, options, entry.number);
}

void node_monitors::unwatch(actor_id watcher, actor_id watched,
                            std::optional<std::uint64_t> number) {
    for (const monitor& each :
         extract_monitors(watching_, watch_key{watcher, watched}, watcher, number)) {
        home_.send(watcher, watched, demonitor_request{watched}, reliable_if(each.reliable),
                   each.number);
    }
}

void node_monitors::unwatch_all(actor_id watcher) {
    std::vector<actor_id> watched;
    for (auto it = watching_.lower_bound({watcher, actor_id{}});
         it != watching_.end() && it->first.first == watcher; ++it) {
        watched.push_back(it->first.second);
    }
    for (const actor_id each : watched) unwatch(watcher, each, {});
}

bool node_monitors::handle(const envelope& message) {
    if (const auto notice = decoded<down>(message)) return handle_down(message, *notice);
    if (const auto request = decoded<monitor_request>(message)) {
        const monitor entry{.watcher = message.source,
                            .number = message.correlation,
                            .reliable = message.delivery != nullptr};
        if (home_.find(request->watched) == nullptr) {
            notify(entry, request->watched, end_reason::no_actor, {});
        } else {
            watchers_[request->watched].push_back(entry);
        }
    }
    if (const auto request = decoded<demonitor_request>(message))
        extract_monitors(watchers_, request->watched, message.source, message.correlation);
    return *message.type == message_type_of<monitor_request> ||
           *message.type == message_type_of<demonitor_request>;
}

bool node_monitors::handle_down(const envelope& message, const down& notice) {
    const std::vector<monitor> matches =
        extract_monitors(watching_, watch_key{message.destination, notice.actor},
                         message.destination, message.correlation);
    // No such monitor: a duplicate, or a race with demonitor.
    if (matches.empty()) return true;
    if (!matches.front().for_reply) return false;
    const call_error error =
        notice.reason == end_reason::node_down ? call_error::node_down : call_error::no_actor;
    home_.reply(notice.actor, {message.destination, message.correlation},
                request_failed{{message.correlation}, error});
    return true;
}

void node_monitors::notify(const monitor& entry, actor_id watched, std::string_view reason,
                           std::optional<std::uint64_t> partition_key) {
    send_options options = reliable_if(entry.reliable);
    options.partition_key = partition_key;
    home_.send(watched, entry.watcher, down{watched, std::string(reason)}, options, entry.number);
}

void node_monitors::notify_watchers(actor_id address, std::string_view reason, actor_id last) {
    const auto row = watchers_.extract(address);
    if (!row) return;
    for (const monitor& each : row.mapped()) notify(each, address, reason, last.local);
}

bool node_monitors::involves(node_id other) const {
    const auto is_from_other = [other](const monitor& each) { return each.watcher.node == other; };
    return std::ranges::any_of(watching_,
                               [&](const auto& each) { return each.first.second.node == other; }) ||
           std::ranges::any_of(watchers_, [&](const auto& each) {
               return std::ranges::any_of(each.second, is_from_other);
           });
}

void node_monitors::node_lost(node_id peer) {
    std::vector<std::pair<actor_id, monitor>> entries;
    // The peer may still be up and unaware of the disconnect, so notify its watchers over any
    // remaining route.
    for (auto it = watchers_.begin(); it != watchers_.end();) {
        std::erase_if(it->second, [&](const monitor& each) {
            if (each.watcher.node == peer) entries.emplace_back(it->first, each);
            return each.watcher.node == peer;
        });
        it = it->second.empty() ? watchers_.erase(it) : std::next(it);
    }
    for (const auto& [key, monitors] : watching_) {
        if (key.second.node != peer) continue;
        for (const monitor& each : monitors) entries.emplace_back(key.second, each);
    }
    for (const auto& [watched, each] : entries) {
        home_.send(watched, each.watcher, down{watched, std::string(end_reason::node_down)}, {},
                   each.number);
    }
}

// ---- requests ----------------------------------------------------------------------------------

request_id node_requests::start(actor_id self, actor_id target, envelope_ptr&& message,
                                duration timeout, const request_options& options) {
    const std::uint64_t correlation = correlation_bit | home_.next_correlation();
    const timer_id timer = home_.start_timer(
        *home_.actor_clock, self, timeout,
        home_.encoded(request_failed{{correlation}, call_error::timeout}, correlation));
    pending_[correlation] = {self, target, timer, options.monitored};
    if (options.monitored) {
        home_.monitors.watch({self, correlation, true, options.send.reliable.value_or(false)},
                             target, options.send);
    }
    message->correlation = correlation;
    home_.send(self, target, std::move(message), options.send);
    return {correlation};
}

request_id node_requests::start_local(actor_id self) {
    const std::uint64_t correlation = correlation_bit | home_.next_correlation();
    pending_[correlation] = {self, self, {}, false};
    return {correlation};
}

bool node_requests::settle(envelope& message) {
    const auto it = pending_.find(message.correlation);
    if (it == pending_.end() || it->second.requester != message.destination) return false;
    const pending_request entry = it->second;
    pending_.erase(it);
    if (!message.is_timer) home_.actor_clock->cancel_timer(entry.timer);
    if (entry.monitored) home_.monitors.unwatch(entry.requester, entry.target, message.correlation);
    message.is_reply = true;  // a timeout too
    return true;
}

}  // namespace partita::detail
