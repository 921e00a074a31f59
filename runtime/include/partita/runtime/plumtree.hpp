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
    /// Who hears of a message waits so long for it before it asks: more than it takes to go round.
    duration graft_after = std::chrono::milliseconds(200);
    duration graft_again = std::chrono::milliseconds(100);  ///< before it asks somebody else
    /// A link gives way to one over which a message would have come by so many hops less; 0: never.
    std::uint32_t shorter_by = 7;
    bool tree_each_root = false;  ///< one tree for each node that broadcasts, not one for all
    /// How often a node compares what it has with a neighbour, while it has anything.
    duration compare_every = std::chrono::seconds(10);
    duration kept_for = std::chrono::seconds(60);  ///< for those that missed a message
    std::size_t kept_most = 1'000;                 ///< messages
};

/// Names one broadcast: no two of a root have the same number.
struct broadcast_id {
    node_id root;
    std::uint64_t number = 0;
    std::uint64_t topic = 0;  ///< the hash of its name; 0: it is for everybody
    auto operator<=>(const broadcast_id&) const = default;
};
PARTITA_MESSAGE(broadcast_id, root, number, topic)

/// Names one tree: that of a topic, and of one root where each has its own.
struct tree_id {
    std::uint64_t topic = 0;
    node_id root;
    auto operator<=>(const tree_id&) const = default;
};
PARTITA_MESSAGE(tree_id, topic, root)

/// What is broadcast, as each node keeps it.
struct broadcast_content {
    actor_id origin;           ///< who did it
    std::uint64_t target = 0;  ///< whom it is for on each node: actor_id::local; of a topic, nobody
    const message_type* type = nullptr;
    partita::channel channel;
    partita::payload payload;
    /// Of use to those that missed it. False: who sent it sends another, and none is compared.
    bool lasts = true;
};
using broadcast_content_ptr = std::shared_ptr<const broadcast_content>;

/// What nodes say to each other about broadcasts, besides handing them on.
struct i_have {
    broadcast_id id;
    std::uint32_t round = 0;  ///< after how many hops it would have come
};
PARTITA_MESSAGE(i_have, id, round)
/// "Hand on to me from now on", and that message first.
struct graft {
    tree_id tree;
    std::optional<broadcast_id> wanted;
};
PARTITA_MESSAGE(graft, tree, wanted)
/// "Only tell me what you have."
struct prune {
    tree_id tree;
};
PARTITA_MESSAGE(prune, tree)
/// All that the sender keeps.
struct summary {
    std::vector<broadcast_id> kept;
};
PARTITA_MESSAGE(summary, kept)

/// Broadcast trees that grow by themselves: Plumtree (Leitao, Pereira, Rodrigues, "Epidemic
/// Broadcast Trees", SRDS 2007). A node hands a new message on to its eager neighbours, and tells
/// the lazy ones that it has it. Whoever gets a message twice makes that link lazy; whoever hears
/// of one that does not come asks for it, and makes that link eager. Neighbours besides compare
/// what they have now and then, so that what was missed behind a partition still comes.
///
/// A topic has a tree of its own. A node that did not subscribe, and from which nobody else wants
/// the topic, makes its link lazy, and takes no notice of what it hears; so whole branches without
/// subscribers get no messages until somebody there subscribes.
///
/// One per node; a state machine without ports. Each message is new once; one that everybody who is
/// still connected has lost, or that was missed for as long as it is kept, never comes.
class plumtree {
   public:
    /// Handing on one message, to be given to plumtree::take there.
    struct push {
        broadcast_id id;
        std::uint32_t round = 0;  ///< hops from the root, from 1
        broadcast_content_ptr content;
        /// Since it was broadcast, but for the time on its way: so that all forget it together, and
        /// it does not go round for ever from those that know it to those that restarted.
        std::chrono::milliseconds age{};
    };
    struct answer {
        node_id to;
        std::variant<push, i_have, graft, prune, summary> what;
    };

    plumtree(const broadcast_options& options, std::uint64_t seed)
        : options_(options), random_(seed) {}

