#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/payload.hpp>
#include <partita/runtime/queue_limits.hpp>
#include <partita/runtime/random_source.hpp>

namespace partita {

/// The paper gives no times; these suit links of 10 ms.
struct broadcast_options {
    /// Wait for an announced message before requesting it. Should exceed the broadcast latency.
    duration graft_after = std::chrono::milliseconds(200);
    duration graft_again = std::chrono::milliseconds(100);  ///< before asking another node
    /// Replace a link if another saves at least this many hops; 0: never.
    std::uint32_t shorter_by = 7;
    /// One tree for each node that broadcasts, as in Partisan. Simultaneous senders break a shared
    /// tree, and their messages then wait for repairs.
    bool tree_each_root = true;
    /// Interval of summaries to a neighbour, while any message is retained.
    duration compare_every = std::chrono::seconds(10);
    /// How long an omission may last. Messages are kept a third longer, for the repair itself.
    duration kept_for = std::chrono::seconds(60);
};

/// Identifies a broadcast. Those with the same root, topic and upper half of the number form a
/// *stream*, in which the lower half counts from 1.
struct broadcast_id {
    node_id root;
    std::uint64_t number = 0;
    std::uint64_t topic = 0;  ///< hash of the topic name; 0: all nodes
    auto operator<=>(const broadcast_id&) const = default;
};
PARTITA_MESSAGE(broadcast_id, root, number, topic)

/// Consecutive broadcasts of a stream.
struct broadcast_range {
    broadcast_id first;
    std::uint32_t count = 1;
};
PARTITA_MESSAGE(broadcast_range, first, count)

/// Identifies a tree by topic and, with tree_each_root, by root.
struct tree_id {
    std::uint64_t topic = 0;
    node_id root;
    auto operator<=>(const tree_id&) const = default;
};
PARTITA_MESSAGE(tree_id, topic, root)

/// A broadcast message as stored on each node.
struct broadcast_content {
    actor_id origin;           ///< the broadcasting actor
    std::uint64_t target = 0;  ///< the recipient's actor_id::local; unused for topics
    const message_type* type = nullptr;
    partita::channel channel;
    partita::payload payload;
};
using broadcast_content_ptr = std::shared_ptr<const broadcast_content>;

/// Announces messages to a lazy neighbour.
struct i_have {
    broadcast_range messages;
    std::uint32_t round = 0;  ///< hop count over this link
};
PARTITA_MESSAGE(i_have, messages, round)
/// Makes the link eager, and requests messages.
struct graft {
    tree_id tree;
    std::vector<broadcast_range> wanted;
};
PARTITA_MESSAGE(graft, tree, wanted)
/// Makes the link lazy.
struct prune {
    tree_id tree;
};
PARTITA_MESSAGE(prune, tree)
/// Lists the messages that the sender retains.
struct summary {
    std::vector<broadcast_range> kept;
};
PARTITA_MESSAGE(summary, kept)

/// Plumtree (Leitao, Pereira, Rodrigues, "Epidemic Broadcast Trees", SRDS 2007). A node pushes a
/// new message to its eager neighbours and announces it to the lazy ones. A duplicate makes its
/// link lazy. If an announced message does not arrive, the node requests it and makes that link
/// eager. Neighbours also exchange periodic summaries to recover messages missed in a partition.
///
/// Each topic has its own trees. A node that neither subscribes nor forwards for others makes its
/// links lazy, so branches without subscribers receive no messages. It still passes announcements
/// on, and requests the messages once a neighbour wants them.
///
/// One instance per node; a state machine without ports. Each message is delivered at most once.
/// See broadcast_options::kept_for for its retention. If the cache is full, confirmed messages are
/// evicted earlier; see pin(). Its bookkeeping is in ranges, so it does not grow with the rate.
class plumtree {
   public:
    /// A forwarded message, for plumtree::take on the receiver.
    struct push {
        broadcast_id id;
        std::uint32_t round = 0;  ///< hops from the root, from 1
        broadcast_content_ptr content;
        /// Time since the broadcast, excluding transit. Lets all nodes expire the message together,
        /// so that restarts cannot keep it circulating.
        std::chrono::milliseconds age{};
    };
    struct answer {
        node_id to;
        std::variant<push, i_have, graft, prune, summary> what;
    };

    /// Counts since the last call of take_losses().
    struct losses {
        std::uint64_t evicted = 0;  ///< left the full cache before their time
        std::uint64_t missed = 0;   ///< never arrived, although later ones did
    };

