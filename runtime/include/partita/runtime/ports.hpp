#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/peer.hpp>
#include <partita/runtime/storage_port.hpp>
#include <partita/runtime/trace_event.hpp>

/// Ports are a node's only external dependencies and its only source of nondeterminism. The
/// simulator and the socket runtime each implement all of them, transparently to the code above.
namespace partita {

class node;

/// Time and timers. A timer is an envelope that comes back to its node.
class clock_port {
   public:
    virtual ~clock_port() = default;
    [[nodiscard]] virtual time_point now() const = 0;
    /// Passes the envelope to running_node::deliver_timer after `delay` (>= 0).
    virtual timer_id start_timer(duration delay, envelope_ptr) = 0;
    /// Does nothing for an expired or unknown timer.
    virtual void cancel_timer(timer_id) = 0;
};

/// Default silence timeout, on sockets and in simulation. When it expires, the peer's connections
/// are closed, running_node::peer_down is called and the peer is redialled.
inline constexpr duration silence_max = std::chrono::seconds(10);

/// How a message goes to another node.
struct passage_options {
    duration delay{0};         ///< added to the link latency
    bool overtakable = false;  ///< later messages of the lane may arrive first
};

/// Sends envelopes over their link. May lose or delay them, but never duplicates or invents any.
/// Preserves order per (source node, channel, partition key). Passes each message that it refuses
/// or discards to running_node::lose, unless a newer one has replaced it.
class transport_port {
   public:
    virtual ~transport_port() = default;
    virtual void send(envelope_ptr, const passage_options&) = 0;
    /// Numbers a message within its (source, destination, channel, type), from 1.
    [[nodiscard]] virtual std::uint64_t next_ordinal(const envelope&) = 0;
    /// How full the queue of that connection is.
    [[nodiscard]] virtual queue_fill fill_of(node_id peer, const channel&,
                                             std::uint64_t partition_key) const {
        (void)peer;
        (void)partition_key;
        return {};
    }
};

/// Manages connections. Reports changes through running_node::peer_up and running_node::peer_down.
class connection_port {
   public:
    virtual ~connection_port() = default;
    /// Calls running_node::peer_down on `watcher` when its connection to `watched` is lost.
    virtual void watch(node_id watcher, node_id watched) = 0;
    /// Keeps `self` connected to the peer, reconnecting after each loss.
    virtual void connect(node_id self, const peer_spec&) = 0;
    virtual void disconnect(node_id self, node_id peer) = 0;
    /// Stops requesting the connection. It stays open while the peer requests it.
    virtual void release(node_id self, node_id peer) = 0;
    /// Records the address for datagrams to a peer that may not be connected.
    virtual void introduce(node_id self, const peer_spec&) = 0;
};

/// Randomness: the seed of a stream. Equal names give equal streams, and streams are independent.
class random_port {
   public:
    virtual ~random_port() = default;
    [[nodiscard]] virtual std::uint64_t seed_of(std::string_view stream) = 0;
};

/// See context::offload.
struct blocking_work {
    std::function<void(envelope&)> body;
    envelope_ptr result;  ///< addressed, but without content
    duration simulated_time{0};

    /// Runs the body on any thread, and returns the result. Does not throw.
    [[nodiscard]] envelope_ptr run();
};

/// Runs work on this node later, in the order given, without passing the network.
class task_port {
   public:
    virtual ~task_port() = default;
    /// Queues the envelope for running_node::deliver_local.
    virtual void post(envelope_ptr) = 0;
    /// An actor of this thread registered or unregistered the name with this digest.
    virtual void name_changed(std::uint64_t digest, bool taken) {
        (void)digest;
        (void)taken;
    }
    /// The node's thread count. A posted envelope may be for an actor on any thread.
    [[nodiscard]] virtual std::size_t threads() const { return 1; }
    /// Runs `action` with the node object of that thread. Requires: threads() > 1, thread below it.
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides move it
    virtual void run_on(std::size_t thread, std::function<void(node&)> action) {
        (void)thread;
        (void)action;
    }
    /// Passes the result of the work to running_node::deliver_timer. The default implementation
    /// runs the work immediately, and returns the result through the clock.
    virtual void offload(blocking_work, clock_port&);
};

/// Controls whole nodes from outside.
class node_control_port {
   public:
    virtual ~node_control_port() = default;
    virtual void crash(node_id) = 0;
    virtual void restart(node_id) = 0;
    /// Crashes the node if it is up, and restarts it before any other event. May be called from
    /// code running on any node.
    virtual void restart_at_once(node_id id) {
        crash(id);
        restart(id);
    }
    virtual void pause(node_id) = 0;
    virtual void resume(node_id) = 0;
    [[nodiscard]] virtual std::vector<node_id> nodes() const = 0;
    [[nodiscard]] virtual bool is_up(node_id) const = 0;
};

/// The ports of one node. All outlive the node.
struct ports {
    clock_port* clock = nullptr;
    transport_port* transport = nullptr;
    connection_port* connections = nullptr;
    random_port* random = nullptr;
    storage_port* storage = nullptr;
    task_port* tasks = nullptr;
    observer* events = nullptr;  ///< may be null
    envelope_pool* envelopes = nullptr;
};

}  // namespace partita
