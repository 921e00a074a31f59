#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/delivery.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/queue_limits.hpp>
#include <partita/runtime/security.hpp>

namespace partita {

struct node_options;

/// Limits on the resources that peers can use.
struct socket_limits {
    std::size_t connections_max = 10'000;  ///< incoming connections
    /// Maximum message size, compressed or not. Also limits sending; use one value on all nodes.
    std::size_t frame_bytes_max = 64 << 20;
    /// The weight_of() the messages that wait for one connection, or for another thread.
    std::size_t queue_bytes_max = 256 << 20;
    duration queue_time_max = std::chrono::seconds(10);  ///< waiting for a connection to be made
    duration handshake_max = std::chrono::seconds(5);
    /// Bytes that one connection may transfer before yielding. Trades fairness for throughput.
    std::size_t turn_bytes = 512 * 1024;
};

/// Connection timing. Defaults as in Partisan, except that Partisan has no reconnection back-off.
struct socket_timing {
    duration connect_max = std::chrono::seconds(1);  ///< until a peer must have accepted
    duration reconnect_least = std::chrono::milliseconds(100);
    duration reconnect_most = std::chrono::seconds(10);  ///< the back-off doubles up to here
    /// Maximum random delay of the first connection to each peer, so that nodes started together do
    /// not all dial at once.
    duration connection_jitter{0};
    /// A peer is lost after this much silence (up to 25% more). Each side sends four times per
    /// period, so both should use the same value.
    duration silence_max = partita::silence_max;
    /// How long to wait for a peer's address before reporting it to the overlay as unreachable.
    duration unknown_max = std::chrono::milliseconds(100);
    /// How long a connection that neither side requests stays open after the last datagram.
    duration unasked_max = std::chrono::seconds(10);
};

/// Sends the reply to a client, which may have disconnected.
using answer_function = std::function<void(envelope_ptr)>;

/// A node on sockets.
struct socket_node_options {
    std::string name;                    ///< `n1`; not empty
    std::string cluster = "partita";     ///< nodes of different clusters refuse each other
    std::string listen = "127.0.0.1:0";  ///< `host:port`; port 0: any that is free
    std::string advertise;               ///< what others dial; empty: the address listened on
    /// A peer's `host:port`. If the node listens on all addresses and `advertise` is empty, it
    /// advertises the source address of the route to this peer.
    std::string towards;
    std::string role;  ///< see peer_spec::role; empty: taken from the overlay
    std::vector<channel_options> channels;
    /// Null: a full mesh of this node alone.
    overlay_factory overlay_with;
    std::size_t threads = 1;  ///< 1 to 64; see node::thread
    /// How long a thread polls before sleeping, while work arrives at about this interval or
    /// faster. Removes wake-up latency from round trips at the cost of CPU time. 0: no polling.
    duration busy_poll = std::chrono::microseconds(50);
    security_options security;
    socket_limits limits;
    queue_limits queues;  ///< reduced to queue_limits::within(limits.queue_bytes_max)
    socket_timing timing;
    delivery_options delivery;
    /// Directory for storage_port; empty: in memory only.
    std::string storage_directory;
    /// Called once, on any thread, when the disk fails. Nothing is persisted afterwards; reopen the
    /// node to recover, as after a crash. Null: only the writer sees the error.
    std::function<void(const std::string& reason)> disk_failed;
    /// Called before each storage().sync() writes, on the thread that calls it. Null: none.
    std::function<void()> before_sync;
    /// 0: a new one per process. Set it to make runs comparable with a simulation.
    std::uint64_t incarnation = 0;
    std::optional<std::uint64_t> seed;  ///< for the application's randomness; default: random
    observer* events = nullptr;         ///< called on the thread of each event
    /// A strictly increasing clock for replayable recordings. The node reads it once at the start
    /// of each event, including late timers, and time is frozen during the event. Work that was due
    /// before an external input is handled first. Each event is recorded as event_kind::arrive with
    /// its message or peer_change. A record with neither is a timer, a local message or, with the
    /// text `held`, a message delayed by a receive hook. The result of offloaded work has the text
    /// `offloaded`, and the number of the work as its ordinal. Requires: one thread. Null: the
    /// system clock.
    std::function<time_point()> clock;
    /// Returns whether traffic currently passes between two nodes, for partition tests. While
    /// false, no connection is made and open ones time out. Called on any thread. Null: always
    /// true.
    std::function<bool(node_id from, node_id to)> passes;
    /// Overrides transport_port::next_ordinal to continue numbering across restarts. Null: from 1.
    std::function<std::uint64_t(const envelope&)> next_ordinal;
    /// Called on each thread before its node is made, to decorate its ports. May be null.
    std::function<void(const peer_spec& self, const node_options&, ports&)> replace_ports;
    /// The most threads that run context::offload at once, 1 or more. They start on demand.
    std::size_t work_threads = 16;
    /// Handles client requests (see client.hpp) on the first thread. `answer` may be called later,
    /// once. Null: clients are rejected.
    std::function<void(node&, const envelope& request, answer_function answer)> serve;
    /// Receives lines about connection problems and losses, on any thread. Null: standard error.
    std::function<void(const std::string& line)> log;
};

/// A one-line error: unknown address, port in use, unreadable file or option out of range.
using socket_error = std::string;

/// One node as a process sees it: its threads, its listening socket and its connections. The same
/// `node`, actors and hooks as in simulation, with ports made of epoll, TCP, TLS and files.
///
/// Channel and partition key select the connection of a message. A connection carries messages in
/// both directions, so it is enough that one of two nodes can dial the other.
class socket_node {
   public:
    using start_function = std::function<void(node&)>;

