#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <functional>
#include <thread>

#include <partita/discovery/discovery.hpp>

namespace discovery_http_test {

using namespace std::chrono_literals;
using partita::discover;
using partita::discovery_options;
using partita::parse_discovery;
using addresses = std::vector<std::string>;

/// Passes the first line of each request to a function that returns the whole response. An empty
/// response keeps the client waiting.
class http_server {
   public:
    using answer_function = std::function<std::string(const std::string& question)>;
    explicit http_server(answer_function answer) : answer_(std::move(answer)) {
        listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        sockaddr_in here{};
        here.sin_family = AF_INET;
        here.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof here;
        EXPECT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&here), size), 0);
        EXPECT_EQ(listen(listener_, 8), 0);
        EXPECT_EQ(getsockname(listener_, reinterpret_cast<sockaddr*>(&here), &size), 0);
        port_ = ntohs(here.sin_port);
        thread_ = std::thread([this] { serve(); });
    }
    ~http_server() {
        ends_ = true;
        thread_.join();
        close(listener_);
    }
    http_server(const http_server&) = delete;
    http_server& operator=(const http_server&) = delete;

    [[nodiscard]] std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }

   private:
    void serve() {
        while (!ends_) {
            pollfd waiting{listener_, POLLIN, 0};
            if (poll(&waiting, 1, 20) <= 0) continue;
            const int one = accept(listener_, nullptr, nullptr);
            std::array<char, 4096> bytes{};
            const ssize_t count = recv(one, bytes.data(), bytes.size(), 0);
            const std::string question(bytes.data(),
                                       static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
            const std::string answer = answer_(question.substr(0, question.find('\r')));
            while (answer.empty() && !ends_) std::this_thread::sleep_for(5ms);
            (void)send(one, answer.data(), answer.size(), MSG_NOSIGNAL);
            close(one);
        }
    }

    answer_function answer_;
    std::atomic<bool> ends_ = false;
    int listener_ = -1;
    int port_ = 0;
    std::thread thread_;
};

std::string response(const std::string& status, const std::string& body) {
    return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) +
           "\r\nConnection: close\r\n\r\n" + body;
}

discovery_options options_of(const std::string& text) {
    auto options = parse_discovery(text);
    EXPECT_TRUE(options) << (options ? "" : options.error());
    return options.value_or(discovery_options{});
}

std::string error_of(const std::string& text) {
    const auto found = discover(options_of(text));
    return found ? "found " + std::to_string(found->size()) : found.error();
}

// Shortened from what `kubectl get --raw` prints for three pods.
constexpr auto pods = R"({"kind":"PodList","apiVersion":"v1","metadata":{"resourceVersion":"9"},
"items":[
{"metadata":{"name":"kv-1","labels":{"app":"kv"}},"status":{"phase":"Running","podIP":"10.1.0.8"}},
{"metadata":{"name":"kv-0"},"status":{"phase":"Running","podIP":"10.1.0.7"}},
{"metadata":{"name":"kv-2","deletionTimestamp":"2026-12-18T10:00:00Z"},"status":{"phase":"Running","podIP":"10.1.0.9"}},
{"metadata":{"name":"kv-3"},"status":{"phase":"Running","podIP":"fd00::3"}},
{"metadata":{"name":"kv-4"},"status":{"phase":"Pending"}}]})";

TEST(discovery_http, kubernetes_returns_the_running_pods) {
    std::string request_line;
    http_server api([&](const std::string& question) {
        request_line = question;
        return response("200 OK", pods);
    });
    const auto found =
        discover(options_of("kubernetes:app=kv:9000@" + api.url() + "/namespace=shop"));
    ASSERT_TRUE(found) << found.error();
    EXPECT_EQ(*found, (addresses{"10.1.0.7:9000", "10.1.0.8:9000", "[fd00::3]:9000"}));
    EXPECT_EQ(request_line,
              "GET /api/v1/namespaces/shop/pods?fieldSelector=status.phase%3DRunning&labelSelector="
              "app%3Dkv HTTP/1.1");
}

