#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <partita/runtime/interposition.hpp>
#include <partita/sim/world.hpp>

namespace partita::bench {

struct ping {
    std::array<char, 64> body{};
};
PARTITA_MESSAGE(ping, body)
struct pong {
    std::array<char, 64> body{};
};
PARTITA_MESSAGE(pong, body)

/// Answers a ping with a pong and a pong with a ping; `sends_first` starts the exchange.
struct player {
    using accepts = messages<ping, pong>;
    actor_id peer;
    bool sends_first = false;

    void on_start(context& self) {
        if (sends_first) self.send(peer, ping{});
    }
    void on_message(context& self, const ping&) { self.send(self.sender(), pong{}); }
    void on_message(context& self, const pong&) { self.send(self.sender(), ping{}); }
};

/// Pairs of actors, each on its own node, that exchange messages indefinitely.
class ping_pong_world {
   public:
    struct options {
        std::size_t pairs = 1;
        bool fibers = false;
        bool interposer = false;      ///< every node has a hook that passes everything
        bool random_latency = false;  ///< one random number per message; uses the event heap
    };

    explicit ping_pong_world(const options& config)
        : options_(config), world_(make_world_options(config), space_) {
        std::vector<node_id> nodes;
        for (std::size_t number = 1; number <= 2 * config.pairs; ++number) {
            nodes.emplace_back(std::string("n").append(std::to_string(number)));
        }
        std::size_t started_count = 0;
        world_.start(nodes, [&](node& here) {
            const std::size_t index = started_count++;
            start(here, nodes[index ^ 1], index % 2 == 0);
        });
    }
    void step() { world_.step(); }

   private:
    static world_options make_world_options(const options& config) {
        world_options result;
        result.events_max = UINT64_MAX;
        result.detail = trace_detail::notes;
        if (config.random_latency) {
            result.latency =
                uniform_latency{std::chrono::microseconds(1), std::chrono::microseconds(2)};
        }
        return result;
    }
    void start(node& here, node_id peer_node, bool sends_first) const {
        if (options_.interposer) {
            here.hooks().install("pass",
                                 [](direction, const envelope&) { return disposition::pass(); });
        }
        const actor_id peer = actor_id::named(peer_node, "player");
        if (!options_.fibers) {
            here.spawn<player>("player", peer, sends_first);
            return;
        }
        here.spawn_fiber("player", [peer, sends_first](fiber_context& self) {
            sends_first ? send_pings(self, peer) : answer_pings(self);
        });
    }
    static void send_pings(fiber_context& self, actor_id peer) {
        for (;;) {
            self.send(peer, ping{});
            (void)self.receive<pong>();
        }
    }
    static void answer_pings(fiber_context& self) {
        for (;;) {
            (void)self.receive<ping>();
            self.send(self.sender(), pong{});
        }
    }

    options options_;
    workspace space_;
    world world_;
};

}  // namespace partita::bench
