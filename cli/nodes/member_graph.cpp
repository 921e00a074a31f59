#include <cli/nodes/member_graph.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <cli/report/json_report.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>

namespace partita::cli {
namespace {

using node_set = std::set<node_id>;

struct view_report {
    const member_view& view;
    node_id node = view.node;
    std::string address = view.address;
    node_set members{view.members.begin(), view.members.end()};
    node_set connected{view.connected.begin(), view.connected.end()};
};
PARTITA_PARTIAL_MESSAGE(view_report, node, address, members, connected)

struct graph_report {
    const cluster_view& cluster;
    const std::vector<graph_finding>& findings;
    std::vector<view_report> nodes = reports_on<view_report>(cluster.views);
    node_set silent{cluster.silent.begin(), cluster.silent.end()};
};
PARTITA_PARTIAL_MESSAGE(graph_report, nodes, silent, findings)

/// An abbreviated list: `n2 n3 n4 n5 n6 n7 n8 n9 and 91 more`.
std::string some_of(const node_set& nodes) {
    constexpr std::size_t most = 8;
    if (nodes.size() <= most) return joined_names(nodes, &node_id::name, " ");
    const node_set first(nodes.begin(), std::next(nodes.begin(), most));
    return joined_names(first, &node_id::name, " ") + " and " +
           std::to_string(nodes.size() - most) + " more";
}

/// Connections between the nodes that answered, directed from sender to receiver.
class connection_graph {
   public:
    explicit connection_graph(const cluster_view& cluster) {
        for (const member_view& each : cluster.views) sees_[each.node];
        for (const member_view& each : cluster.views) {
            for (const node_id other : each.connected) {
                if (other != each.node && sees_.contains(other)) sees_[each.node].insert(other);
            }
        }
    }
    [[nodiscard]] const std::map<node_id, node_set>& sees() const { return sees_; }
    [[nodiscard]] bool sees(node_id one, node_id other) const {
        const auto found = sees_.find(one);
        return found != sees_.end() && found->second.contains(other);
    }
    /// Returns the weakly connected components.
    [[nodiscard]] std::vector<node_set> parts() const {
        std::map<node_id, node_set> links = sees_;
        for (const auto& [node, peers] : sees_) {
            for (const node_id each : peers) links[each].insert(node);
        }
        std::vector<node_set> all;
        node_set reached;
        for (const auto& [first, near] : links) {
            if (reached.contains(first)) continue;
            node_set part{first};
            for (std::vector<node_id> left{first}; !left.empty();) {
                const node_id current = left.back();
                left.pop_back();
                for (const node_id each : links[current]) {
                    if (part.insert(each).second) left.push_back(each);
                }
            }
            reached.insert(part.begin(), part.end());
            all.push_back(std::move(part));
        }
        return all;
    }

