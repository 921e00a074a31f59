#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/running_node.hpp>

#include "actors/actor_table.hpp"
#include "deadline_timer.hpp"
#include "flow_control.hpp"
#include "node_held.hpp"
#include "node_links.hpp"
#include "node_losses.hpp"
#include "node_messages.hpp"
#include "node_monitors.hpp"
#include "node_peers.hpp"
#include "waiting_lines.hpp"

namespace partita::detail {

class broadcast_layer;
class delivery_layer;
class router;

/// The only implementation of `node`. Handles the message path and the actor lifecycle, and
/// delegates the rest to its components. Each trial allocates one per node; above 1,032 bytes,
/// glibc takes ten times as long.
class live_node final : public running_node {
   public:
    live_node(node_id, const node_options&, const partita::ports&,
              std::unique_ptr<partita::overlay>, stack_pool&);
    ~live_node() override;

    // ---- trace and time ----
    event_id record(event_kind, const envelope*, actor_id, event_id cause,
                    std::string_view text = {}) const;
    /// Records the delivery and makes it the current event.
    void record_delivery(const envelope& message, actor_id recipient, event_kind kind) {
        current_event = record(kind, &message, recipient, message.cause);
    }
    void drop(const envelope&, std::string_view reason) const;
    /// Drops a message that the runtime cannot carry. Unless it will be repeated, that is also
    /// counted and logged, and its sender is notified.
    void lose(const envelope&, std::string_view reason, std::uint32_t tries = 0);
    /// Drops and reports a message that its actor cannot decode.
    void reject(const envelope&, decoding) const;
    /// Records a message as lost in a crash, even while stopping.
    void drop_in_crash(const envelope&) const;
    /// The time of the real clock, which the runtime uses. Actors use `actor_clock`.
    [[nodiscard]] time_point now() const { return ports.clock->now(); }
    /// Starts a timer for the actor on the given clock.
    timer_id start_timer(clock_port&, actor_id, duration, envelope_ptr);
    /// Makes the timer fire at `due` or earlier. Without `due`, cancels the timer, which would keep
    /// a simulation from becoming quiescent. The timer's message goes to address().
    void set_deadline(deadline_timer&, std::optional<time_point> due,
                      const std::function<envelope_ptr()>& make_message);

    // ---- actors ----
    actor_id add(std::unique_ptr<actor_cell>, std::string_view name);
    /// Returns null if the actor has ended or is not local.
    [[nodiscard]] actor_cell* find(actor_id actor) const { return actors.find(actor); }
    void end(actor_cell&, std::string_view reason);
    /// Ends an actor whose code threw an exception or reached a bound.
    void fail(actor_cell&, event_kind, std::string_view reason);
    void register_name(actor_cell&, std::string_view name);
    void unregister_name(actor_cell&);
    /// The exit reason of an actor that ended during the current event, else "no such actor".
    [[nodiscard]] std::string_view exit_reason_of(actor_id) const;
    [[nodiscard]] node_links& ensure_links();

    // ---- messages ----
    /// The address of this thread of the node itself: an actor without an ordinal.
    [[nodiscard]] actor_id address() const {
        return {id, std::uint64_t{options.thread} << actor_id::thread_shift};
    }
    /// Reserves `count` ids for calls, requests or monitors and returns the first.
    [[nodiscard]] std::uint64_t next_correlation(std::uint64_t count = 1) {
        return actors.prefix() + std::exchange(last_correlation_, last_correlation_ + count) + 1;
    }
    template <described T>
    [[nodiscard]] envelope_ptr encoded(const T& message, std::uint64_t correlation = 0) const {
        (void)registered_type<T>::done;
        envelope_ptr result = ports.envelopes->make();
        result->type = &message_type_of<T>;
        encode(result->payload, message);
        result->correlation = correlation;
        return result;
    }
    /// Returns a copy that does not count as a duplicate injected by a fault.
    [[nodiscard]] envelope_ptr clone(const envelope&) const;
    /// Sends from a local actor to any actor.
    void send(actor_id from, actor_id to, envelope_ptr&&, const send_options& = {});
    template <described T>
    void send(actor_id from, actor_id to, const T& message, const send_options& settings = {},
              std::uint64_t correlation = 0) {
        send(from, to, encoded(message, correlation), settings);
    }
    template <described T>
    void reply(actor_id sender, const caller& recipient, const T& message) {
        envelope_ptr answer = encoded(message, recipient.correlation);
        answer->is_reply = true;
        send(sender, recipient.actor, std::move(answer));
    }
    /// Sends a causal message to one actor on each of several other nodes, as one event.
    void send_copies(actor_id from, const std::vector<actor_id>& to, const envelope&,
                     const send_options&, bool is_published);
    /// Sends a message of the runtime, which is neither repeated nor refused by a queue.
    void send_own(const flow&, envelope_ptr&&);
    template <described T>
    void send_own(const flow& path, const T& message) {
        send_own(path, encoded(message));
    }
    [[nodiscard]] bool is_reliable(const send_options& settings) const {
        return is_causal(settings) ||
               settings.reliable.value_or(channels.of(settings.channel).reliable);
    }
    [[nodiscard]] bool is_causal(const send_options& settings) const {
        return settings.causal.value_or(channels.of(settings.channel).causal);
    }
    /// Throws std::logic_error if this node cannot keep causal order with others.
    void require_causal_order() const;
    /// The two queues at which a fiber waits: the mailbox of the target, and the way to its node.
    [[nodiscard]] queue_state mailbox_state(actor_id from, actor_id to, const send_options&);
    [[nodiscard]] queue_state link_state(actor_id from, actor_id to, const send_options&);
    [[nodiscard]] bool must_wait(actor_id from, actor_id to, const send_options& settings) {
        return link_state(from, to, settings).state == room::none ||
               mailbox_state(from, to, settings).state == room::none;
    }
    /// See flow_control::count. A node that sends little needs no flow control.
    bool count_sent(const flow& path, std::uint64_t bytes) {
        if (flows) return flows->count(path, bytes);
        uncounted_bytes_ += bytes;
        if (uncounted_bytes_ <= options.limits.window / 8) return true;
        flows = std::make_unique<flow_control>(*this);
        return flows->count(path, bytes);
    }
    /// Whether the queue at this local address is at most half full: that of an actor, of the
    /// subscribers of a topic, or of the node's own broadcasts.
    [[nodiscard]] bool has_room(actor_id);
    /// Passes a message to local subscribers and, with `uses_tree`, to the other nodes.
    void start_broadcast(envelope_ptr, std::uint64_t topic, bool uses_tree);
    void subscribe(actor_id, std::uint64_t topic, bool enable);

