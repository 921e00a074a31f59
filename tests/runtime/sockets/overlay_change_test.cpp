// Nodes on sockets that switch to another overlay under load.

#include <partita/runtime/overlay_change.hpp>

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <string>
#include <vector>

#include <socket_cluster.hpp>

namespace overlay_change_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct letter {
    std::uint32_t from = 0;
    std::uint32_t number = 0;
};
PARTITA_MESSAGE(letter, from, number)

constexpr std::uint32_t nodes = 4;
constexpr std::uint32_t message_count = 2'000;  // outlasts the old overlay

/// How often each message arrived, by sender.
using received = std::array<std::vector<std::atomic<int>>, nodes>;

node_id n(std::uint32_t number) { return node_id("n" + std::to_string(number + 1)); }

struct arrival_counter {
    using accepts = messages<letter>;
    received* here;
    void on_message(context&, const letter& it) { ++here->at(it.from).at(it.number); }
};

/// Counts down notifications.
struct down_counter {
    using accepts = messages<down>;
    std::atomic<int>* downs;
    void on_start(context& self) {
        for (std::uint32_t each = 0; each < nodes; ++each)
            if (n(each) != self.node()) self.monitor(actor_id::named(n(each), "postbox"));
    }
    void on_message(context&, const down&) { ++*downs; }
};

void send_messages(fiber_context& self, std::uint32_t from) {
    for (std::uint32_t number = 0; number < message_count; ++number) {
        for (std::uint32_t to = 0; to < nodes; ++to) {
            if (to == from) continue;
            self.send(actor_id::named(n(to), "postbox"), letter{from, number}, {.reliable = true});
        }
        self.sleep(7ms);
    }
}

TEST(overlay_change, on_sockets_loses_no_message_and_reports_no_node_down) {
    log_lines log;
    std::atomic<int> downs{0};
    std::vector<received> all(nodes);
    for (received& each : all)
        for (auto& from : each) from = std::vector<std::atomic<int>>(message_count);
    std::vector<std::unique_ptr<socket_node>> running;
    for (std::uint32_t each = 0; each < nodes; ++each) {
        std::vector<peer_spec> contacts;
        if (each != 0) contacts.push_back(contact_at(running.front()->self().address));
        running.push_back(opened(node_called(n(each).name(), log, contacts)));
    }
    for (std::uint32_t each = 0; each < nodes; ++each) {
        ASSERT_TRUE(eventually([&] {
            std::size_t connected = 0;
            running[each]->run([&](node& here) { connected = here.connected().size(); });
            return connected == nodes - 1;
        }));
    }
    const auto on_each = [&](const std::function<void(node&, std::uint32_t)>& action) {
        for (std::uint32_t each = 0; each < nodes; ++each)
            running[each]->run([&](node& here) { action(here, each); });
    };
    on_each([&](node& here, std::uint32_t node_index) {
        here.spawn_behaviour("postbox",
                             std::make_unique<detail::handler_behaviour<arrival_counter>>(
                                 arrival_counter{&all[node_index]}));
    });
    on_each([&](node& here, std::uint32_t) {
        here.spawn_behaviour(
            "", std::make_unique<detail::handler_behaviour<down_counter>>(down_counter{&downs}));
    });
    on_each([](node& here, std::uint32_t node_index) {
        here.spawn_fiber("writer",
                         [node_index](fiber_context& self) { send_messages(self, node_index); });
    });
    running[2]->run([](node& here) {
        const auto switched = switch_overlay(here, "hyparview:active=2,passive=4");
        EXPECT_TRUE(switched) << switched.error();
    });
    for (auto& each : running) {
        EXPECT_TRUE(eventually(
            [&] {
                overlay_state now;
                each->run([&](node& here) { now = overlay_state_of(here); });
                return !now.is_moving && now.overlay == "hyparview:active=2,passive=4";
            },
            60s));
    }
    const auto all_arrived_once = [&] {
        for (std::uint32_t node_index = 0; node_index < nodes; ++node_index) {
            for (std::uint32_t from = 0; from < nodes; ++from) {
                for (const auto& each : all[node_index][from])
                    if (node_index != from && each != 1) return false;
            }
        }
        return true;
    };
    EXPECT_TRUE(eventually(all_arrived_once, 60s));
    EXPECT_EQ(downs, 0) << log.text();
}

}  // namespace overlay_change_test
