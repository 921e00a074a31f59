#include <partita/runtime/plumtree.hpp>

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <queue>
#include <set>
#include <vector>

namespace plumtree_test {

using namespace partita;
using namespace std::chrono_literals;

/// Nodes in a graph whose links take 1 ms and may lose messages.
class forest {
   public:
    forest(std::size_t nodes, const std::set<std::pair<std::size_t, std::size_t>>& links,
           const broadcast_options& options = {})
        : deliveries_(nodes) {
        for (std::size_t each = 0; each < nodes; ++each) trees_.emplace_back(options, each);
        for (const auto& [one, other] : links) {
            trees_[one].found(name(other));
            trees_[other].found(name(one));
        }
    }

    void broadcast(std::size_t from) {
        deliveries_.assign(trees_.size(), 0);
        deliveries_[from] = 1;
        counts_.clear();
        trees_[from].start({name(from), ++last_}, std::make_shared<broadcast_content>(), now_);
        collect(from);
    }
    /// The node loses its state, and its neighbours find it again.
    void restart(std::size_t node) {
        const std::vector<node_id> neighbours = trees_[node].neighbours();
        trees_[node] = plumtree({}, node);
        for (const node_id each : neighbours) {
            const std::size_t other = number(each);
            trees_[other].lost(name(node));
            trees_[other].found(name(node));
            trees_[node].found(each);
            collect(other);
        }
        collect(node);
    }
    void run(duration time) {
        const time_point end = now_ + time;
        for (;;) {
            std::size_t due = 0;
            time_point next = in_flight_.empty() ? time_point::max() : in_flight_.begin()->first;
            bool is_tick = false;
            for (std::size_t each = 0; each < trees_.size(); ++each) {
                const auto wanted = trees_[each].next_due();
                if (!wanted || *wanted >= next) continue;
                next = std::max(now_, *wanted);
                due = each;
                is_tick = true;
            }
            if (next > end) break;
            now_ = next;
            if (is_tick) {
                trees_[due].tick(now_);
                collect(due);
            } else {
                const packet first = in_flight_.extract(in_flight_.begin()).mapped();
                arrive(first);
            }
        }
        now_ = end;
    }

    /// Returns true if the message is lost.
    std::function<bool(std::size_t from, std::size_t to, std::size_t kind)> loses =
        [](std::size_t, std::size_t, std::size_t) { return false; };
    enum kind : std::size_t { push, i_have, graft, prune, summary };
    [[nodiscard]] std::size_t sent(kind message_kind) { return counts_[message_kind]; }
    /// How often each node received the last broadcast.
    [[nodiscard]] const std::vector<int>& deliveries() const { return deliveries_; }
    [[nodiscard]] plumtree& operator[](std::size_t node) { return trees_[node]; }
    [[nodiscard]] static node_id name(std::size_t node) {
        return node_id("n" + std::to_string(node));
    }

   private:
    [[nodiscard]] static std::size_t number(node_id node) {
        return std::stoul(node.name().substr(1));
    }
    struct packet {
        std::size_t from;
        std::size_t to;
        plumtree::answer answer;
    };
    void collect(std::size_t from) {
        for (plumtree::answer& each : trees_[from].take_answers()) {
            const std::size_t to = number(each.to);
            ++counts_[each.what.index()];
            if (!loses(from, to, each.what.index()))
                in_flight_.emplace(now_ + 1ms, packet{from, to, std::move(each)});
        }
    }
    void arrive(const packet& each) {
        plumtree& tree = trees_[each.to];
        if (const auto* const pushed = std::get_if<plumtree::push>(&each.answer.what)) {
            deliveries_[each.to] += tree.take(name(each.from), *pushed, now_) ? 1 : 0;
        } else {
            std::visit(
                [&](const auto& message) {
                    if constexpr (!std::is_same_v<std::decay_t<decltype(message)>, plumtree::push>)
                        tree.hear(name(each.from), message, now_);
                },
                each.answer.what);
        }
        collect(each.to);
    }

