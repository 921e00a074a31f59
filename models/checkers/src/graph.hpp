#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "report.hpp"
#include "value_numbers.hpp"

namespace partita::detail {

/// A set of edge kinds, a bit each.
using edge_kinds = std::uint32_t;

/// `earlier` precedes `later`. The caller defines the meaning of `kind` and `reason`.
struct graph_edge {
    std::uint32_t earlier = 0;
    std::uint32_t later = 0;
    edge_kinds kind = 0;  ///< one bit
    std::uint32_t reason = none;
};
using graph_edges = std::vector<graph_edge>;

/// A directed graph with labelled edges, laid out by their earlier nodes.
class relation_graph {
   public:
    relation_graph(std::size_t nodes, const graph_edges&);

    [[nodiscard]] std::uint32_t nodes() const {
        return static_cast<std::uint32_t>(first_.size()) - 1;
    }
    [[nodiscard]] const graph_edges& edges() const { return edges_; }
    [[nodiscard]] std::span<const graph_edge> edges_from(std::uint32_t node) const {
        return {edges_.data() + first_[node], edges_.data() + first_[node + 1]};
    }

   private:
    std::vector<std::uint32_t> first_;
    graph_edges edges_;  // stably sorted by earlier node
};

/// The strongly connected components (Tarjan 1972).
struct strong_components {
    std::vector<std::uint32_t> component;  ///< by node
    std::vector<std::uint32_t> size;       ///< number of nodes, by component

    [[nodiscard]] bool acyclic() const { return size.size() == component.size(); }
    [[nodiscard]] bool cyclic(const graph_edge& edge) const {
        return component[edge.earlier] == component[edge.later] &&
               size[component[edge.earlier]] > 1;
    }
};
/// The result is invalid if the meter is spent.
[[nodiscard]] strong_components components_of(const relation_graph&, step_meter&);

/// Returns a topological order (Kahn 1962), which is incomplete if there is a cycle.
[[nodiscard]] std::vector<std::uint32_t> topological_order(const relation_graph&, step_meter&);

/// Returns an empty path if there is none or `first == last`.
[[nodiscard]] graph_edges shortest_path(const relation_graph&, std::uint32_t first,
                                        std::uint32_t last, step_meter&);

/// Returns a short cycle, with an edge of a `preferred` kind if possible. Empty if there is none.
[[nodiscard]] graph_edges short_cycle(const relation_graph&, edge_kinds preferred, step_meter&);

}  // namespace partita::detail