    /// Binds, starts the threads and, on the first of them, calls `start` with the node.
    [[nodiscard]] static tl::expected<std::unique_ptr<socket_node>, socket_error> open(
        const socket_node_options&, start_function start);
    /// Stops: closes every connection, ends every actor and waits for the threads.
    ~socket_node();
    socket_node(const socket_node&) = delete;
    socket_node& operator=(const socket_node&) = delete;

    [[nodiscard]] node_id id() const;
    /// This node as advertised to peers.
    [[nodiscard]] const peer_spec& self() const;

    /// Queues `action` on the node's first thread. Thread-safe.
    void post(std::function<void(node&)> action);
    /// Runs `action` on that thread of the node, from 0. Requires: thread < options.threads.
    void post_to(std::size_t thread, std::function<void(node&)> action);
    /// Like post, but waits for completion. Returns false if the node has stopped. Must not be
    /// called on one of the node's threads.
    bool run(const std::function<void(node&)>& action);
    /// Supplies the address of a peer that the overlay knows only by name.
    void introduce(const peer_spec&);
    /// Keeps a connection to that peer; for overlays without a membership of their own.
    void connect(const peer_spec&);

    /// Flushes outgoing messages for a handler that will not return. Call it on the node's only
    /// thread.
    void flush();
    /// Whether the peers' computers have acknowledged all that this thread has written. The rest
    /// can be lost if the node stops. Call it on that thread.
    [[nodiscard]] bool is_acknowledged(std::size_t thread) const;

    /// Blocks until stop() was called, here or on another thread.
    void wait();
    void stop();

    struct counters {
        std::uint64_t connections = 0;  ///< open now, dialled or accepted
        std::uint64_t accepted = 0;
        std::uint64_t refused = 0;    ///< by the handshake or a limit
        std::uint64_t malformed = 0;  ///< connections ended by a bad frame
        std::uint64_t messages_sent = 0;
        std::uint64_t messages_received = 0;
        /// Dropped by full queues of the transport, by monotonic channels, for lack of a
        /// connection, or unsent when one ended.
        std::uint64_t messages_shed = 0;
        std::uint64_t queued_bytes = 0;  ///< the weight_of() the unsent messages
        /// The messages that this node has dropped at any limit, by reason. Its log has the same.
        std::map<std::string, std::uint64_t> losses{};
    };
    [[nodiscard]] counters count() const;

    /// Work that needs no external input. Do not call pending() on one of the node's threads.
    struct pending_work {
        std::uint64_t timers = 0;    ///< including messages delayed by hooks
        std::uint64_t messages = 0;  ///< undelivered local messages
        std::uint64_t delayed = 0;   ///< messages between nodes that hooks have delayed
    };
    [[nodiscard]] pending_work pending();

   private:
    struct inside;
    explicit socket_node(std::unique_ptr<inside>);
    std::unique_ptr<inside> inside_;
};

}  // namespace partita
