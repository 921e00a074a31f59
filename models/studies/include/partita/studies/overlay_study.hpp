#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <partita/runtime/overlay.hpp>
#include <partita/runtime/plumtree.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/sim/world.hpp>
#include <partita/studies/view_graph.hpp>
#include <partita/text/digest_table.hpp>

namespace partita {

struct overlay_study_options {
    std::size_t nodes = 10'000;
    overlay_factory overlay;
    std::uint64_t seed = 1;
    duration cycle = std::chrono::seconds(10);  ///< the overlay's maintenance period
    latency_model latency = constant_latency{};
    /// A flood ends after this long without a delivery. Must exceed the message latency.
    duration silence = std::chrono::milliseconds(20);
    std::function<void(node&)> start{};  ///< spawns additional actors on each node
    broadcast_options broadcast{};
};

/// A world of nodes that run only an overlay, for reproducing published measurements.
class overlay_study {
   public:
    explicit overlay_study(const overlay_study_options&);
    ~overlay_study();

    /// Nodes join one at a time, `pause` apart, through the first node or a random member.
    enum class contact : std::uint8_t { first, any };
    void join_all(contact = contact::first, duration pause = std::chrono::milliseconds(5));
    /// Like join_all(), but stops when `nodes` nodes have joined.
    void join_up_to(std::size_t nodes, contact = contact::first,
                    duration pause = std::chrono::milliseconds(5));
    void run(std::size_t cycles) { run_for(static_cast<std::int64_t>(cycles) * options_.cycle); }
    void run_for(duration time) { world_.run_for(time); }
    /// Crashes a share or a number of the live nodes at once, chosen at random.
    void crash(double share);
    void crash_some(std::size_t nodes);

    /// Returns the neighbours of each live node.
    [[nodiscard]] view_graph views();
    /// Returns each live node's known() peers. Requires: the overlay uses a membership strategy.
    [[nodiscard]] view_graph known();
    /// Returns the number of live nodes.
    [[nodiscard]] std::size_t up();
    /// Returns, by node index, whether the node is down.
    [[nodiscard]] std::vector<bool> gone();

    /// In a flood, every node forwards the message to all neighbours except its sender.
    struct flood_result {
        std::size_t delivered = 0;  ///< nodes, the sender included
        std::size_t messages = 0;
        std::size_t hops = 0;  ///< the maximum over all first deliveries
        /// The sender of each node's first copy: the spanning tree of the flood. The source is its
        /// own parent; nodes that missed the message have `unreached`.
        std::vector<view_graph::place> parents{};
        [[nodiscard]] double redundancy() const {
            return static_cast<double>(messages) / static_cast<double>(delivered - 1) - 1;
        }
    };
    /// Returns a random live node.
    [[nodiscard]] view_graph::place any_up();
    /// Floods from any_up() and runs until no copy is in flight.
    [[nodiscard]] flood_result flood() { return flood(any_up()); }
    /// Requires: `source` is up.
    [[nodiscard]] flood_result flood(view_graph::place source);
    /// The result of context::broadcast, which uses trees on overlays with partial views.
    struct broadcast_result : flood_result {
        std::size_t announced = 0;  ///< i_have
        std::size_t asked = 0;      ///< graft
        std::size_t refused = 0;    ///< prune
    };
    /// Broadcasts and runs until no copy has been sent for `silence`.
    [[nodiscard]] broadcast_result broadcast(view_graph::place source, duration silence);
    /// Like the above, but waits long enough for grafts to complete.
    [[nodiscard]] broadcast_result broadcast(view_graph::place source) {
        return broadcast(source, patience());
    }
    [[nodiscard]] broadcast_result broadcast() { return broadcast(any_up()); }
    [[nodiscard]] duration patience() const {
        return options_.silence + 2 * options_.broadcast.graft_after;
    }
    /// Returns the mean share of live nodes that a flood reaches.
    [[nodiscard]] double reliability(std::size_t floods);

    [[nodiscard]] world& nodes() { return world_; }
    [[nodiscard]] const std::vector<node_id>& names() const { return names_; }
    [[nodiscard]] random_source& random() { return random_; }

   private:
    class flooder;
    class watcher;
    [[nodiscard]] view_graph::place place_of(node_id id) const { return *places_.find(id.bits()); }

    overlay_study_options options_;
    std::unique_ptr<watcher> watcher_;
    workspace space_;
    world world_;
    std::vector<node_id> names_;
    digest_table<view_graph::place> places_;  // by the bits of the node
    std::size_t joined_ = 1;
    random_source random_;
    flood_result flood_;
    std::uint64_t floods_ = 0;
};

}  // namespace partita
