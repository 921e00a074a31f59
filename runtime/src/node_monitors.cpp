#include "node_monitors.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "decoded.hpp"
#include "live_node.hpp"
#include "node_messages.hpp"

namespace partita::detail {

// ---- monitors ----------------------------------------------------------------------------------

void node_monitors::watch(const actor_tie& monitor, const send_options& options) {
    watching_.add(monitor);
    if (monitor.other.node != home_.id) home_.watch(monitor.other.node);
    home_.send(monitor.own, monitor.other, monitor_request{monitor.other}, options, monitor.number);
}

void node_monitors::cancel(const actor_tie& monitor) {
    home_.send(monitor.own, monitor.other, demonitor_request{monitor.other},
               reliable_if(monitor.reliable), monitor.number);
}

void node_monitors::unwatch(actor_id watcher, actor_id watched,
                            std::optional<std::uint64_t> number) {
    for (const actor_tie& each : watching_.extract({watcher, watched, number})) cancel(each);
}

void node_monitors::unwatch_all(actor_id watcher) {
    std::vector<actor_tie> monitors = watching_.extract({watcher});
    std::ranges::stable_sort(monitors, {}, &actor_tie::other);
    for (const actor_tie& each : monitors) cancel(each);
}

bool node_monitors::handle(const envelope& message) {
    if (const auto notice = decoded<down>(message)) return handle_down(message, *notice);
    if (const auto request = decoded<monitor_request>(message)) {
        const actor_tie monitor{.own = request->watched,
                                .other = message.source,
                                .number = message.correlation,
                                .reliable = message.delivery != nullptr};
        if (home_.find(request->watched) == nullptr) {
            notify(monitor, end_reason::no_actor, {});
        } else {
            watchers_.add(monitor);
        }
    }
    if (const auto request = decoded<demonitor_request>(message))
        watchers_.extract({request->watched, message.source, message.correlation});
    return *message.type == message_type_of<monitor_request> ||
           *message.type == message_type_of<demonitor_request>;
}

bool node_monitors::handle_down(const envelope& message, const down& notice) {
    const std::vector<actor_tie> matches =
        watching_.extract({message.destination, notice.actor, message.correlation});
    // No such monitor: a duplicate, or a race with demonitor.
    if (matches.empty()) return true;
    if (!matches.front().for_reply) return false;
    const call_error error =
        notice.reason == end_reason::node_down ? call_error::node_down : call_error::no_actor;
    home_.reply(notice.actor, {message.destination, message.correlation},
                request_failed{{message.correlation}, error});
    return true;
}

void node_monitors::notify(const actor_tie& monitor, std::string_view reason,
                           std::optional<std::uint64_t> partition_key) {
    send_options options = reliable_if(monitor.reliable);
    options.partition_key = partition_key;
    home_.send(monitor.own, monitor.other, down{monitor.own, std::string(reason)}, options,
               monitor.number);
}

void node_monitors::notify_watchers(actor_id address, std::string_view reason, actor_id last) {
    for (const actor_tie& each : watchers_.extract({address})) notify(each, reason, last.local);
}

bool node_monitors::involves(node_id other) const {
    return watching_.involves(other) || watchers_.involves(other);
}

void node_monitors::node_lost(node_id peer) {
    const std::vector<actor_tie> watchers = watchers_.find_on(peer);
    for (const actor_tie& each : watchers) watchers_.extract({each.own, each.other});
    std::vector<actor_tie> watching = watching_.find_on(peer);
    std::ranges::stable_sort(watching, {},
                             [](const actor_tie& each) { return std::pair(each.own, each.other); });
    const std::string reason(end_reason::node_down);
    // The peer may still be up and unaware of the disconnect, so notify its watchers over any
    // remaining route.
    for (const actor_tie& each : watchers)
        home_.send(each.own, each.other, down{each.own, reason}, {}, each.number);
    for (const actor_tie& each : watching)
        home_.send(each.other, each.own, down{each.other, reason}, {}, each.number);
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
        home_.monitors.watch({.own = self,
                              .other = target,
                              .number = correlation,
                              .reliable = options.send.reliable.value_or(false),
                              .for_reply = true},
                             options.send);
    }
    message->correlation = correlation;
    home_.send(self, target, std::move(message), options.send);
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
