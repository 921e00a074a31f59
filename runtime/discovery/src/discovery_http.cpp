#include <curl/curl.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>

#include <partita/runtime/address.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/json.hpp>
#include <partita/text/quote.hpp>

#include "lookup.hpp"

namespace partita::detail {
namespace {

// ---- HTTP ----

constexpr std::size_t answer_bytes_max = std::size_t{64} << 20;

struct http_request {
    std::string url;
    std::string header{};        ///< `Name: value`, or empty
    std::string certificates{};  ///< PEM file of trusted CAs; empty: the system's
};

/// Takes ownership of an object of libcurl.
template <typename Handle, typename Release>
std::unique_ptr<Handle, Release> owned(Handle* handle, Release release) {
    return {handle, release};
}

std::size_t append_body(char* bytes, std::size_t size, std::size_t count, void* body) {
    auto& output = *static_cast<std::string*>(body);
    if (output.size() + size * count > answer_bytes_max) return 0;  // ends the transfer
    output.append(bytes, size * count);
    return size * count;
}

bool is_loopback_url(const std::string& url) {
    const auto parts = owned(curl_url(), curl_url_cleanup);
    char* text = nullptr;
    if (curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
        curl_url_get(parts.get(), CURLUPART_HOST, &text, 0) != CURLUE_OK)
        return false;
    const std::string host = lower_case(owned(text, curl_free).get());
    return host == "localhost" || host == "[::1]" ||
           (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

/// Runs the only transfer of `multi` to its end.
result<void> finish_transfer(CURLM* multi, duration timeout, const stop_signal* stop) {
    const deadline end(timeout);
    for (;;) {
        int count = 0;
        curl_multi_perform(multi, &count);
        const CURLMsg* const message = curl_multi_info_read(multi, &count);
        if (message != nullptr && message->msg == CURLMSG_DONE) {
            const CURLcode code = message->data.result;
            if (code == CURLE_OK) return {};
            return fail(error_code::unavailable, code == CURLE_WRITE_ERROR
                                                     ? "an answer of more than 64 MiB"
                                                     : curl_easy_strerror(code));
        }
        curl_waitfd stop_fd{stop != nullptr ? stop->descriptor() : -1, CURL_WAIT_POLLIN, 0};
        curl_multi_poll(multi, &stop_fd, stop != nullptr ? 1 : 0, end.milliseconds_left(), nullptr);
        if (end.passed())
            return fail(error_code::unavailable, "no answer within " + partita::to_text(timeout));
        if (stop_fd.revents != 0) return fail(error_code::unavailable, "stopped");
    }
}

/// Returns the body of a 200 response. Does not follow redirects. The error is one line, without
/// the URL: `no answer within 5s`.
result<std::string> http_get(const http_request& request, duration timeout,
                             const stop_signal* stop) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    const auto multi = owned(curl_multi_init(), curl_multi_cleanup);
    const auto easy = owned(curl_easy_init(), curl_easy_cleanup);
    if (ready != CURLE_OK || !multi || !easy) return fail(error_code::unavailable, "out of memory");
    std::string body;
    const auto headers =
        owned(request.header.empty() ? nullptr : curl_slist_append(nullptr, request.header.c_str()),
              curl_slist_free_all);
    curl_easy_setopt(easy.get(), CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(easy.get(), CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy.get(), CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(easy.get(), CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy.get(), CURLOPT_WRITEFUNCTION, &append_body);
    curl_easy_setopt(easy.get(), CURLOPT_WRITEDATA, &body);
    if (is_loopback_url(request.url)) curl_easy_setopt(easy.get(), CURLOPT_NOPROXY, "*");
    if (!request.certificates.empty()) {
        curl_easy_setopt(easy.get(), CURLOPT_CAINFO, request.certificates.c_str());
        curl_easy_setopt(easy.get(), CURLOPT_CAPATH, nullptr);  // exclude the system's CAs
    }
    curl_multi_add_handle(multi.get(), easy.get());
    const result<void> transfer = finish_transfer(multi.get(), timeout, stop);
    long status = 0;
    curl_easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
    curl_multi_remove_handle(multi.get(), easy.get());
    if (!transfer) return tl::unexpected(transfer.error());
    if (status == 200) return body;
    constexpr std::size_t excerpt_bytes = 200;
    return fail(error_code::unavailable,
                "status " + std::to_string(status) + ": " + without_controls(body, excerpt_bytes));
}

/// Percent-encodes text for a URL query.
std::string url_escaped(const std::string& text) {
    const auto escaped =
        owned(curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
    return escaped ? escaped.get() : "";
}

// ---- Kubernetes and Marathon ----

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

/// Returns the URL of the in-cluster API; empty outside a pod.
std::string cluster_api() {
    const std::string host = environment("KUBERNETES_SERVICE_HOST");
    const std::string port = environment("KUBERNETES_SERVICE_PORT");
    if (host.empty()) return "";
    return "https://" + to_text(socket_address{host, port.empty() ? "443" : port});
}

/// Rejects an empty list, and prefixes errors with the source.
lookup_result check_nodes(const discovery_source& source, lookup_result nodes) {
    const std::string name = "discovery " + to_text(discovery_options{.source = source}) + ": ";
    if (!nodes) return fail(nodes.error().code, name + nodes.error().message);
    if (nodes->empty()) return fail(error_code::not_found, name + "no running nodes");
    return nodes;
}

lookup_result running_pods(std::string_view json, std::uint16_t port) {
    return read_json(json, "the list of pods", {.noun = "an answer"}, [&](const json_reader& root) {
        std::vector<std::string> nodes;
        for (const json_reader& pod : root["items"].items()) {
            const bool is_ending = pod["metadata"].has("deletionTimestamp");
            const json_reader status = pod["status"];
            if (is_ending || !status.has("podIP") || status["phase"].text() != "Running") continue;
            nodes.push_back(to_text(socket_address{status["podIP"].text(), std::to_string(port)}));
        }
        return nodes;
    });
}

lookup_result running_tasks(std::string_view json, std::size_t port_index) {
    return read_json(
        json, "the list of tasks", {.noun = "an answer"}, [&](const json_reader& root) {
            std::vector<std::string> nodes;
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
                nodes.push_back(to_text(socket_address{task["host"].text(),
                                                       std::to_string(ports[port_index].count())}));
            }
            if (nodes.empty() && too_few_ports) {
                root["tasks"].refuse("no task has that host port: expected a port " +
                                     std::to_string(port_index) + ", found " +
                                     std::to_string(*too_few_ports) + " ports");
            }
            return nodes;
        });
}

}  // namespace

lookup_result look_up(const kubernetes_discovery& pods, duration timeout, const stop_signal* stop) {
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
        request.header = "Authorization: Bearer " + token;
        request.certificates = pods.account + "/ca.crt";
    }
    const auto read = [&](const std::string& json) { return running_pods(json, pods.port); };
    return check_nodes(pods, http_get(request, timeout, stop).and_then(read));
}

lookup_result look_up(const marathon_discovery& tasks, duration timeout, const stop_signal* stop) {
    const http_request request{tasks.api + "/v2/apps" + tasks.app + "/tasks",
                               "Accept: application/json"};
    const auto read = [&](const std::string& json) {
        return running_tasks(json, tasks.port_index);
    };
    return check_nodes(tasks, http_get(request, timeout, stop).and_then(read));
}

}  // namespace partita::detail