    /// That one is a neighbour from now on, eager at first.
    void found(node_id);
    void lost(node_id);
    /// In order.
    [[nodiscard]] const std::vector<node_id>& neighbours() const { return neighbours_; }
    [[nodiscard]] bool is_eager(node_id neighbour, const tree_id&) const;

    void subscribe(std::uint64_t topic);
    void unsubscribe(std::uint64_t topic) { subscribed_.erase(topic); }

    /// A message of this node, whose `id.root` it is.
    void start(const broadcast_id&, broadcast_content_ptr, time_point now);
    /// One that a neighbour hands on. True: it is new here.
    [[nodiscard]] bool take(node_id from, const push&, time_point now);
    void hear(node_id from, const i_have&, time_point now);
    void hear(node_id from, const graft&, time_point now);
    void hear(node_id from, const prune&, time_point now);
    void hear(node_id from, const summary&, time_point now);
    void tick(time_point now);
    /// When tick() has something to do; none: not before something happens.
    [[nodiscard]] std::optional<time_point> next_due() const;

    /// The neighbour from which the last message of that root came: the way back to it.
    [[nodiscard]] std::optional<node_id> way_to(node_id root) const;

    /// What is to be sent, in this order, since it was last asked for.
    [[nodiscard]] std::vector<answer> take_answers() { return std::exchange(answers_, {}); }

   private:
    struct message {
        node_id from;
        std::uint32_t round = 0;
        broadcast_content_ptr content;  // null: kept no longer
        time_point born;
    };
    struct announcement {
        node_id by;
        std::uint32_t round = 0;
    };
    struct missing {
        time_point due;
        time_point until;                     // nobody keeps it longer
        duration pause;                       // before the next is asked
        std::vector<announcement> announced;  // who is asked next comes first
        std::size_t asked = 0;
        node_id first;  // to announce it
    };
    using missing_map = std::map<broadcast_id, missing>;
    struct tree_state {
        std::vector<node_id> lazy;
        time_point used;  // last
        node_id left;     // where this node is not needed any more: who was before it; else nobody
    };
    using dated_id = std::pair<time_point, broadcast_id>;

    [[nodiscard]] tree_id tree_of(const broadcast_id& id) const {
        return {id.topic, options_.tree_each_root ? id.root : node_id{}};
    }
    void make_eager(node_id neighbour, const tree_id&);
    void make_lazy(node_id neighbour, const tree_id&);
    void part_from(node_id neighbour, const tree_id&);
    void use(const tree_id&, time_point now);
    void forget_unused_trees(time_point now);
    void come_back(const tree_id&);
    [[nodiscard]] bool is_needed(const tree_id&, node_id but_by) const;
    void keep(const broadcast_id&, const message&, time_point now);
    void spread(const broadcast_id&, const message&, time_point now);
    void shorten(const broadcast_id&, const message&);
    void ask_for(const broadcast_id&, missing&, time_point now);
    void forget_old(time_point now);
    missing_map::iterator forget_missing(missing_map::iterator);
    template <typename Word>
    void say(node_id to, Word word) {
        answers_.push_back({to, std::move(word)});
    }

    broadcast_options options_;
    random_source random_;
    std::vector<node_id> neighbours_;
    std::map<tree_id, tree_state> trees_;
    std::set<std::uint64_t> subscribed_;
    std::map<broadcast_id, message> known_;
    missing_map missing_;
    std::map<node_id, std::size_t> announced_by_;  // of what is missing, by who said it first
    std::set<dated_id> kept_;       // for those that missed them, by when they were broadcast
    std::set<dated_id> forgotten_;  // known, and not kept; by how long they have to be known
    /// The highest number that is no longer known, by root and upper half of the number (which
    /// differs between incarnations). A message that was under way for longer is not new.
    std::map<std::pair<node_id, std::uint64_t>, std::uint64_t> expired_;
    time_point compare_at_;
    node_id compared_;  // the neighbour with which it was done last
    std::vector<answer> answers_;
};

}  // namespace partita