TEST(discovery_http, a_local_api_is_queried_without_the_proxy) {
    const http_server proxy([](const std::string&) { return response("503 Unavailable", ""); });
    const http_server api([](const std::string&) { return response("200 OK", pods); });
    ::unsetenv("no_proxy");
    ::unsetenv("NO_PROXY");
    ::setenv("http_proxy", proxy.url().c_str(), 1);
    EXPECT_EQ(error_of("kubernetes:app=kv:9000@" + api.url()), "found 3");
    ::unsetenv("http_proxy");
}

TEST(discovery_http, a_label_selector_needs_no_equals_sign) {
    const http_server api([](const std::string&) { return response("200 OK", pods); });
    for (const std::string selector : {"tier in (a,b)", "partition", "!partition"})
        EXPECT_EQ(error_of("kubernetes:" + selector + ":9000@" + api.url()), "found 3");
}

TEST(discovery_http, marathon_returns_the_running_tasks) {
    std::string request_line;
    http_server api([&](const std::string& question) {
        request_line = question;
        return response("200 OK", R"({"tasks":[
{"id":"kv.1","host":"agent-2","ports":[31001,31002],"state":"TASK_RUNNING"},
{"id":"kv.2","host":"agent-1","ports":[31005,31006],"state":"TASK_STAGING"},
{"id":"kv.4","host":"agent-3","state":"TASK_RUNNING"},
{"id":"kv.3","host":"agent-1","ports":[31007,31008]}]})");
    });
    const auto found = discover(options_of("marathon:/shop/kv:1@" + api.url()));
    ASSERT_TRUE(found) << found.error();
    EXPECT_EQ(*found, (addresses{"agent-1:31008", "agent-2:31002"}));
    EXPECT_EQ(request_line, "GET /v2/apps/shop/kv/tasks HTTP/1.1");
    EXPECT_NE(error_of("marathon:/shop/kv:2@" + api.url()).find("expected a port 2, found 2 ports"),
              std::string::npos);
}

TEST(discovery_http, reports_errors_with_their_source) {
    http_server api([&](const std::string& question) {
        if (question.find("%3Dsecret") != std::string::npos)
            return response("403 Forbidden", R"({"message":"pods is forbidden"})");
        if (question.find("%3Dnone") != std::string::npos)
            return response("200 OK", R"({"items":[]})");
        if (question.find("%3Dsilent") != std::string::npos) return std::string();
        return response("200 OK", R"({"items":[{"status":)");
    });
    const auto error_with = [&](const std::string& label, const std::string& rest = "") {
        return error_of("kubernetes:app=" + label + ":9000@" + api.url() + rest);
    };
    const std::string location = "@" + api.url() + ": ";
    EXPECT_EQ(error_with("secret"), "discovery kubernetes:app=secret:9000" + location +
                                        R"(status 403: {"message":"pods is forbidden"})");
    EXPECT_EQ(error_with("none"),
              "discovery kubernetes:app=none:9000" + location + "no running nodes");
    EXPECT_NE(error_with("broken").find("the list of pods:1:"), std::string::npos);
    EXPECT_NE(error_with("silent", "/timeout=50ms").find("no answer within 50ms"),
              std::string::npos);
    const std::string stopped = http_server([](const std::string&) { return ""; }).url();
    EXPECT_NE(error_of("marathon:/kv@" + stopped).find("connect"), std::string::npos);
}

TEST(discovery_http, an_agent_stops_while_it_waits_for_an_answer) {
    std::atomic<bool> has_request = false;
    http_server api([&](const std::string&) {
        has_request = true;
        return std::string();
    });
    partita::discovery_agent agent(options_of("marathon:/kv@" + api.url() + "/timeout=1h"), {});
    while (!has_request) std::this_thread::sleep_for(1ms);
    // The destructor must not wait for the one-hour timeout, or the test hangs.
}

}  // namespace discovery_http_test
