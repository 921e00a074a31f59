#pragma once

#include <string>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

/// Pure functions that analyse and format the views of nodes for `partita members --graph`.
namespace partita::cli {

/// One node's view of its cluster.
struct member_view {
    node_id node;
    std::string address;             ///< advertised address; empty if unknown
    bool knows_all = true;           ///< whether `members` should be complete
    std::vector<node_id> members;    ///< itself included
    std::vector<node_id> connected;  ///< it can send to these now
    /// The names of the nodes above that do not fit in an id (see names.hpp).
    std::vector<std::string> long_names;
};
PARTITA_MESSAGE(member_view, node, address, knows_all, members, connected, long_names)

struct cluster_view {
    std::vector<member_view> views;  ///< each node once
    std::vector<node_id> silent;     ///< named by others; they do not answer
};
PARTITA_MESSAGE(cluster_view, views, silent)

/// Adds `more` to `cluster`. A node that answered in either is not silent.
void merge(cluster_view& cluster, const cluster_view& more);

/// A problem with one node.
struct graph_finding {
    std::string kind;         ///< silent, isolated, one-sided, unknown or apart
    std::string node;         ///< for `apart`, the first node of the component
    std::string explanation;  ///< a line
};
PARTITA_MESSAGE(graph_finding, kind, node, explanation)
/// Returns no findings if all nodes answer, the graph is connected, both ends know each connection,
/// and every view that should be complete is.
[[nodiscard]] std::vector<graph_finding> findings_in(const cluster_view&);

/// One line per node: `n1: n2 n3`.
[[nodiscard]] std::string graph_text(const cluster_view&);
/// Graphviz format. One-sided connections are red and silent nodes are dashed.
[[nodiscard]] std::string graph_dot(const cluster_view&);
[[nodiscard]] std::string graph_json(const cluster_view&, const std::vector<graph_finding>&);

}  // namespace partita::cli
