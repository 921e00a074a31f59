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
#include <partita/runtime/random_source.hpp>

namespace partita {

/// The defaults are those of the paper. It gives no times; these suit links of 10 ms.
struct broadcast_options {
    /// Wait for an announced message before requesting it. Should exceed the broadcast latency.
    duration graft_after = std::chrono::milliseconds(200);
    duration graft_again = std::chrono::milliseconds(100);  ///< before asking another node
    /// Replace a link if another saves at least this many hops; 0: never.
    std::uint32_t shorter_by = 7;
    bool tree_each_root = false;  ///< one tree for each node that broadcasts, not one for all
    /// Interval of summaries to a neighbour, while any message is retained.
    duration compare_every = std::chrono::seconds(10);
    duration kept_for = std::chrono::seconds(60);  ///< retention for nodes that missed a message
    std::size_t kept_most = 1'000;                 ///< messages
};

/// Identifies a broadcast. Numbers are unique per root.
struct broadcast_id {
    node_id root;
    std::uint64_t number = 0;
    std::uint64_t topic = 0;  ///< hash of the topic name; 0: all nodes
    auto operator<=>(const broadcast_id&) const = default;
};
PARTITA_MESSAGE(broadcast_id, root, number, topic)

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
    /// Whether summaries include it. If false, the sender repeats it when necessary.
    bool lasts = true;
};
using broadcast_content_ptr = std::shared_ptr<const broadcast_content>;

/// Announces a message to a lazy neighbour.
struct i_have {
    broadcast_id id;
    std::uint32_t round = 0;  ///< hop count over this link
};
PARTITA_MESSAGE(i_have, id, round)
/// Makes the link eager, and optionally requests a message.
struct graft {
    tree_id tree;
    std::optional<broadcast_id> wanted;
};
PARTITA_MESSAGE(graft, tree, wanted)
/// Makes the link lazy.
struct prune {
    tree_id tree;
};
PARTITA_MESSAGE(prune, tree)
/// Lists the messages that the sender retains.
struct summary {
    std::vector<broadcast_id> kept;
};
PARTITA_MESSAGE(summary, kept)

/// Plumtree (Leitao, Pereira, Rodrigues, "Epidemic Broadcast Trees", SRDS 2007). A node pushes a
/// new message to its eager neighbours and announces it to the lazy ones. A duplicate makes its
/// link lazy. If an announced message does not arrive, the node requests it and makes that link
/// eager. Neighbours also exchange periodic summaries to recover messages missed in a partition.
///
/// Each topic has its own tree. A node that neither subscribes nor forwards for others makes its
/// link lazy and ignores announcements, so branches without subscribers receive no messages.
///
/// One instance per node; a state machine without ports. Each message is delivered at most once. It
/// is not delivered if all connected nodes have lost it or its retention has expired.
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

    plumtree(const broadcast_options& options, std::uint64_t seed)
        : options_(options), random_(seed) {}

    /// Adds a neighbour, initially eager.
    void found(node_id);
    void lost(node_id);
    /// Sorted.
    [[nodiscard]] const std::vector<node_id>& neighbours() const { return neighbours_; }
    [[nodiscard]] bool is_eager(node_id neighbour, const tree_id&) const;

    void subscribe(std::uint64_t topic);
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

    /// The route to `root`: the neighbour that delivered its last message.
    [[nodiscard]] std::optional<node_id> way_to(node_id root) const;

    /// Returns and clears the outgoing messages, in send order.
    [[nodiscard]] std::vector<answer> take_answers() { return std::exchange(answers_, {}); }

   private:
    struct message {
        node_id from;
        std::uint32_t round = 0;
        broadcast_content_ptr content;  // null once discarded
        time_point created;
    };
    struct announcement {
        node_id sender;
        std::uint32_t round = 0;
    };
    struct missing {
        time_point due;
        time_point until;                     // end of retention on all nodes
        duration pause;                       // before the next request
        std::vector<announcement> announced;  // in request order
        std::size_t requests = 0;
        node_id first;  // first announcer
    };
    using missing_map = std::map<broadcast_id, missing>;
    struct tree_state {
        std::vector<node_id> lazy;
        time_point used;        // time of last use
        node_id former_parent;  // set if this node has pruned itself
    };
    using dated_id = std::pair<time_point, broadcast_id>;

    [[nodiscard]] tree_id tree_of(const broadcast_id& id) const {
        return {id.topic, options_.tree_each_root ? id.root : node_id{}};
    }
    void make_eager(node_id neighbour, const tree_id&);
    void make_lazy(node_id neighbour, const tree_id&);
    void prune_link(node_id neighbour, const tree_id&);
    void touch(const tree_id&, time_point now);
    void forget_unused_trees(time_point now);
    void rejoin(const tree_id&);
    [[nodiscard]] bool is_needed(const tree_id&, node_id except) const;
    void store(const broadcast_id&, const message&, time_point now);
    void forward(const broadcast_id&, const message&, time_point now);
    void shorten_path(const broadcast_id&, const message&);
    void request(const broadcast_id&, missing&, time_point now);
    void forget_old(time_point now);
    missing_map::iterator forget_missing(missing_map::iterator);
    template <typename Message>
    void emit(node_id peer, Message body) {
        answers_.push_back({peer, std::move(body)});
    }

    broadcast_options options_;
    random_source random_;
    std::vector<node_id> neighbours_;
    std::map<tree_id, tree_state> trees_;
    std::set<std::uint64_t> subscribed_;
    std::map<broadcast_id, message> messages_;
    missing_map missing_;
    std::map<node_id, std::size_t> announced_by_;  // missing messages per first announcer
    std::set<dated_id> retained_;                  // by broadcast time
    std::set<dated_id> forgotten_;                 // ids without content, by expiry time
    /// The highest number that is no longer known, by root and upper half of the number (which
    /// differs between incarnations). A message that was under way for longer is not new.
    std::map<std::pair<node_id, std::uint64_t>, std::uint64_t> expired_;
    time_point compare_at_;
    node_id last_compared_;  // the neighbour that received the last summary
    std::vector<answer> answers_;
};

}  // namespace partita
