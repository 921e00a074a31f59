#include "discovery_http.hpp"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <optional>

#include <partita/text/json.hpp>

#include "http_get.hpp"

namespace partita::detail {
namespace {

/// Returns the file without trailing newlines; empty if it is missing.
std::string content_of(const std::string& path) {
    std::ifstream file(path);
    std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    while (!text.empty() && text.back() == '\n') text.pop_back();
    return text;
}

std::string environment(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string host_in_url(const std::string& host) {
    return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

/// Returns the URL of the in-cluster API; empty outside a pod.
std::string cluster_api() {
    const std::string host = environment("KUBERNETES_SERVICE_HOST");
    const std::string port = environment("KUBERNETES_SERVICE_PORT");
    if (host.empty()) return "";
    return "https://" + host_in_url(host) + ":" + (port.empty() ? "443" : port);
}

template <typename Read>
lookup_result read_answer(std::string_view json, std::string_view source, const Read& read) {
    return read_json(json, source, {.noun = "an answer"}, [&](const json_reader& root) {
        std::vector<std::string> nodes;
        read(root, nodes);
        return nodes;
    });
}

/// Rejects an empty list, and prefixes errors with the source.
lookup_result check_nodes(const discovery_source& source, lookup_result nodes) {
    const std::string name = "discovery " + to_text(discovery_options{.source = source}) + ": ";
    if (!nodes) return fail(nodes.error().code, name + nodes.error().message);
    if (nodes->empty()) return fail(error_code::not_found, name + "no running nodes");
    return nodes;
}

lookup_result running_pods(std::string_view json, std::uint16_t port) {
    return read_answer(json, "the list of pods", [&](const json_reader& root, auto& nodes) {
        for (const json_reader& pod : root["items"].items()) {
            const bool is_ending = pod["metadata"].has("deletionTimestamp");
            const json_reader status = pod["status"];
            if (is_ending || !status.has("podIP") || status["phase"].text() != "Running") continue;
            nodes.push_back(host_in_url(status["podIP"].text()) + ":" + std::to_string(port));
        }
    });
}

lookup_result running_tasks(std::string_view json, std::size_t port_index) {
    return read_answer(json, "the list of tasks", [&](const json_reader& root, auto& nodes) {
        std::optional<std::size_t> too_few_ports;
        for (const json_reader& task : root["tasks"].items()) {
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
            root["tasks"].refuse("no task has that host port: expected a port " +
                                 std::to_string(port_index) + ", found " +
                                 std::to_string(*too_few_ports) + " ports");
        }
    });
}

}  // namespace

lookup_result discover_by_http(const kubernetes_discovery& pods, duration timeout,
                               const stop_signal* stop) {
    const std::string api = pods.api.empty() ? cluster_api() : pods.api;
    if (api.empty())
        return check_nodes(pods, fail(error_code::unavailable,
                                      "not running in a pod (KUBERNETES_SERVICE_HOST is not set): "
                                      "expected the address of an API after @"));
    std::string name_space = pods.name_space;
    if (name_space.empty()) name_space = content_of(pods.account + "/namespace");
    if (name_space.empty()) name_space = "default";
    http_request request;
    request.url = api + "/api/v1/namespaces/" + url_escaped(name_space) +
                  "/pods?fieldSelector=" + url_escaped("status.phase=Running") +
                  "&labelSelector=" + url_escaped(pods.selector);
    // The token is secret and rotates: read it each time and never send it in the clear.
    const std::string token = content_of(pods.account + "/token");
    if (api.starts_with("https://") && !token.empty()) {
        request.headers.push_back("Authorization: Bearer " + token);
        request.certificates = pods.account + "/ca.crt";
    }
    const auto answer = http_get(request, timeout, stop);
    return check_nodes(pods, answer ? running_pods(*answer, pods.port)
                                    : lookup_result(tl::unexpected(answer.error())));
}

lookup_result discover_by_http(const marathon_discovery& tasks, duration timeout,
                               const stop_signal* stop) {
    http_request request;
    request.url = tasks.api + "/v2/apps" + tasks.app + "/tasks";
    request.headers.emplace_back("Accept: application/json");
    const auto answer = http_get(request, timeout, stop);
    return check_nodes(tasks, answer ? running_tasks(*answer, tasks.port_index)
                                     : lookup_result(tl::unexpected(answer.error())));
}

}  // namespace partita::detail
