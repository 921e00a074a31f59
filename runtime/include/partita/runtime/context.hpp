#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/behaviour.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/peer.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/runtime/storage_port.hpp>

namespace partita {

class actor_cell;
class fiber_context;
namespace detail {
class live_node;
struct context_access;
}  // namespace detail

/// The body of a fiber actor (see fiber_context.hpp); it ends when the function returns.
using fiber_function = std::function<void(fiber_context&)>;

/// How to send one message.
struct send_options {
    partita::channel channel{};  ///< the default channel when empty
    /// Messages of one sender with equal keys keep their order; by default all of an actor's do.
    std::optional<std::uint64_t> partition_key{};
    /// Retransmit until acknowledged and deliver once. Defaults to the channel's setting.
    std::optional<bool> reliable{};
    /// Deliver only after all causal predecessors on causal channels. Defaults to the channel's
    /// setting. Implies reliable, because one lost message would block all later ones. Throws
    /// std::logic_error on a multi-threaded node.
    std::optional<bool> causal{};
};

/// The recipient of a reply. May be stored or forwarded, and answered once later.
struct caller {
    actor_id actor;
    std::uint64_t correlation = 0;
    auto operator<=>(const caller&) const = default;
};
PARTITA_MESSAGE(caller, actor, correlation)

/// Exit reasons. Others are "exit: WHY" (context::exit), "exception: WHAT" and "linked: REASON",
/// with the reason of the first actor that ended in a chain of links.
namespace end_reason {
inline constexpr std::string_view normal = "exit";  ///< exit(), or the function returned
inline constexpr std::string_view shutdown = "shutdown";
inline constexpr std::string_view kill = "kill";  ///< asks for "killed"; cannot be trapped
inline constexpr std::string_view killed = "killed";
inline constexpr std::string_view no_actor = "no such actor";  ///< the actor does not exist
inline constexpr std::string_view node_down = "node down";
}  // namespace end_reason

/// Sent once per monitor when the monitored actor ends; see end_reason. May be lost between nodes
/// unless the monitor is reliable. The loss of the node is always reported.
struct down {
    actor_id actor;
    std::string reason;
};
PARTITA_MESSAGE(down, actor, reason)

/// Identifies a monitor for demonitor(). The default value is null.
struct monitor_handle {
    actor_id watched;
    std::uint64_t number = 0;
    auto operator<=>(const monitor_handle&) const = default;
};

/// Received by an actor that traps exits, instead of being ended.
struct exited {
    actor_id actor;
    std::string reason;
    /// True: `actor` called stop_actor. False: `actor` was linked and has ended.
    bool asked = false;
};
PARTITA_MESSAGE(exited, actor, reason, asked)

/// Why a call or a request has no reply.
enum class call_error : std::uint8_t {
    timeout,
    no_actor,    ///< the actor does not exist, or ended before replying
    node_down,   ///< its node is not connected (any longer)
    unanswered,  ///< the quorum was reached first (multicall)
};

/// Identifies a pending request. The default value is null.
struct request_id {
    std::uint64_t value = 0;
    auto operator<=>(const request_id&) const = default;
};
PARTITA_MESSAGE(request_id, value)

/// Sent to the requester instead of a reply.
struct request_failed {
    request_id id;
    call_error why = call_error::timeout;
};
PARTITA_MESSAGE(request_failed, id, why)

/// Sent once to the writer of a batch. The batch is durable if there is no error.
struct written {
    request_id id;
    std::optional<disk_error> error;
};
PARTITA_MESSAGE(written, id, error)

struct request_options {
    send_options send{};
    bool monitored = true;  ///< fail early if the actor or its node is known to be down
};

/// An actor's interface to the runtime. Valid only during the handler call that receives it.
class context {
   public:
    context(detail::live_node& home, actor_cell& cell) : home_(&home), cell_(&cell) {}

