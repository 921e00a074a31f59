#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include <partita/runtime/context.hpp>

#include "actor_ties.hpp"

namespace partita::detail {

class live_node;

/// Notifies watchers when an actor ends. A monitor is stored on the nodes of both actors.
class node_monitors {
   public:
    explicit node_monitors(live_node& home) : home_(home) {}

    /// `own` is the watcher.
    void watch(const actor_tie&, const send_options&);
    /// Without a number, cancels all of the watcher's monitors of `watched`.
    void unwatch(actor_id watcher, actor_id watched, std::optional<std::uint64_t> number);

    /// Handles a monitor message. Returns false if it must be delivered to the actor.
    [[nodiscard]] bool handle(const envelope&);
    /// Notifies the watchers of `address`, in order after the messages of `last`, the actor that
    /// had this address.
    void notify_watchers(actor_id address, std::string_view reason, actor_id last);
    /// Cancels all monitors of this watcher.
    void unwatch_all(actor_id watcher);
    void node_lost(node_id);
    /// Whether any monitor involves that node.
    [[nodiscard]] bool involves(node_id) const;

   private:
    void cancel(const actor_tie&);
    void notify(const actor_tie&, std::string_view reason,
                std::optional<std::uint64_t> partition_key);
    [[nodiscard]] bool handle_down(const envelope&, const down&);

    live_node& home_;
    actor_ties watchers_;  // `own` is watched
    actor_ties watching_;  // `own` watches
};

/// Keeps the requests of handler actors until they are answered, fail or time out.
class node_requests {
   public:
    explicit node_requests(live_node& home) : home_(home) {}

    request_id start(actor_id self, actor_id target, envelope_ptr&&, duration timeout,
                     const request_options&);
    /// Completes a request with its reply, failure or timeout. Returns false if it is not pending.
    [[nodiscard]] bool settle(envelope&);
    /// Distinguishes the correlation numbers of requests from those of calls.
    static constexpr std::uint64_t correlation_bit = 1ULL << 63;

   private:
    struct pending_request {
        actor_id requester;
        actor_id target;
        timer_id timer;
        bool monitored = false;
    };
    live_node& home_;
    std::map<std::uint64_t, pending_request> pending_;  // by correlation
};

}  // namespace partita::detail
