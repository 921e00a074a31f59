#include "discovery_http.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include <partita/text/json.hpp>

#include "http_get.hpp"

namespace partita::detail {
namespace {

/// Empty if there is no such file; without the line break at its end.
std::string content_of(const std::string& path) {
    std::ifstream file(path);
    std::string all{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    while (!all.empty() && all.back() == '\n') all.pop_back();
    return all;
}

std::string environment(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string host_in_url(const std::string& host) {
    return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

/// Where the API of the cluster is for a process in a pod; empty outside.
std::string api_of_the_cluster() {
    const std::string host = environment("KUBERNETES_SERVICE_HOST");
    const std::string port = environment("KUBERNETES_SERVICE_PORT");
    if (host.empty()) return "";
    return "https://" + host_in_url(host) + ":" + (port.empty() ? "443" : port);
}

template <typename Read>
found_nodes read_answer(std::string_view json, std::string_view from, const Read& read) {
    std::vector<std::string> nodes;
    const auto done = read_json(json, from, {.noun = "an answer"}, [&](const json_reader& all) {
        read(all, nodes);
        return true;
    });
    if (!done) return tl::unexpected(done.error().message);
    return nodes;
}

/// With all that went wrong after the name of the source.
found_nodes finished(const discovery_source& source, found_nodes found) {
    const std::string name = "discovery " + to_text(discovery_options{.source = source}) + ": ";
    if (!found) return tl::unexpected(name + found.error());
    if (found->empty()) return tl::unexpected(name + "nothing runs there");
    std::sort(found->begin(), found->end());
    found->erase(std::unique(found->begin(), found->end()), found->end());
    return found;
}

}  // namespace

found_nodes running_pods(std::string_view json, std::uint16_t port) {
    return read_answer(json, "the list of pods", [&](const json_reader& all, auto& nodes) {
        for (const json_reader& pod : all["items"].items()) {
            const bool ends = pod["metadata"].has("deletionTimestamp");
            const json_reader status = pod["status"];
            if (ends || !status.has("podIP") || status["phase"].text() != "Running") continue;
            nodes.push_back(host_in_url(status["podIP"].text()) + ":" + std::to_string(port));
        }
    });
}

found_nodes running_tasks(std::string_view json, std::size_t port_index) {
    return read_answer(json, "the list of tasks", [&](const json_reader& all, auto& nodes) {
        std::optional<std::size_t> too_few_ports;
        for (const json_reader& task : all["tasks"].items()) {
            if (task.has("state") && task["state"].text() != "TASK_RUNNING") continue;
            const auto ports = task.has("ports") && !task["ports"].is_null()
                                   ? task["ports"].items()
                                   : std::vector<json_reader>{};
            if (port_index >= ports.size()) {  // on a container network, for example
                too_few_ports = ports.size();
                continue;
            }
            nodes.push_back(host_in_url(task["host"].text()) + ":" +
                            std::to_string(ports[port_index].count()));
        }
        if (nodes.empty() && too_few_ports) {
            all["tasks"].refuse("no task has that host port: expected a port " +
                                std::to_string(port_index) + ", found " +
                                std::to_string(*too_few_ports) + " ports");
        }
    });
}

found_nodes discover_by_http(const kubernetes_discovery& pods, duration timeout,
                             const stop_signal* stop) {
    const std::string api = pods.api.empty() ? api_of_the_cluster() : pods.api;
    if (api.empty())
        return finished(pods, tl::unexpected(std::string(
                                  "this is no pod (KUBERNETES_SERVICE_HOST is not set): expected "
                                  "the address of an API after @")));
    std::string name_space = pods.name_space;
    if (name_space.empty()) name_space = content_of(pods.account + "/namespace");
    if (name_space.empty()) name_space = "default";
    http_question asked;
    asked.url = api + "/api/v1/namespaces/" + url_escaped(name_space) +
                "/pods?fieldSelector=" + url_escaped("status.phase=Running") +
                "&labelSelector=" + url_escaped(pods.selector);
    // The account is a secret, and changes: it is read each time, and sent to nobody in the clear.
    const std::string token = content_of(pods.account + "/token");
    if (api.starts_with("https://") && !token.empty()) {
        asked.headers.push_back("Authorization: Bearer " + token);
        asked.certificates = pods.account + "/ca.crt";
    }
    const auto answer = http_get(asked, timeout, stop);
    return finished(pods, answer ? running_pods(*answer, pods.port)
                                 : found_nodes(tl::unexpected(answer.error())));
}

found_nodes discover_by_http(const marathon_discovery& tasks, duration timeout,
                             const stop_signal* stop) {
    http_question asked;
    asked.url = tasks.api + "/v2/apps" + tasks.app + "/tasks";
    asked.headers.emplace_back("Accept: application/json");
    const auto answer = http_get(asked, timeout, stop);
    return finished(tasks, answer ? running_tasks(*answer, tasks.port_index)
                                  : found_nodes(tl::unexpected(answer.error())));
}

}  // namespace partita::detail