    [[nodiscard]] node_id node() const;
    [[nodiscard]] actor_id self() const;
    /// The sender of the current message.
    [[nodiscard]] actor_id sender() const;
    /// The reply address of the current call or message.
    [[nodiscard]] partita::caller caller() const;
    [[nodiscard]] time_point now() const;
    /// This node's sorted view of the members, including itself. Members are not always connected.
    /// The list may change during a wait; copy it to iterate across waits.
    [[nodiscard]] const std::vector<node_id>& members() const;
    /// The address of this actor's registered name on another node.
    [[nodiscard]] actor_id peer(node_id) const;
    /// The address of `name` on this node.
    [[nodiscard]] actor_id local(std::string_view name) const {
        return actor_id::named(node(), name);
    }

    /// Sends asynchronously. The message may be lost, delayed or, under faults, duplicated or
    /// corrupted. Order is preserved per node pair and channel. A fiber first waits while a queue
    /// on the way is more than half full; see queue_limits.hpp.
    template <described T>
    void send(actor_id target, const T& message, const send_options& options = {}) {
        send_envelope(target, encoded(message), options);
    }
    /// Sends to the actor of the same name on each of `nodes`, in order.
    template <described T, typename Nodes>
    void send_peers(const Nodes& nodes, const T& message, const send_options& options = {}) {
        for (const node_id each : nodes) send(peer(each), message, options);
    }
    /// Sends to the actor of the same name on all other nodes. With full membership, sends one
    /// message to each node using `options`. With partial views, uses a tree (see plumtree.hpp):
    /// delivery is once per node and unordered, missed messages are recovered from neighbours, a
    /// joining node may receive messages up to a minute old, and reliable or causal delivery throws
    /// std::logic_error. sender() is the broadcasting actor. Requires: this actor has a name.
    template <described T>
    void broadcast(const T& message, const send_options& options = {}) {
        broadcast_envelope(encoded(message), options);
    }
    /// Subscribes to messages published under `topic` on any node. On overlays with partial views
    /// or servers, the subscription takes effect once it reaches the nearest node that receives the
    /// topic.
    void subscribe(std::string_view topic);
    void unsubscribe(std::string_view topic);
    /// Sends to all subscribers, including local ones, like a tree broadcast(). Each topic has its
    /// own trees, pruned of branches without subscribers. A reliable or causal message goes to each
    /// member instead, and throws std::logic_error with partial views.
    template <described T>
    void publish(std::string_view topic, const T& message, const send_options& options = {}) {
        publish_envelope(topic, encoded(message), options);
    }
    /// Replies to a call. A reply to a plain message arrives as a plain message.
    template <described T>
    void reply(const partita::caller& recipient, const T& message,
               const send_options& options = {}) {
        envelope_ptr answer = encoded(message);
        answer->correlation = recipient.correlation;
        answer->is_reply = recipient.correlation != 0;
        send_envelope(recipient.actor, std::move(answer), options);
    }
    /// Sends to this actor after `delay` on the node's clock.
    template <described T>
    timer_id send_after(duration delay, const T& message) {
        return start_timer(delay, encoded(message));
    }
    void cancel(timer_id);

    /// Records an observation in the trace for properties: `self.note(delivered{value})`.
    template <described T>
    void note(const T& observation) {
        envelope_ptr message = encoded(observation);
        record_note(*message);
    }

    /// This actor's own random stream, seeded by node and actor name, so that an extra draw does
    /// not affect other actors.
    [[nodiscard]] random_source& random();
    /// Returns a number below `count` that the search selects. In production and in an undisturbed
    /// trial, it is 0. Declare the name with application_builder::choice.
    [[nodiscard]] std::uint32_t choose(std::string_view name, std::size_t count);
    /// Whether to take a rare path: a choice between false and true.
    [[nodiscard]] bool rarely(std::string_view name) { return choose(name, 2) != 0; }
    /// Storage that survives a crash. Shared by the node's actors, so prefix your keys.
    [[nodiscard]] storage_port& storage();
    /// Writes a batch to storage() asynchronously; the actor later receives `written`. A node's
    /// batches become durable atomically and in order, and are then readable. A crash loses pending
    /// batches, even after sync(). Do not put() a key that is in a pending batch.
    request_id write(const storage_batch&);
    /// The node's files, for libraries that keep their own.
    [[nodiscard]] file_port& files();

