#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <partita/sim/world.hpp>

namespace partita::bench {

struct walk {
    std::uint64_t steps = 0;
};
PARTITA_MESSAGE(walk, steps)

/// Forwards a random walk to one of five neighbours, and starts a new walk when one ends. Overlays
/// use such walks to shuffle their views.
struct walker {
    using accepts = messages<walk>;
    const std::vector<node_id>* nodes = nullptr;
    std::vector<node_id> neighbours{};

    void on_start(context& self) {
        while (neighbours.size() < 5)
            neighbours.push_back((*nodes)[self.random().below(nodes->size())]);
        forward_walk(self, 6);
    }
    void on_message(context& self, const walk& message) {
        forward_walk(self, message.steps == 1 ? 6 : message.steps - 1);
    }
    void forward_walk(context& self, std::uint64_t steps) {
        self.send(self.peer(neighbours[self.random().below(neighbours.size())]), walk{steps});
    }
};

/// Runs one random walk per actor indefinitely. Each actor has its own node.
class walks_world {
   public:
    explicit walks_world(std::size_t actors) : world_(make_options(), space_) {
        for (std::size_t number = 1; number <= actors; ++number)
            nodes_.emplace_back(std::string("n").append(std::to_string(number)));
        world_.start(nodes_, [this](node& here) { here.spawn<walker>("walker", &nodes_); });
    }
    void step() { world_.step(); }

   private:
    static world_options make_options() {
        world_options options;
        options.events_max = UINT64_MAX;
        options.detail = trace_detail::notes;
        options.numbers = false;
        return options;
    }

    std::vector<node_id> nodes_;
    workspace space_;
    world world_;
};

}  // namespace partita::bench