    // ---- steps of a message between nodes ----
    [[nodiscard]] std::optional<node_id> next_hop(node_id) const;
    /// Puts the message on a link, or lets it wait for a route.
    void route(envelope_ptr&&);
    /// Chooses the link and numbers the message. Returns false if there is no route.
    [[nodiscard]] bool choose_link(envelope&);
    /// Runs the send hooks and passes the message to the transport.
    void put_on_link(envelope_ptr&&);
    /// Queues the message for route discovery, or drops it if discovery does not apply.
    void await_route(envelope_ptr&&);
    void pass_receive_hooks(envelope_ptr&&);
    void receive(envelope_ptr&&, event_kind);
    /// Passes a message that a layer has released to its actor, on any thread, or its subscribers.
    void deliver_released(envelope_ptr&&);
    /// Passes a message to the layer that its stamp is for.
    void receive_stamped(envelope_ptr&&);
    void dispatch(envelope_ptr&&, event_kind);
    /// Sends a message on that has waited for a route.
    void resume(envelope_ptr&&);

    // ---- other nodes ----
    /// Whether the node is connected, and messages go to it directly.
    [[nodiscard]] bool is_neighbour(node_id) const;
    [[nodiscard]] router& ensure_router();
    /// Called when the overlay's neighbours or connections change.
    void neighbours_changed();
    /// Requests a call of node_lost when the node goes down.
    void watch(node_id);
    /// Whether a monitor or link exists between this node and that one.
    [[nodiscard]] bool is_watched_by_actors(node_id) const;
    /// Notifies local monitors and links that a node is down.
    void node_lost(node_id);
    /// Calls node_lost, or first probes the node if the overlay closes connections routinely.
    void connection_lost(node_id);

    /// The size of the members that every message touches: those before `monitors`.
    [[nodiscard]] std::size_t hot_bytes() const {
        return static_cast<std::size_t>(reinterpret_cast<const char*>(&monitors) -
                                        reinterpret_cast<const char*>(this));
    }

    // Some fields hide the accessor of the same name in `node`.
    event_id current_event;  ///< the cause of events recorded now
    bool stopping = false;   ///< nothing has an effect any more
    const node_id id;
    const partita::ports ports;
    clock_port* actor_clock;                    ///< see node::set_clock
    std::unique_ptr<partita::overlay> overlay;  ///< changes by switch_overlay only
    const channel_table& channels;              ///< kept alive by the options, unless it has none
    const std::unique_ptr<const node_options> own_options;  // a larger node is slow to allocate
    const node_options& options = *own_options;
    std::uint64_t incarnation;  ///< initially options.incarnation

   private:
    struct ended_actor {
        actor_cell* cell;
        std::string reason;
    };
    void destroy_ended_actors();
    [[nodiscard]] delivery_layer& ensure_delivery();
    [[nodiscard]] broadcast_layer& ensure_broadcast();
    void on_first_thread(const std::function<void(live_node&)>&);
    void add_version(envelope&);
    void relay(envelope_ptr&&);
    void record_disposition(const envelope&, const disposition&) const;
    [[nodiscard]] bool handle_runtime_message(envelope&);
    /// Ends the actor and returns true if the reply reports an exception of offloaded work.
    [[nodiscard]] bool end_if_work_failed(const envelope& reply);
    void deliver_to_layer(const envelope&);

    std::uint64_t uncounted_bytes_ = 0;
    std::uint64_t last_correlation_ = 0;
    std::vector<ended_actor> ended_;  // until none of their code can be running
    std::uint32_t depth_ = 0;         // nesting depth of running actors

   public:
    std::uint32_t alive = 0;  ///< number of live actors
    interposition hooks;
    node_held held;
    actor_table actors;
    std::unique_ptr<delivery_layer> delivery;    ///< null until something needs it
    std::unique_ptr<broadcast_layer> broadcast;  ///< likewise
    std::unique_ptr<router> routes;              ///< likewise
    std::unique_ptr<flow_control> flows;         ///< likewise
    std::unique_ptr<waiting_lines> lines;        ///< likewise
    std::unique_ptr<node_losses> losses;         ///< likewise
    std::uint64_t mailbox_bytes = 0;             ///< of all fibers
    std::unique_ptr<node_links> links;           ///< likewise
    stack_pool& stacks;
    node_monitors monitors;
    node_requests requests;
    node_peers peers;
    std::shared_ptr<clock_port> decorated_clock;  ///< owns `actor_clock` after set_clock()
};

}  // namespace partita::detail