    std::vector<plumtree> trees_;
    std::vector<int> deliveries_;
    std::map<std::size_t, std::size_t> counts_;
    std::multimap<time_point, packet> in_flight_;
    time_point now_;
    std::uint64_t last_ = 0;
};

/// A ring, plus one random chord per node.
std::set<std::pair<std::size_t, std::size_t>> ring_with_chords(std::size_t nodes) {
    std::set<std::pair<std::size_t, std::size_t>> links;
    random_source random(7);
    for (std::size_t each = 0; each < nodes; ++each) {
        links.insert(std::minmax(each, (each + 1) % nodes));
        const std::size_t other = random.below(nodes);
        if (other != each) links.insert(std::minmax(each, other));
    }
    return links;
}

// protocols.md 3.5, the exact oracle.
TEST(plumtree, floods_once_and_is_a_tree_from_the_second_broadcast_on) {
    constexpr std::size_t nodes = 200;
    const auto links = ring_with_chords(nodes);
    forest all(nodes, links);
    all.broadcast(0);
    all.run(1s);
    EXPECT_EQ(all.deliveries(), std::vector<int>(nodes, 1));
    EXPECT_EQ(all.sent(forest::push), 2 * links.size() - (nodes - 1));
    EXPECT_EQ(all.sent(forest::prune), 2 * (links.size() - (nodes - 1)));
    for (int again = 0; again < 3; ++again) {
        all.broadcast(0);
        all.run(1s);
        EXPECT_EQ(all.deliveries(), std::vector<int>(nodes, 1));
        EXPECT_EQ(all.sent(forest::push), nodes - 1);
        EXPECT_EQ(all.sent(forest::i_have), 2 * (links.size() - (nodes - 1)));
        EXPECT_EQ(all.sent(forest::prune) + all.sent(forest::graft), 0U);
    }
}

TEST(plumtree, requests_an_announced_message_and_tries_the_next_peer_on_timeout) {
    forest all(4, {{0, 1}, {0, 2}, {0, 3}, {1, 3}, {2, 3}});
    all.broadcast(0);
    all.run(1s);
    all.loses = [](std::size_t from, std::size_t to, std::size_t kind) {
        return (from == 0 && to == 3 && kind == forest::push) ||
               (from == 3 && to == 1 && kind == forest::graft);
    };
    all.broadcast(0);
    all.run(1s);
    EXPECT_EQ(all.deliveries(), std::vector<int>(4, 1));
    EXPECT_EQ(all.sent(forest::graft), 2U);
}

TEST(plumtree, asks_again_when_the_answer_is_lost) {
    forest all(2, {{0, 1}});
    int lost = 0;
    all.loses = [&](std::size_t, std::size_t, std::size_t kind) {
        return kind == forest::push && ++lost <= 4;
    };
    all.broadcast(0);
    all.run(15s);
    EXPECT_EQ(all.deliveries(), std::vector<int>(2, 1));
    EXPECT_EQ(all.sent(forest::graft), 4U);
}

TEST(plumtree, recovers_messages_missed_during_a_partition) {
    forest all(6, {{0, 1}, {1, 2}, {0, 2}, {2, 3}, {3, 4}, {4, 5}, {3, 5}});
    all.loses = [](std::size_t from, std::size_t to, std::size_t) {
        return (from < 3) != (to < 3);
    };
    all.broadcast(0);
    all.run(5s);
    EXPECT_EQ(all.deliveries(), (std::vector<int>{1, 1, 1, 0, 0, 0}));
    all.loses = [](std::size_t, std::size_t, std::size_t) { return false; };
    all.run(50s);
    EXPECT_EQ(all.deliveries(), std::vector<int>(6, 1));
    all.run(1h);
    EXPECT_EQ(all[0].next_due(), std::nullopt) << "in the end there is nothing to compare";
}

// n0 has four neighbours with no other links, and all of them lost the message.
TEST(plumtree, compares_with_each_neighbour_while_it_keeps_a_message) {
    forest all(5, {{0, 1}, {0, 2}, {0, 3}, {0, 4}});
    all.loses = [](std::size_t, std::size_t, std::size_t) { return true; };
    all.broadcast(0);
    all.run(1s);
    all.loses = [](std::size_t, std::size_t, std::size_t) { return false; };
    all.run(45s);
    EXPECT_EQ(all.deliveries(), std::vector<int>(5, 1));
}

// As when a cluster is restarted node by node.
TEST(plumtree, restarting_nodes_do_not_keep_a_message_indefinitely) {
    forest all(3, {{0, 1}, {1, 2}, {0, 2}});
    all.broadcast(0);
    for (int again = 0; again < 10; ++again) {
        all.run(25s);
        all.restart(1 + static_cast<std::size_t>(again % 2));
    }
    EXPECT_EQ(all.deliveries(), (std::vector<int>{1, 3, 2}))
        << "a node that restarts within 80 s gets it again";
}

TEST(plumtree, sends_no_request_to_a_lost_neighbour) {
    plumtree tree({}, 1);
    tree.found(node_id("a"));
    tree.found(node_id("b"));
    tree.hear(node_id("a"), i_have{{{node_id("c"), 1}}, 2}, time_point{});
    tree.lost(node_id("a"));
    tree.tick(time_point{} + 1s);
    EXPECT_TRUE(tree.take_answers().empty());
}

/// Otherwise the node would have to request each announced message.
TEST(plumtree, limits_the_announcements_accepted_from_one_summary) {
    plumtree tree({}, 1);
    tree.found(forest::name(1));
    tree.found(forest::name(2));
    summary invented;
    for (std::uint64_t number = 1; number <= 100'000; ++number)
        invented.kept.push_back({{forest::name(1), number, number}});
    tree.hear(forest::name(1), invented, time_point{});
    tree.hear(forest::name(2), i_have{{{forest::name(2), 1}}, 1}, time_point{});
    tree.tick(time_point(1s));
    std::map<node_id, std::size_t> requests;
    for (const plumtree::answer& each : tree.take_answers()) ++requests[each.to];
    EXPECT_EQ(requests[forest::name(1)], 10'000U);
    EXPECT_EQ(requests[forest::name(2)], 1U) << "others are believed all the same";
}

plumtree::push push_of(std::uint64_t number) {
    return {{node_id("root"), number}, 1, std::make_shared<broadcast_content>()};
}

TEST(plumtree, keeps_one_link_when_two_each_bring_a_message_first) {
    plumtree tree({}, 1);
    const node_id a("a");
    const node_id b("b");
    EXPECT_TRUE(tree.take(a, push_of(1), {}));
    EXPECT_FALSE(tree.take(b, push_of(1), {}));
    EXPECT_TRUE(tree.take(b, push_of(2), {}));
    EXPECT_FALSE(tree.take(a, push_of(2), {}));
    EXPECT_TRUE(tree.is_eager(a, {0, node_id("root")}));
    EXPECT_FALSE(tree.is_eager(b, {0, node_id("root")}));
}

TEST(plumtree, evicts_only_confirmed_messages_and_counts_them) {
    plumtree tree({}, 1, {.cache = 1});
    for (std::uint64_t number = 1; number <= 5; ++number)
        ASSERT_TRUE(tree.take(node_id("a"), push_of(number), {}));
    EXPECT_EQ(tree.take_losses().evicted, 0U);
    EXPECT_EQ(tree.pin(node_id("a"), {{node_id("root"), 4}, 9}, {}), 2U);
    tree.tick({});
    EXPECT_EQ(tree.take_losses().evicted, 3U);
}

TEST(plumtree, counts_the_messages_that_it_has_missed) {
    plumtree tree({}, 1);
    for (const std::uint64_t number : {3, 4, 9})
        ASSERT_TRUE(tree.take(node_id("a"), push_of(number), {}));
    tree.tick(time_point(80s));
    EXPECT_EQ(tree.take_losses().missed, 4U) << "5 to 8; it may have joined after 2";
}

TEST(plumtree, prefers_a_much_shorter_path) {
    plumtree tree({.shorter_by = 3}, 1);
    const broadcast_id id{node_id("root"), 1};
    tree.found(node_id("near"));
    tree.found(node_id("far"));
    tree.hear(node_id("near"), i_have{{id}, 2}, time_point{});
    ASSERT_TRUE(
        tree.take(node_id("far"), {id, 5, std::make_shared<broadcast_content>()}, time_point{}));
    EXPECT_TRUE(tree.is_eager(node_id("near"), {0, id.root}));
    EXPECT_FALSE(tree.is_eager(node_id("far"), {0, id.root}));
}

}  // namespace plumtree_test
