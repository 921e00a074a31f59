#include "graph.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

/// Number of cycles from which the shortest is chosen.
constexpr std::size_t cycles_max = 256;

/// Tarjan's algorithm with an explicit stack: long histories would overflow the call stack.
class component_finder {
   public:
    component_finder(const relation_graph& graph, step_meter& meter)
        : graph_(graph),
          meter_(meter),
          number_(graph.nodes(), none),
          low_(graph.nodes(), 0),
          followed_(graph.nodes(), 0) {
        result_.component.assign(graph.nodes(), none);
    }

    strong_components run() {
        for (std::uint32_t node = 0; node < graph_.nodes() && !meter_.spent(); ++node) {
            if (number_[node] == none) visit(node);
        }
        return std::move(result_);
    }

   private:
    void visit(std::uint32_t root) {
        enter(root);
        while (!calls_.empty()) {
            const std::uint32_t node = calls_.back();
            if (!meter_.spend()) return;
            const auto edges = graph_.edges_from(node);
            if (followed_[node] == edges.size()) {
                leave(node);
            } else {
                follow(edges[followed_[node]++]);
            }
        }
    }
    void enter(std::uint32_t node) {
        number_[node] = low_[node] = next_number_++;
        calls_.push_back(node);
        open_.push_back(node);
    }
    void follow(const graph_edge& edge) {
        if (number_[edge.later] == none) {
            enter(edge.later);
        } else if (result_.component[edge.later] == none) {
            low_[edge.earlier] = std::min(low_[edge.earlier], number_[edge.later]);
        }
    }
    void leave(std::uint32_t node) {
        calls_.pop_back();
        if (!calls_.empty()) low_[calls_.back()] = std::min(low_[calls_.back()], low_[node]);
        if (low_[node] == number_[node]) close(node);
    }
    void close(std::uint32_t root) {
        const auto component = static_cast<std::uint32_t>(result_.size.size());
        result_.size.push_back(0);
        for (std::uint32_t node = none; node != root; ++result_.size.back()) {
            node = open_.back();
            open_.pop_back();
            result_.component[node] = component;
        }
    }

    const relation_graph& graph_;
    step_meter& meter_;
    std::vector<std::uint32_t> number_;
    std::vector<std::uint32_t> low_;
    std::vector<std::uint32_t> followed_;  // how many edges of each node
    std::vector<std::uint32_t> calls_;
    std::vector<std::uint32_t> open_;
    std::uint32_t next_number_ = 0;
    strong_components result_;
};

}  // namespace

relation_graph::relation_graph(std::size_t nodes, const graph_edges& edges)
    : first_(nodes + 1, 0), edges_(edges.size()) {
    for (const graph_edge& edge : edges) ++first_[edge.earlier + 1];
    for (std::size_t node = 0; node < nodes; ++node) first_[node + 1] += first_[node];
    std::vector<std::uint32_t> next(first_.begin(), first_.end() - 1);
    for (const graph_edge& edge : edges) edges_[next[edge.earlier]++] = edge;
}

strong_components components_of(const relation_graph& graph, step_meter& meter) {
    return component_finder(graph, meter).run();
}

std::vector<std::uint32_t> sequence_of(const relation_graph& graph, step_meter& meter) {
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
