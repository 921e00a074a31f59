#include "graph.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

/// Number of cycles from which the shortest is chosen.
constexpr std::size_t cycles_max = 256;

}  // namespace

relation_graph::relation_graph(std::size_t nodes, const graph_edges& edges)
    : first_(nodes + 1, 0), edges_(edges.size()) {
    for (const graph_edge& edge : edges) ++first_[edge.earlier + 1];
    for (std::size_t node = 0; node < nodes; ++node) first_[node + 1] += first_[node];
    std::vector<std::uint32_t> next(first_.begin(), first_.end() - 1);
    for (const graph_edge& edge : edges) edges_[next[edge.earlier]++] = edge;
}

/// Uses an explicit stack: long histories would overflow the call stack.
strong_components components_of(const relation_graph& graph, step_meter& meter) {
    strong_components parts{std::vector<std::uint32_t>(graph.nodes(), none), {}};
    std::vector<std::uint32_t> number(graph.nodes(), none);
    std::vector<std::uint32_t> low(graph.nodes(), 0);
    std::vector<std::uint32_t> edges_followed(graph.nodes(), 0);
    std::vector<std::uint32_t> calls;
    std::vector<std::uint32_t> open;  // visited nodes without a component
    std::uint32_t next_number = 0;
    const auto enter = [&](std::uint32_t node) {
        number[node] = low[node] = next_number++;
        calls.push_back(node);
        open.push_back(node);
    };
    const auto leave = [&](std::uint32_t node) {
        calls.pop_back();
        if (!calls.empty()) low[calls.back()] = std::min(low[calls.back()], low[node]);
        if (low[node] != number[node]) return;
        const auto component = static_cast<std::uint32_t>(parts.size.size());
        parts.size.push_back(0);
        while (parts.component[node] == none) {
            parts.component[open.back()] = component;
            open.pop_back();
            ++parts.size.back();
        }
    };
    for (std::uint32_t root = 0; root < graph.nodes() && !meter.spent(); ++root) {
        if (number[root] == none) enter(root);
        while (!calls.empty() && meter.spend()) {
            const std::uint32_t node = calls.back();
            const auto edges = graph.edges_from(node);
            if (edges_followed[node] == edges.size()) {
                leave(node);
                continue;
            }
            const std::uint32_t next = edges[edges_followed[node]++].later;
            if (number[next] == none) {
                enter(next);
            } else if (parts.component[next] == none) {
                low[node] = std::min(low[node], number[next]);
            }
        }
    }
    return parts;
}

std::vector<std::uint32_t> topological_order(const relation_graph& graph, step_meter& meter) {
    std::vector<std::uint32_t> missing(graph.nodes(), 0);
    for (const graph_edge& edge : graph.edges()) ++missing[edge.later];
    std::vector<std::uint32_t> sequence;
    for (std::uint32_t node = 0; node < graph.nodes(); ++node) {
        if (missing[node] == 0) sequence.push_back(node);
    }
    for (std::size_t next = 0; next < sequence.size() && meter.spend(); ++next) {
        for (const graph_edge& edge : graph.edges_from(sequence[next])) {
            if (--missing[edge.later] == 0) sequence.push_back(edge.later);
        }
    }
    return sequence;
}

graph_edges shortest_path(const relation_graph& graph, std::uint32_t first, std::uint32_t last,
                          step_meter& meter) {
    std::vector<const graph_edge*> reached_by(graph.nodes(), nullptr);
    std::vector<std::uint32_t> open{first};
    for (std::size_t next = 0; next < open.size() && first != last && meter.spend(); ++next) {
        for (const graph_edge& edge : graph.edges_from(open[next])) {
            if (edge.later == first || reached_by[edge.later] != nullptr) continue;
            reached_by[edge.later] = &edge;
            open.push_back(edge.later);
            if (edge.later != last) continue;
            graph_edges path;
            for (std::uint32_t node = last; node != first; node = path.back().earlier) {
                path.push_back(*reached_by[node]);
            }
            std::reverse(path.begin(), path.end());
            return path;
        }
    }
    return {};
}

graph_edges short_cycle(const relation_graph& graph, edge_kinds preferred, step_meter& meter) {
    const strong_components parts = components_of(graph, meter);
    if (meter.spent() || parts.acyclic()) return {};
    graph_edges best;
    std::size_t attempts = 0;
    for (const edge_kinds kinds : {preferred, ~preferred}) {
        for (const graph_edge& edge : graph.edges()) {
            if ((edge.kind & kinds) == 0 || !parts.cyclic(edge)) continue;
            if (attempts++ == cycles_max || (!best.empty() && !meter.spend())) return best;
            graph_edges cycle = shortest_path(graph, edge.later, edge.earlier, meter);
            cycle.insert(cycle.begin(), edge);
            if (cycle.size() > 1 && (best.empty() || cycle.size() < best.size())) best = cycle;
        }
        if (!best.empty()) return best;
    }
    return best;
}

}  // namespace partita::detail