   private:
    std::map<node_id, node_set> sees_;
};

using finding_list = std::vector<graph_finding>;

void find_silent(const cluster_view& cluster, finding_list& problems) {
    for (const node_id each : cluster.silent) {
        node_set observers;
        for (const member_view& view : cluster.views) {
            const auto knows = [each](const std::vector<node_id>& nodes) {
                return std::find(nodes.begin(), nodes.end(), each) != nodes.end();
            };
            if (knows(view.members) || knows(view.connected)) observers.insert(view.node);
        }
        problems.push_back(
            {"silent", each.name(),
             each.name() + " does not answer but is known to " + some_of(observers)});
    }
}

void find_parts(const connection_graph& graph, finding_list& problems) {
    std::vector<node_set> parts = graph.parts();
    if (parts.size() < 2) return;
    const auto small = [](const node_set& part) { return part.size() == 1; };
    for (const node_set& each : parts) {
        if (!small(each)) continue;
        const std::string name = each.begin()->name();
        problems.push_back({"isolated", name, name + " is isolated: it has no connections"});
    }
    std::erase_if(parts, small);
    if (parts.size() < 2) return;
    for (const node_set& each : parts) {
        problems.push_back(
            {"apart", each.begin()->name(), "connected only to each other: " + some_of(each)});
    }
}

/// Reports each pair once, under the node with the most pairs: the likely cause.
void find_one_sided(const connection_graph& graph, finding_list& problems) {
    enum class way : bool { sees, is_seen };
    std::map<std::pair<way, node_id>, node_set> open;
    for (const auto& [node, others] : graph.sees()) {
        for (const node_id each : others) {
            if (graph.sees(each, node)) continue;
            open[{way::sees, node}].insert(each);
            open[{way::is_seen, each}].insert(node);
        }
    }
    while (!open.empty()) {
        const auto worst = std::max_element(
            open.begin(), open.end(),
            [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
        const auto [key, others] = *worst;
        open.erase(worst);
        if (others.empty()) continue;
        const auto& [side, node] = key;
        const bool sees = side == way::sees;
        for (const node_id each : others) open[{sees ? way::is_seen : way::sees, each}].erase(node);
        problems.push_back({"one-sided", node.name(),
                            node.name() + (sees ? " sees " : " is seen by ") + some_of(others) +
                                ", but not the reverse"});
    }
}

void find_unknown(const cluster_view& cluster, finding_list& problems) {
    std::map<node_id, node_set> unknown;
    for (const member_view& each : cluster.views) {
        if (!each.knows_all) continue;
        const node_set members(each.members.begin(), each.members.end());
        for (const member_view& other : cluster.views) {
            if (!members.contains(other.node)) unknown[other.node].insert(each.node);
        }
    }
    for (const auto& [node, observers] : unknown) {
        problems.push_back(
            {"unknown", node.name(),
             node.name() + " is running but is not in the view of " + some_of(observers)});
    }
}

}  // namespace

void merge(cluster_view& cluster, const cluster_view& more) {
    const auto answered = [&](node_id node) {
        return std::any_of(cluster.views.begin(), cluster.views.end(),
                           [node](const member_view& each) { return each.node == node; });
    };
    for (const member_view& each : more.views) {
        if (!answered(each.node)) cluster.views.push_back(each);
    }
    for (const node_id each : more.silent) {
        if (std::find(cluster.silent.begin(), cluster.silent.end(), each) == cluster.silent.end())
            cluster.silent.push_back(each);
    }
    std::erase_if(cluster.silent, answered);
}

std::vector<graph_finding> findings_in(const cluster_view& cluster) {
    const connection_graph graph(cluster);
    finding_list found;
    find_silent(cluster, found);
    find_parts(graph, found);
    find_one_sided(graph, found);
    find_unknown(cluster, found);
    return found;
}

namespace {

/// Maps each node to its connected peers that did not answer.
std::map<node_id, node_set> silent_neighbours(const cluster_view& cluster) {
    const node_set silent(cluster.silent.begin(), cluster.silent.end());
    std::map<node_id, node_set> all;
    for (const member_view& each : cluster.views) {
        for (const node_id other : each.connected) {
            if (silent.contains(other)) all[each.node].insert(other);
        }
    }
    return all;
}

}  // namespace

std::string graph_text(const cluster_view& cluster) {
    const connection_graph graph(cluster);
    std::map<node_id, node_set> silent = silent_neighbours(cluster);
    std::map<node_id, std::string> lines;
    for (const auto& [node, answering] : graph.sees()) {
        node_set others = answering;
        others.merge(silent[node]);
        node_set missing;
        for (const auto& [each, theirs] : graph.sees()) {
            if (each != node && !others.contains(each)) missing.insert(each);
        }
        // In a nearly full mesh, list only the exceptions.
        const bool nearly_all = others.size() > 8 && missing.size() < others.size() / 2;
        lines[node] = others.empty()    ? "no connections"
                      : !nearly_all     ? some_of(others)
                      : missing.empty() ? "all " + std::to_string(others.size()) + " others"
                                        : "all others but " + some_of(missing);
    }
    for (const node_id each : cluster.silent) lines[each] = "(does not answer)";
    std::string text;
    for (const auto& [node, line] : lines) text += node.name() + ": " + line + "\n";
    return text;
}

std::string graph_dot(const cluster_view& cluster) {
    const connection_graph graph(cluster);
    // Graphviz quotes like JSON for all characters allowed in a name.
    const auto quoted = [](node_id node) { return json_quoted(node.name()); };
    std::string text = "digraph members {\n";
    for (const auto& [node, others] : graph.sees()) {
        text += "  " + quoted(node) + ";\n";
        for (const node_id each : others) {
            const bool both = graph.sees(each, node);
            if (both && each < node) continue;
            text += "  " + quoted(node) + " -> " + quoted(each) +
                    (both ? " [dir=both];\n" : " [color=red];\n");
        }
    }
    for (const node_id each : cluster.silent) text += "  " + quoted(each) + " [style=dashed];\n";
    return text + "}\n";
}

std::string graph_json(const cluster_view& cluster, const std::vector<graph_finding>& findings) {
    return as_json(graph_report{cluster, findings});
}

}  // namespace partita::cli
