// A cluster that switches to another overlay under load.

#include <partita/runtime/overlay_change.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <typeinfo>
#include <vector>

#include <partita/runtime/interposition.hpp>
#include <small_world.hpp>

namespace overlay_change_test {

using namespace partita;
using namespace partita::test;

constexpr int nodes = 6;
constexpr int message_count = 300;  // one every 100 ms

std::vector<node_id> all_nodes() {
    std::vector<node_id> all;
    for (int each = 1; each <= nodes; ++each) all.emplace_back("n" + std::to_string(each));
    return all;
}

/// The contacts of each node are all nodes, or only the server n1.
world_options starting_with(const std::string& overlay) {
    world_options options;
    options.overlay = [overlay](const peer_spec& self, std::uint64_t incarnation) {
        const bool has_roles = overlay == "client-server";
        const std::string role = self.id == node_id("n1") ? ":server" : ":client";
        overlay_options parsed = parse_overlay(has_roles ? overlay + role : overlay).value();
        for (const node_id each : all_nodes()) {
            if (!has_roles || each == node_id("n1"))
                parsed.contacts.push_back(contact_named(each.name()));
        }
        return make_overlay(parsed, self, incarnation);
    };
    return options;
}

/// Monitors all other nodes and records those that are reported down.
struct down_watcher {
    using accepts = messages<down>;
    void on_start(context& self) {
        for (const node_id each : all_nodes())
            if (each != self.node()) self.monitor(actor_id::named(each, "recorder"));
    }
    void on_message(context& self, const down& it) {
        self.note(word{self.node().name() + " misses " + it.actor.node.name()});
    }
};

/// Sends numbers to all other nodes. The leading digit identifies the sender.
void send_numbers(fiber_context& self, bool reliable) {
    const std::int64_t own = self.node().name()[1] - '0';
    for (int each = 0; each < message_count; ++each) {
        for (const node_id to : all_nodes()) {
            if (to == self.node()) continue;
            self.send(actor_id::named(to, "recorder"), number{own * 1'000 + each},
                      {.reliable = reliable});
        }
        self.sleep(100ms);
    }
}

world::start_function workload(bool reliable) {
    return [reliable](node& here) {
        here.spawn<recorder>("recorder");
        here.spawn_fiber("writer", [reliable](fiber_context& self) {
            self.sleep(5s);
            send_numbers(self, reliable);
        });
        here.on_up([](node_id) {});
        here.spawn_fiber("", [&here](fiber_context& self) {
            self.sleep(3s);
            here.spawn<down_watcher>("mourner");
        });
    };
}

/// Returns the numbers that did not arrive at the node exactly once.
std::vector<std::int64_t> wrong_at(small_world& it, node_id where) {
    std::map<std::int64_t, int> received;
    for (const std::int64_t each : it.numbers(where.name())) ++received[each];
    std::vector<std::int64_t> all;
    for (const node_id from : all_nodes()) {
        const std::int64_t first = (from.name()[1] - '0') * 1'000;
        for (std::int64_t each = first; where != from && each < first + message_count; ++each)
            if (received[each] != 1) all.push_back(each);
    }
    return all;
}

struct changes {
    std::string before;
    std::string after;
    bool reliable = true;
};
void PrintTo(const changes& transition, std::ostream* to) {
    *to << transition.before << " -> " << transition.after << (transition.reliable ? "" : " plain");
}
class from_one_to_the_next : public testing::TestWithParam<changes> {};

TEST_P(from_one_to_the_next, no_message_is_lost_and_no_node_is_reported_down) {
    const changes& transition = GetParam();
    small_world it(nodes, workload(transition.reliable), starting_with(transition.before));
    it->run_for(12s);
    const auto switched = switch_overlay(*it->find(node_id("n1")), transition.after);
    ASSERT_TRUE(switched) << switched.error();
    it->run_for(50s);
    for (const node_id each : all_nodes())
        EXPECT_EQ(wrong_at(it, each), std::vector<std::int64_t>()) << each.name();
    EXPECT_EQ(it.words(), std::vector<std::string>());
    // A node that crashes now is reported by all others.
    it.crash("n5");
    it->run_for(20s);
    EXPECT_EQ(it.words().size(), std::size_t{nodes - 1}) << testing::PrintToString(it.words());
}

std::vector<changes> all_changes() {
    const std::string mesh = "full-mesh";
    // Between overlays with stable connections, this includes messages that are never resent. With
    // views smaller than four, six nodes may split permanently (docs/actors/overlays.md).
    std::vector<changes> all{{"static", "client-server"},
                             {"client-server", "hyparview"},
                             {"hyparview:active=4,passive=4", "hyparview:active=5,passive=4"},
                             {mesh, "hyparview:active=4,passive=4", false},
                             {mesh, "client-server", false}};
    for (const std::string& each : overlay_names()) {
        all.push_back({mesh, each});
        if (each != mesh) all.push_back({each, mesh});
    }
    return all;
}

INSTANTIATE_TEST_SUITE_P(overlays, from_one_to_the_next, testing::ValuesIn(all_changes()));

void change(small_world& it, std::string_view node_name, std::string_view to) {
    const auto switched = switch_overlay(*it->find(node_id(node_name)), to);
    ASSERT_TRUE(switched) << switched.error();
}

/// Checks that all nodes use the same strategy and receive messages from each other.
void expect_all_moved(small_world& it) {
    std::set<std::string> strategies;
    for (const node_id each : all_nodes()) {
        node& here = *it->find(each);
        const membership_strategy* const now = here.overlay().strategy();
        strategies.insert(now == nullptr ? "none" : typeid(*now).name());
        here.spawn_fiber("", [](fiber_context& self) {
            const std::int64_t own = self.node().name()[1] - '0';
            for (const node_id to : all_nodes())
                self.send(actor_id::named(to, "recorder"), number{-own}, {.reliable = true});
            self.sleep(20s);  // pending calls end with their actor
        });
    }
    EXPECT_EQ(strategies.size(), 1U);
    EXPECT_FALSE(strategies.contains("none"));
    it->run_for(20s);
    for (const node_id each : all_nodes()) {
        const std::vector<std::int64_t> received = it.numbers(each.name());
        for (std::int64_t from = 1; from <= nodes; ++from)
            EXPECT_EQ(std::count(received.begin(), received.end(), -from), 1)
                << each.name() << from;
    }
}

TEST(overlay_change, reaches_nodes_that_were_down_or_partitioned) {
    bool cut = false;
    world_options options = starting_with("full-mesh");
    options.passes = [&](node_id from, node_id to) {
        return !cut || (from == node_id("n6")) == (to == node_id("n6"));
    };
    small_world it(
        nodes,
        [&](node& here) {
            here.spawn<recorder>("recorder");
            here.hooks().install("cut", [&](direction, const envelope& message) {
                return options.passes(message.link_from, message.link_to)
                           ? disposition::pass()
                           : disposition::drop("cut");
            });
        },
        options);
    it->run_for(5s);
    it.crash("n5");
    cut = true;
    it->links_changed();
    it->run_for(1s);
    change(it, "n1", "hyparview:active=3,passive=4");
    it->run_for(40s);
    EXPECT_EQ(it->find(node_id("n6"))->overlay().strategy(), nullptr);
    cut = false;
    it->links_changed();
    it.restart("n5");
    it->run_for(60s);
    expect_all_moved(it);
}

TEST(overlay_change, concurrent_changes_converge_on_one_overlay) {
    small_world it(
        nodes, [](node& here) { here.spawn<recorder>("recorder"); }, starting_with("full-mesh"));
    it->run_for(5s);
    change(it, "n1", "hyparview");
    change(it, "n6", "cyclon");
    it->run_for(60s);
    expect_all_moved(it);
}

TEST(overlay_change, that_is_invalid_reports_the_reason) {
    small_world it(
        nodes, [](node&) {}, starting_with("hyparview"));
    it->run_for(5s);
    node& here = *it->find(node_id("n1"));
    const auto why = [&](std::string_view overlay, const std::vector<peer_spec>& servers = {}) {
        const auto switched = switch_overlay(here, overlay, servers);
        return switched ? std::string() : switched.error();
    };
    EXPECT_THAT(why("torus"),
                testing::HasSubstr("expected one of full-mesh, client-server, static"));
    EXPECT_THAT(why("ring"), testing::HasSubstr("expected to go by full-mesh"));
    EXPECT_THAT(why("full-mesh", {contact_named("n1")}), testing::HasSubstr("has no servers"));
    EXPECT_THAT(why("client-server:server"), testing::HasSubstr("and who serves"));
    small_world plain(2, [](node&) {});
    EXPECT_FALSE(switch_overlay(*plain->find(node_id("n1")), "hyparview"));
}

}  // namespace overlay_change_test
