#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <partita/runtime/delivery.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/peer.hpp>
#include <partita/runtime/queue_limits.hpp>

namespace partita {

class stack_pool;
struct broadcast_options;
struct ports;

struct node_options {
    /// Starts at 1 and increases with each restart.
    std::uint64_t incarnation = 1;
    queue_limits limits;
    /// A bound of a trial: more envelopes in one mailbox make it inconclusive.
    std::size_t mailbox_max = SIZE_MAX;
    std::uint8_t relays_max = 5;  ///< how often a message to others may be relayed
    std::shared_ptr<const channel_table> channels;  ///< null: none declared
    /// A node may run on several threads, each with a node object of its own; 0 to 127.
    std::uint32_t thread = 0;
    delivery_options delivery;
    const broadcast_options* broadcast = nullptr;  ///< outlives the node; null: defaults
    /// Called if a peer knows a newer incarnation of this node, which should then adopt a greater
    /// one (running_node::live_on). Null if that cannot happen.
    std::function<void(std::uint64_t newer)> outlived_by;
    /// Gets a line for each message that an actor cannot decode. If it is null, as in a trial, a
    /// message with another layout is a failure.
    std::function<void(const std::string&)> log{};
    /// Called when `count` messages are lost or evicted at a limit. `subject` names them, as in
    /// "put from n1 to n2". The reasons are a small set of constants.
    std::function<void(std::string_view reason, const std::string& subject, std::uint64_t count)>
        on_loss{};
};

/// A change of a peer or connection, reported by a transport.
struct peer_change {
    enum class kind : std::uint8_t { up, down, channel_up, channel_down };
    kind what = kind::up;
    peer_spec peer;
    std::uint64_t number = 0;  ///< up: the incarnation; channel events: the channel's hash
    std::string reason;        ///< down
};
PARTITA_MESSAGE(peer_change, what, peer, number, reason)

/// The reason for closing an unneeded connection. Does not indicate a peer failure.
inline constexpr std::string_view nobody_asks = "nobody asked for it";

/// False for messages, timers of the runtime and receipts of the disk.
[[nodiscard]] bool is_timer_of_actor(const envelope&);

/// False for a message that the runtime repeats or replaces, so that its loss is no news.
[[nodiscard]] bool is_last_copy(const envelope&);

/// Sees the messages and timers of a node before its hooks and actors do.
class event_gate {
   public:
    /// For a message of another node. False: the gate took it, and passes it to
    /// running_node::deliver_admitted() later. `lane` differs between the lanes to this node.
    [[nodiscard]] virtual bool admits(envelope_ptr&, std::uint64_t lane) = 0;
    /// Before a timer, or a message of the node to itself, is handled.
    virtual void before_local(const envelope&) = 0;
    /// After any of these was handled.
    virtual void handled(node_id) = 0;

   protected:
    ~event_gate() = default;
};

/// A call of one of the methods through which a running_node receives input.
struct node_input {
    enum class kind : std::uint8_t { message, local, timer, loss, peer, contact, incarnation };
    kind what = kind::message;
    const envelope* message = nullptr;    ///< for the first four kinds
    std::string_view text{};              ///< loss: the reason; contact: the address
    std::uint64_t number = 0;             ///< contact: the bits of the node; or the incarnation
    const peer_change* change = nullptr;  ///< for `peer`
};

/// Sees each such call, also those that the node makes itself, so calls can nest.
class input_observer {
   public:
    virtual void begin_input(const node_input&) = 0;
    virtual void end_input() = 0;

   protected:
    ~input_observer() = default;
};

/// The interface used to drive a node. Input arrives through these methods and output leaves
/// through the ports. Destruction models a crash: only storage survives.
class running_node : public node {
   public:
    [[nodiscard]] static std::unique_ptr<running_node> make(node_id, const node_options&,
                                                            const ports&,
                                                            std::unique_ptr<partita::overlay>,
                                                            stack_pool&);

