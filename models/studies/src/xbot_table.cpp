// X-BOT on HyParView, as the paper describes it. We could not read its figures, so the accepted
// ranges come from an independent simulation. They check that neighbours get closer while the
// degree stays the same.

#include <cmath>
#include <memory>
#include <utility>

#include <partita/runtime/hyparview.hpp>
#include <partita/runtime/random_source.hpp>

#include "tables.hpp"

namespace partita {
namespace {

/// Returns the node's position in the unit square.
std::pair<double, double> position_of(node_id node) {
    const std::uint64_t bits = mix_bits(node.bits());
    constexpr double most = 4294967296;
    return {static_cast<double>(bits >> 32) / most, static_cast<double>(bits & 0xffffffff) / most};
}

double distance_between(node_id one, node_id other) {
    const auto [x, y] = position_of(one);
    const auto [other_x, other_y] = position_of(other);
    return std::hypot(x - other_x, y - other_y);
}

std::unique_ptr<overlay> make_node(const peer_spec& self, std::uint64_t incarnation) {
    hyparview_options options;
    options.xbot = true;
    auto strategy = std::make_unique<hyparview>(options);
    strategy->take_distances_from([here = self.id](const peer_address& peer) {
        constexpr double side = 1e9;  // nanoseconds
        return duration(static_cast<std::int64_t>(side * distance_between(here, peer.id)));
    });
    return make_strategy_overlay(std::move(strategy), self, incarnation, {});
}

}  // namespace

void make_xbot(const study_options& options) {
    overlay_study study(
        {.nodes = options.scaled(10'000), .overlay = make_node, .seed = options.seed});
    warm_up(study, 100);
    const view_graph views = study.views();
    double distance = 0;
    for (view_graph::place from = 0; from < views.size(); ++from) {
        for (const view_graph::place to : views.view(from))
            distance += distance_between(study.names()[from], study.names()[to]);
    }
    constexpr double mean_in_square = 0.5214;  // of two points at random
    const double cost = distance / static_cast<double>(views.edges()) / mean_in_square;
    options.add("length of a link, % of one at random", "", 25, 40, 100 * cost, 1);
    options.add("neighbours, mean", "5", 4.99, 5, views.mean_degree(), 4);
    options.add("links known to both ends, %", "100", 99.9, 100, 100 * views.symmetry(), 2);
    options.add("path length, mean", "", 6.3, 7.2, views.mean_path(30, study.random()), 3);
    options.add("flood: delivered, %", "100", 100, 100, 100 * study.reliability(5), 3);
}

}  // namespace partita