    plumtree(const broadcast_options&, std::uint64_t seed, const queue_limits& = {});
    plumtree(plumtree&&) noexcept;
    plumtree& operator=(plumtree&&) noexcept;
    ~plumtree();

    /// Adds a neighbour, initially eager.
    void found(node_id);
    void lost(node_id);
    /// Sorted.
    [[nodiscard]] const std::vector<node_id>& neighbours() const { return neighbours_; }
    [[nodiscard]] bool is_eager(node_id neighbour, const tree_id&) const;

    void subscribe(std::uint64_t topic, time_point now = {});
    void unsubscribe(std::uint64_t topic) { subscribed_.erase(topic); }

    /// Starts a broadcast. The id's root must be this node.
    void start(const broadcast_id&, broadcast_content_ptr, time_point now);
    /// Receives a push. Returns true if the message is new.
    [[nodiscard]] bool take(node_id sender, const push&, time_point now);
    void hear(node_id sender, const i_have&, time_point now);
    void hear(node_id sender, const graft&, time_point now);
    void hear(node_id sender, const prune&, time_point now);
    void hear(node_id sender, const summary&, time_point now);
    void tick(time_point now);
    /// When to call tick() next; nullopt if nothing is pending.
    [[nodiscard]] std::optional<time_point> next_due() const;

    /// The root has not seen these messages confirmed, unlike all before them. They are announced
    /// by `sender`, unless it is null, and kept for another kept_for. Returns how many from the
    /// first on have arrived or are not needed here.
    [[nodiscard]] std::uint32_t pin(node_id sender, const broadcast_range&, time_point now);
    [[nodiscard]] losses take_losses() { return std::exchange(losses_, {}); }

    /// Returns and clears the outgoing messages, in send order.
    [[nodiscard]] std::vector<answer> take_answers() { return std::exchange(answers_, {}); }

   private:
    struct message;
    struct stream;
    struct tree_state {
        std::vector<node_id> lazy;
        time_point used;        // time of last use
        node_id former_parent;  // set if this node has pruned itself
    };
    /// A stream, whose id has 0 as the lower half of the number. Those of a topic are adjacent.
    struct stream_order {
        bool operator()(const broadcast_id& one, const broadcast_id& other) const {
            return one.topic != other.topic ? one.topic < other.topic : one < other;
        }
    };
    using dated_id = std::pair<time_point, broadcast_id>;

    [[nodiscard]] tree_id tree_of(const broadcast_id& id) const {
        return {id.topic, options_.tree_each_root ? id.root : node_id{}};
    }
    void make_eager(node_id neighbour, const tree_id&);
    void make_lazy(node_id neighbour, const tree_id&);
    void prune_link(node_id neighbour, const tree_id&);
    void touch(const tree_id&, time_point now);
    void rejoin(const tree_id&);
    [[nodiscard]] bool is_needed(const tree_id&, node_id except = {}) const;
    [[nodiscard]] stream& stream_of(const broadcast_id&, time_point now);
    void on_duplicate(node_id sender, const stream&, const broadcast_id&);
    void store(stream&, const broadcast_id&, message, time_point now);
    void send(node_id peer, const broadcast_id&, const message&, time_point now);
    void shorten_path(const stream&, const broadcast_id&, const message&);
    [[nodiscard]] summary summarize() const;

    // plumtree_repair.cpp
    void announce(node_id sender, const i_have&, time_point now);
    void on_arrival(stream&, const broadcast_id&, time_point now);
    void set_due(stream&, std::optional<time_point>);
    void repair(stream&, time_point now);
    void forget_old(time_point now);
    void discard(const broadcast_id&, bool has_expired);
    void forget_unused(time_point now);
    template <typename Message>
    void emit(node_id peer, Message body) {
        answers_.push_back({peer, std::move(body)});
    }

    broadcast_options options_;
    queue_limits limits_;
    random_source random_;
    std::vector<node_id> neighbours_;
    std::map<tree_id, tree_state> trees_;
    std::set<std::uint64_t> subscribed_;
    std::map<broadcast_id, std::unique_ptr<stream>, stream_order> streams_;
    std::size_t sweep_size_ = 0;      // of streams_ and trees_ after forget_unused()
    std::set<broadcast_id> holding_;  // the streams that have kept messages
    std::set<dated_id> repairs_;      // the streams that lack messages, by deadline
    std::set<dated_id> confirmed_;    // the kept messages, by the start of their retention
    std::set<dated_id> unconfirmed_;
    std::uint64_t kept_bytes_ = 0;
    losses losses_;
    time_point compare_at_;
    node_id last_compared_;  // the neighbour that received the last summary
    std::vector<answer> answers_;
};

}  // namespace partita
