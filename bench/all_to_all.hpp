#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <partita/sim/world.hpp>

namespace partita::bench {

struct token {
    std::uint64_t round = 0;
};
PARTITA_MESSAGE(token, round)

/// Sends to all other nodes each time it has received as many messages as it has peers.
struct gossiper {
    using accepts = messages<token>;
    std::size_t received_count = 0;

    void on_start(context& self) { broadcast(self); }
    void on_message(context& self, const token&) {
        if (++received_count % (self.members().size() - 1) == 0) broadcast(self);
    }
    static void broadcast(context& self) {
        for (const node_id member : self.members()) {
            if (member != self.node()) self.send(self.peer(member), token{});
        }
    }
};

/// Runs rounds indefinitely in which every actor sends to every other. sim_peer_simgrid.cpp has the
/// same workload.
class all_to_all_world {
   public:
    all_to_all_world(std::size_t actors, bool fibers) : world_(make_options(), space_) {
        std::vector<node_id> nodes;
        for (std::size_t number = 1; number <= actors; ++number) {
            nodes.emplace_back(std::string("n").append(std::to_string(number)));
        }
        world_.start(nodes, [fibers](node& here) {
            if (fibers) {
                here.spawn_fiber("gossiper", serve);
            } else {
                here.spawn<gossiper>("gossiper");
            }
        });
    }
    void step() { world_.step(); }

   private:
    static world_options make_options() {
        world_options options;
        options.events_max = UINT64_MAX;
        options.detail = trace_detail::notes;
        return options;
    }
    static void serve(fiber_context& self) {
        const std::size_t peer_count = self.members().size() - 1;
        for (;;) {
            gossiper::broadcast(self);
            for (std::size_t received_count = 0; received_count < peer_count; ++received_count)
                (void)self.receive<token>();
        }
    }

    workspace space_;
    world world_;
};

}  // namespace partita::bench
