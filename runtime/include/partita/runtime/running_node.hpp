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

namespace partita {

class stack_pool;
struct broadcast_options;
struct ports;

struct node_options {
    /// Orders the lives of one node: greater at each restart, from 1.
    std::uint64_t incarnation = 1;
    std::size_t mailbox_max = 1'000'000;  ///< envelopes that may wait in one mailbox
    std::uint8_t relays_max = 5;          ///< how often a message to others may be relayed
    std::shared_ptr<const channel_table> channels;  ///< null: none declared
    /// A node may run on several threads, each with a node object of its own; 0 to 127.
    std::uint32_t thread = 0;
    delivery_options delivery;
    const broadcast_options* broadcast = nullptr;  ///< outlives the node; null: the usual ones
    /// Another node knows that later life of this one, so that it should go on by a later one still
    /// (running_node::live_on). Null: lives are counted where that cannot be.
    std::function<void(std::uint64_t life)> outlived_by;
};

/// News of another node or of a connection to it, as a transport has them.
struct peer_change {
    enum class kind : std::uint8_t { up, down, channel_up, channel_down };
    kind what = kind::up;
    peer_spec peer;
    std::uint64_t number = 0;  ///< up: the life it is in; of a channel: its hash
    std::string reason;        ///< down
};
PARTITA_MESSAGE(peer_change, what, peer, number, reason)

/// The reason of a connection's end that says nothing against the node at the other end.
inline constexpr std::string_view nobody_asks = "nobody asked for it";

/// False for messages, timers of the runtime and receipts of the disk.
[[nodiscard]] bool is_timer_of_actor(const envelope&);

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

/// A node as whoever runs it has it. It touches the world only through its ports, and is told here
/// what comes from there. Destroying it is what a crash does: everything but storage is gone.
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
    /// From the task port: reaches its actor.
    void deliver_local(envelope_ptr);
    /// From the clock: a timer of an actor, or a message that a receive hook held back.
    void deliver_timer(envelope_ptr);
    /// From the transport: that node, in the life given, is connected on all declared channels,
    /// whoever asked for it. `role` is what it says of itself; `address` what connect() was given,
    /// if it was dialled, and else what it says.
    void peer_up(const peer_spec&, std::uint64_t incarnation);
    /// From the transport: the last connection to that node is lost, or none came to be. Not told
    /// of what this node disconnected itself.
    void peer_down(node_id, std::string_view reason = "node down");
    /// From the transport, after peer_up: all connections of that channel are up, or not all any
    /// more. When the last channel goes down, so does the peer.
    void channel_up(node_id, std::uint64_t channel);
    void channel_down(node_id, std::uint64_t channel);
    /// One of these four.
    void hear(const peer_change&);
    /// From the transport: whom connect() was given by its address alone is that node, which was
    /// connected already, under another address.
    void contact_known(const std::string& address, node_id);

    /// The node goes on as that later life: what its actors have stays, and so do their addresses;
    /// to other nodes it is one that restarted.
    void live_on(std::uint64_t incarnation);

    /// Hints that a message comes soon, from the same thread, so that memory is on its way: the
    /// node's own first, some messages later its actor's, then what that will run on. The message
    /// is not looked at for the node's own.
    enum class memory : std::uint8_t { node, actor, body, parts, parts_of_parts };
    void expect(const envelope&, memory) const;

    /// The node is about to be destroyed: whatever its actors still do, until they return, has no
    /// effect.
    void stop();
    /// The same for a crash, maybe in the middle of a handler: tells what messages it had back.
    void crash();

   protected:
    running_node() = default;

   private:
    event_gate* gate_ = nullptr;
};

}  // namespace partita