    /// Spawns the actor that runs a dynamic overlay; to be called once, on the first thread, before
    /// the application's own actors. Does nothing for an overlay without a protocol.
    void start_membership();

    /// From the transport: passes the receive hooks, then reaches its actor.
    void deliver(envelope_ptr);
    /// The same for a message that the gate kept back.
    void deliver_admitted(envelope_ptr);
    /// The gate must outlive all calls of this node.
    void set_gate(event_gate& gate) { gate_ = &gate; }
    /// The observer must outlive all calls of this node.
    void observe_inputs(input_observer& observer) { inputs_ = &observer; }
    /// From the task port: reaches its actor.
    void deliver_local(envelope_ptr);
    /// From the clock: a timer of an actor, or a message that a receive hook held back.
    void deliver_timer(envelope_ptr);
    /// From the transport: the message will not be sent, or not reach its thread. Records the drop,
    /// calls node_options::on_loss and notifies the sender. May be called inside send().
    void lose(const envelope&, std::string_view reason);
    /// The weight of the messages in the mailboxes of this thread's fibers.
    [[nodiscard]] std::uint64_t mailbox_bytes() const;
    /// The messages of this thread that wait for an acknowledgement, a window or a route.
    [[nodiscard]] std::uint64_t messages_pending() const;
    /// From the transport: the peer is connected on all declared channels, at either side's
    /// request. `role` is as advertised. `address` is the one passed to connect() if the peer was
    /// dialled, otherwise as advertised.
    void peer_up(const peer_spec&, std::uint64_t incarnation);
    /// From the transport: the last connection to the peer was lost, or connecting failed. Not
    /// called for a disconnect by this node.
    void peer_down(node_id, std::string_view reason = "node down");
    /// From the transport, after peer_up: all connections of the channel are up, or one was lost.
    /// The peer goes down with its last channel.
    void channel_up(node_id, std::uint64_t channel);
    void channel_down(node_id, std::uint64_t channel);
    /// Dispatches to one of the four methods above.
    void hear(const peer_change&);
    /// From the transport: a contact dialled by address only is a node that is already connected
    /// under another address.
    void contact_known(const std::string& address, node_id);

    /// Adopts a later incarnation. Actors keep their state and addresses; peers see a restart.
    void live_on(std::uint64_t incarnation);

    /// Prefetch hint for an upcoming message, from the same thread. Call it in stages a few
    /// messages apart: node, actor, then the actor's data. The node stage does not read the
    /// message.
    enum class memory : std::uint8_t { node, actor, body, parts, parts_of_parts };
    void expect(const envelope&, memory) const;

    /// Asks the actors of this thread that trap exits and have no supervisor to stop, one after the
    /// other and newest first, then calls `done`. Waits for each supervisor to end.
    void stop_in_order(std::function<void()> done);
    /// Prepares for destruction. Further actions of running actors have no effect.
    void stop();
    /// Like stop(), for a crash, possibly inside a handler. Records held messages as dropped.
    void crash();

    /// Answers context::choose(). If it is null, the answer is 0.
    std::function<std::uint32_t(std::string_view name, std::uint32_t count)> on_choice;

   protected:
    running_node() = default;

   private:
    /// Reports an input for the duration of a call.
    class input_scope {
       public:
        template <typename... Fields>
        explicit input_scope(const running_node& self, const Fields&... fields)
            : observer_(self.inputs_) {
            if (observer_ != nullptr) [[unlikely]]
                observer_->begin_input({fields...});
        }
        ~input_scope() {
            if (observer_ != nullptr) [[unlikely]]
                observer_->end_input();
        }
        input_scope(const input_scope&) = delete;
        input_scope& operator=(const input_scope&) = delete;

       private:
        input_observer* observer_;
    };

    event_gate* gate_ = nullptr;
    input_observer* inputs_ = nullptr;
};

}  // namespace partita
