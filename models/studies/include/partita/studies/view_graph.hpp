#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <partita/runtime/random_source.hpp>

namespace partita {

/// A directed graph of nodes 0, 1, ..., with an edge from each node to each member of its view.
/// Direction affects the metrics: papers report path length and clustering of the undirected graph
/// (Voulgaris et al., JNSM 2005, section 5).
class view_graph {
   public:
    using place = std::uint32_t;
    explicit view_graph(std::vector<std::vector<place>> views);

    [[nodiscard]] std::size_t size() const { return views_.size(); }
    [[nodiscard]] const std::vector<place>& view(place node) const { return views_[node]; }
    /// Returns a copy with every edge in both directions.
    [[nodiscard]] view_graph undirected() const;
    /// Returns a copy in which the `down` nodes keep their indexes but have no edges.
    [[nodiscard]] view_graph without(const std::vector<bool>& down) const;

    [[nodiscard]] std::size_t edges() const;  ///< directed ones
    [[nodiscard]] double mean_degree() const;
    [[nodiscard]] std::vector<std::size_t> in_degrees() const;
    /// Returns the share of nodes with this out-degree.
    [[nodiscard]] double share_with_degree(std::size_t) const;
    /// Returns the share of edges whose reverse also exists.
    [[nodiscard]] double symmetry() const;

    /// distances() returns the hop count to each node, or `unreached` if there is no path.
    static constexpr std::uint32_t unreached = UINT32_MAX;
    [[nodiscard]] std::vector<std::uint32_t> distances(place source) const;
    /// Returns the mean distance from `sources` random nodes to all nodes that they reach.
    [[nodiscard]] double mean_path(std::size_t sources, random_source) const;
    /// Returns the sizes of the weakly connected components.
    [[nodiscard]] std::vector<std::size_t> parts() const;
    /// Returns the number of live nodes reached if each forwards a message once to `fanout` random
    /// members of its view, including those that are `down`.
    [[nodiscard]] std::size_t gossip(place source, std::size_t fanout,
                                     const std::vector<bool>& down, random_source&) const;
    /// Returns the mean clustering coefficient of nodes with at least two neighbours (Watts,
    /// Strogatz, 1998).
    [[nodiscard]] double clustering() const;

   private:
    std::vector<std::vector<place>> views_;  // in order
};

}  // namespace partita