    /// Starts a handler actor on this node; see node::spawn.
    template <typename Handler, typename... Arguments>
    actor_id spawn(std::string_view name, Arguments&&... arguments) {
        return spawn_behaviour(name, std::make_unique<detail::handler_behaviour<Handler>>(
                                         std::forward<Arguments>(arguments)...));
    }
    actor_id spawn_behaviour(std::string_view name, std::unique_ptr<behaviour>);
    /// Starts a fiber actor on this node; see node::spawn_fiber.
    actor_id spawn_fiber(std::string_view name, fiber_function);

    /// Requests one `down` when the actor ends or its node is lost. A monitor by name fires when
    /// the current holder ends or unregisters; monitor again for the next holder. Each monitor
    /// fires separately. With {.reliable = true}, neither the request nor the notification is lost
    /// while both nodes are up.
    monitor_handle monitor(actor_id, const send_options& = {});
    /// Cancels one monitor, or all of this actor's monitors of an address. No `down` follows.
    void demonitor(const monitor_handle&);
    void demonitor(actor_id);

    /// Links two actors: if one ends abnormally (any reason but "exit") or its node is lost, the
    /// other ends with "linked: REASON". Two actors have at most one link. Like a monitor, it may
    /// be lost unless reliable. A link by name applies to the current holder while it holds the
    /// name.
    void link(actor_id, const send_options& = {});
    void unlink(actor_id);
    /// If set, the actor receives `exited` instead of being ended: from links for any reason, and
    /// from stop_actor for any reason but `kill`.
    void trap_exits(bool trap);
    /// Ends an actor. One that traps exits receives `exited` instead, unless `reason` is
    /// end_reason::kill. May be lost like any message.
    void stop_actor(actor_id, std::string_view reason = end_reason::shutdown,
                    const send_options& = {});

    /// Replaces this actor's name on its node. A previous holder of `name` loses it.
    void register_name(std::string_view name);
    /// Removes this actor's name. Monitors of the name receive "no such actor".
    void unregister_name();
    /// Returns the holder of `name` on this thread of the node, or an invalid id.
    [[nodiscard]] actor_id whereis(std::string_view name) const;

    /// Sends a request asynchronously. Exactly one message follows: the reply, for which answered()
    /// returns this id, or request_failed.
    template <described T>
    request_id request(actor_id target, const T& message, duration timeout,
                       const request_options& options = {}) {
        return send_request(target, encoded(message), timeout, options);
    }
    /// The request that the current message answers; null for other messages.
    [[nodiscard]] request_id answered() const;

    /// Joins the contact's overlay asynchronously, retrying until connected. A node that left or
    /// was removed must call this itself to return.
    void join(const peer_spec& contact);
    /// Removes this node, or another, from the membership until it rejoins or restarts.
    void leave();
    void leave(node_id);
    /// The connected nodes, sorted. With preset membership, connections are tracked only on nodes
    /// that requested node events.
    [[nodiscard]] std::vector<node_id> connected() const;
    /// Subscribes to node_up, node_down, member_joined and member_left (see node_events.hpp),
    /// starting with a node_up for each connected node.
    void monitor_nodes();
    void demonitor_nodes();

    /// Ends this actor once the handler returns; a fiber, when it next waits.
    void exit();
    /// The same, for the reason "exit: WHY", which is abnormal.
    void exit(std::string_view reason);

   protected:
    friend struct detail::context_access;
    template <described T>
    [[nodiscard]] envelope_ptr encoded(const T& message) {
        (void)detail::registered_type<T>::done;
        envelope_ptr fresh = make_envelope(&message_type_of<T>);
        encode(fresh->payload, message);
        return fresh;
    }
    [[nodiscard]] envelope_ptr make_envelope(const message_type*);
    void send_envelope(actor_id target, envelope_ptr&&, const send_options&);
    void broadcast_envelope(envelope_ptr, const send_options&);
    void publish_envelope(std::string_view topic, envelope_ptr, const send_options&);
    request_id send_request(actor_id target, envelope_ptr&&, duration timeout,
                            const request_options&);
    timer_id start_timer(duration, envelope_ptr);
    void write_batch(const storage_batch&, std::uint64_t correlation, bool answers_call);
    void record_note(const envelope&);

    detail::live_node* home_;
    actor_cell* cell_;
};

}  // namespace partita
