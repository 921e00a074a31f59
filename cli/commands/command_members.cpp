#include <algorithm>

#include <cli/nodes/asking.hpp>
#include <cli/nodes/member_graph.hpp>
#include <cli/nodes/security_arguments.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/runtime/client.hpp>
#include <partita/runtime/names.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct members_arguments {
    std::vector<std::string> addresses;
    bool graph = false;
    bool dot = false;
    bool json = false;
    duration timeout = 10s;
    client_arguments client;
};

/// Queries the node at `address` for its view.
tl::expected<cluster_view, std::string> view_from(const std::string& address,
                                                  const members_arguments& args,
                                                  client_options options) {
    options.address = address;
    options.connect_max = args.timeout;
    const auto node = client::open(options);
    if (!node) return tl::unexpected(node.error());
    // The node must answer before this client times out.
    const members_request request{args.graph || args.dot, args.timeout * 4 / 5};
    auto answer = (*node)->ask<cluster_view>(request, args.timeout);
    if (!answer) return tl::unexpected(address + ": " + answer.error());
    for (const member_view& each : answer->views) {
        for (const std::string& name : each.long_names) remember_name(name);
    }
    return std::move(*answer);
}

/// One line per member, such as `n2 connected`.
std::string members_text(const member_view& view) {
    std::string text = view.node.name() + " " + view.address + "\n";
    for (const node_id each : view.members) {
        if (each == view.node) continue;
        const bool up = std::ranges::count(view.connected, each) != 0;
        text += each.name() + (up ? " connected\n" : " not connected\n");
    }
    return text;
}

int show_graph(const cluster_view& cluster, const std::vector<graph_finding>& found,
               const members_arguments& args) {
    if (args.json) {
        print(graph_json(cluster, found) + "\n");
    } else if (args.dot) {
        print(graph_dot(cluster));
        for (const graph_finding& each : found) complain(each.explanation);
    } else {
        print(graph_text(cluster));
        for (const graph_finding& each : found) print(each.explanation + "\n");
    }
    return found.empty() ? exit_code::holds : exit_code::violated;
}

int show_members(const members_arguments& args) {
    const client_options options = args.client.connection_to({});
    const bool is_graph = args.graph || args.dot;
    if (!is_graph && args.addresses.size() > 1)
        throw failure("expected one HOST:PORT; several require --graph");
    cluster_view cluster;
    std::vector<std::string> errors;
    for (const std::string& each : args.addresses) {
        const auto answer = view_from(each, args, options);
        if (answer) merge(cluster, *answer);
        if (!answer) errors.push_back(answer.error());
    }
    if (cluster.views.empty()) throw failure(errors.front());
    if (is_graph) {
        std::vector<graph_finding> found = findings_in(cluster);
        for (const std::string& each : errors) found.push_back({"no-answer", "", each});
        return show_graph(cluster, found, args);
    }
    print(args.json ? graph_json(cluster, {}) + "\n" : members_text(cluster.views.front()));
    return exit_code::holds;
}

}  // namespace

void add_members(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("members", "Show the members and connections of a running cluster",
                   "127.0.0.1:9001 --graph");
    auto& args = command.runs<members_arguments>(invocation, show_members);
    command.words(
        {"ADDRESS", "", "HOST:PORT of a node; with --graph, several if one cannot reach all others",
         true},
        args.addresses);
    command.toggle("--graph",
                   "Query all nodes through this one; report isolated, one-sided or silent nodes "
                   "and exit 1 if there are any",
                   args.graph);
    command.toggle("--dot", "Like --graph, in Graphviz format", args.dot);
    command.duration({"--timeout", "DURATION", "How long to wait for the answers (default: 10s)"},
                     {1ms, 24h}, args.timeout);
    args.client.declare(command);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
