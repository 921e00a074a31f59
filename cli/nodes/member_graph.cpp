#include <cli/nodes/member_graph.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <engine/wording/json_report.hpp>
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

/// `n2 n3 n4 n5 n6 n7 n8 n9 and 91 more`.
std::string abbreviated(const node_set& nodes) {
    constexpr std::size_t count_max = 8;
    if (nodes.size() <= count_max) return joined_names(nodes, &node_id::name, " ");
    const node_set first(nodes.begin(), std::next(nodes.begin(), count_max));
    return joined_names(first, &node_id::name, " ") + " and " +
           std::to_string(nodes.size() - count_max) + " more";
}

/// Maps each node that answered to the nodes that it can send to and that also answered.
using connection_graph = std::map<node_id, node_set>;

connection_graph graph_of(const cluster_view& cluster) {
    connection_graph graph;
    for (const member_view& each : cluster.views) graph.try_emplace(each.node);
    for (const member_view& each : cluster.views) {
        for (const node_id other : each.connected) {
            if (other != each.node && graph.contains(other)) graph[each.node].insert(other);
        }
    }
    return graph;
}

/// Returns the weakly connected components.
std::vector<node_set> components_of(const connection_graph& graph) {
    connection_graph links = graph;
    for (const auto& [node, peers] : graph) {
        for (const node_id each : peers) links[each].insert(node);
    }
    std::vector<node_set> components;
    while (!links.empty()) {
        node_set& component = components.emplace_back();
        for (node_set frontier{links.begin()->first}; !frontier.empty();) {
            const node_id current = frontier.extract(frontier.begin()).value();
            if (component.insert(current).second) frontier.merge(links.extract(current).mapped());
        }
    }
    return components;
}

using finding_list = std::vector<graph_finding>;

void find_silent(const cluster_view& cluster, finding_list& problems) {
    for (const node_id each : cluster.silent) {
        node_set observers;
        for (const member_view& view : cluster.views) {
            if (std::ranges::count(view.members, each) + std::ranges::count(view.connected, each) !=
                0)
                observers.insert(view.node);
        }
        problems.push_back(
            {"silent", each.name(),
             each.name() + " does not answer but is known to " + abbreviated(observers)});
    }
}

void find_parts(const connection_graph& graph, finding_list& problems) {
    std::vector<node_set> parts = components_of(graph);
    if (parts.size() < 2) return;
    const auto is_single = [](const node_set& part) { return part.size() == 1; };
    for (const node_set& each : parts) {
        if (!is_single(each)) continue;
        const std::string name = each.begin()->name();
        problems.push_back({"isolated", name, name + " is isolated: it has no connections"});
    }
    std::erase_if(parts, is_single);
    if (parts.size() < 2) return;
    for (const node_set& each : parts) {
        problems.push_back(
            {"apart", each.begin()->name(), "connected only to each other: " + abbreviated(each)});
    }
}

/// Reports each pair once, under the node with the most pairs: the likely cause.
void find_one_sided(const connection_graph& graph, finding_list& problems) {
    enum class direction : bool { sees, is_seen };
    std::map<std::pair<direction, node_id>, node_set> pairs;
    for (const auto& [node, others] : graph) {
        for (const node_id each : others) {
            if (graph.at(each).contains(node)) continue;
            pairs[{direction::sees, node}].insert(each);
            pairs[{direction::is_seen, each}].insert(node);
        }
    }
    while (!pairs.empty()) {
        const auto worst =
            std::ranges::max_element(pairs, {}, [](const auto& it) { return it.second.size(); });
        const auto [key, others] = *worst;
        pairs.erase(worst);
        if (others.empty()) continue;
        const auto& [side, node] = key;
        const bool sees = side == direction::sees;
        for (const node_id each : others)
            pairs[{sees ? direction::is_seen : direction::sees, each}].erase(node);
        problems.push_back({"one-sided", node.name(),
                            node.name() + (sees ? " sees " : " is seen by ") + abbreviated(others) +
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
             node.name() + " is running but is not in the view of " + abbreviated(observers)});
    }
}

}  // namespace

void merge(cluster_view& cluster, const cluster_view& more) {
    const auto answered = [&](node_id node) {
        return std::ranges::count(cluster.views, node, &member_view::node) != 0;
    };
    for (const member_view& each : more.views) {
        if (!answered(each.node)) cluster.views.push_back(each);
    }
    for (const node_id each : more.silent) {
        if (std::ranges::count(cluster.silent, each) == 0) cluster.silent.push_back(each);
    }
    std::erase_if(cluster.silent, answered);
}

std::vector<graph_finding> findings_in(const cluster_view& cluster) {
    const connection_graph graph = graph_of(cluster);
    finding_list found;
    find_silent(cluster, found);
    find_parts(graph, found);
    find_one_sided(graph, found);
    find_unknown(cluster, found);
    return found;
}

std::string graph_text(const cluster_view& cluster) {
    const connection_graph graph = graph_of(cluster);
    const node_set silent(cluster.silent.begin(), cluster.silent.end());
    std::map<node_id, std::string> lines;
    for (const member_view& view : cluster.views) {
        const node_id node = view.node;
        node_set others = graph.at(node);
        for (const node_id each : view.connected) {
            if (silent.contains(each)) others.insert(each);
        }
        node_set missing;
        for (const auto& [each, peers] : graph) {
            if (each != node && !others.contains(each)) missing.insert(each);
        }
        // In a nearly full mesh, list only the exceptions.
        const bool nearly_all = others.size() > 8 && missing.size() < others.size() / 2;
        lines[node] = others.empty()    ? "no connections"
                      : !nearly_all     ? abbreviated(others)
                      : missing.empty() ? "all " + std::to_string(others.size()) + " others"
                                        : "all others but " + abbreviated(missing);
    }
    for (const node_id each : cluster.silent) lines[each] = "(does not answer)";
    std::string text;
    for (const auto& [node, line] : lines) text += node.name() + ": " + line + "\n";
    return text;
}

std::string graph_dot(const cluster_view& cluster) {
    const connection_graph graph = graph_of(cluster);
    // Graphviz quotes like JSON for all characters allowed in a name.
    const auto quoted = [](node_id node) { return json_quoted(node.name()); };
    std::string text = "digraph members {\n";
    for (const auto& [node, others] : graph) {
        text += "  " + quoted(node) + ";\n";
        for (const node_id each : others) {
            const bool both = graph.at(each).contains(node);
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
