#include <cli/monitoring/node_metrics.hpp>

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <prometheus/metric_family.h>

#include <cmath>

#include <cli/report/failure.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

// ---- health line -------------------------------------------------------------------------------

std::string health_line::next(const metric_sources& sources, duration since_last) {
    const node_status now = sources.threads.status();
    const socket_node::counters counts = sources.node.count();
    std::uint64_t dropped = 0;
    for (const auto& [reason, count] : sources.watch.current_totals().drops) dropped += count;
    const double seconds = std::chrono::duration<double>(since_last).count();
    const auto rate = [&](std::uint64_t all, std::uint64_t before) {
        return std::to_string(std::llround(static_cast<double>(all - before) / seconds));
    };
    std::string line = std::to_string(now.members) + " members, " + std::to_string(now.connected) +
                       " connected, " + rate(counts.messages_received, last_.messages_received) +
                       " messages/s in, " + rate(counts.messages_sent, last_.messages_sent) +
                       " out, " + std::to_string(counts.queued_bytes) + " B waiting, " +
                       std::to_string(dropped) + " dropped";
    if (now.threads_blocked != 0)
        line += ", " + counted(now.threads_blocked, "thread") + " blocked";
    last_ = counts;
    return line;
}

// ---- metrics -----------------------------------------------------------------------------------

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

/// Queries the node on each scrape.
class node_metrics final : public prometheus::Collectable {
   public:
    explicit node_metrics(const metric_sources& sources) : sources_(sources) {}

    [[nodiscard]] std::vector<MetricFamily> Collect() const override {
        std::vector<MetricFamily> all;
        const node_status view = sources_.threads.status();
        const socket_node::counters now = sources_.node.count();
        const auto gauge = [&](const char* name, const char* help, std::uint64_t value) {
            add(family(all, name, help, MetricType::Gauge), {}, value);
        };
        const auto counter = [&](const char* name, const char* help, std::uint64_t value) {
            add(family(all, name, help, MetricType::Counter), {}, value);
        };
        gauge("partita_members", "Members in this node's view", view.members);
        gauge("partita_peers_connected", "Connected peers", view.connected);
        gauge("partita_connections", "Open inbound and outbound connections", now.connections);
        gauge("partita_queued_bytes", "Bytes queued for sending", now.queued_bytes);
        gauge("partita_mailbox_bytes", "Bytes waiting in the mailboxes of fibers",
              view.mailbox_bytes);
        gauge("partita_threads_blocked", "Threads that one handler has blocked for a second",
              view.threads_blocked);
        gauge("partita_recording", "1 while --record is writing", sources_.is_recording ? 1 : 0);
        counter("partita_connections_accepted_total", "Connections accepted", now.accepted);
        counter("partita_connections_refused_total",
                "Connections refused by the handshake or a limit", now.refused);
        counter("partita_connections_malformed_total", "Connections closed after a malformed frame",
                now.malformed);
        const node_watch::totals totals = sources_.watch.current_totals();
        add_traffic(all, "sent", totals.sent);
        add_traffic(all, "received", totals.received);
        add_by_reason(all, "partita_messages_dropped_total", "Messages lost on this node",
                      totals.drops);
        add_by_reason(all, "partita_messages_undelivered_total",
                      "Messages of the application that this node has dropped at a limit",
                      now.losses);
        return all;
    }

   private:
    using labels = std::vector<ClientMetric::Label>;

    static MetricFamily& family(std::vector<MetricFamily>& all, std::string name, std::string help,
                                MetricType type) {
        return all.emplace_back(MetricFamily{std::move(name), std::move(help), type, {}});
    }
    static void add(MetricFamily& metrics, labels tags, std::uint64_t value) {
        ClientMetric& metric = metrics.metric.emplace_back();
        metric.label = std::move(tags);
        metric.gauge.value = metric.counter.value = static_cast<double>(value);
    }
    static void add_by_reason(std::vector<MetricFamily>& all, const char* name, const char* help,
                              const auto& counts) {
        MetricFamily& metrics = family(all, name, help, MetricType::Counter);
        for (const auto& [reason, count] : counts) add(metrics, {{"reason", reason}}, count);
    }
    static void add_traffic(std::vector<MetricFamily>& all, const std::string& direction,
                            const std::map<std::string, node_watch::traffic>& by_channel) {
        const auto counter = [&](const std::string& name, const std::string& help, auto field) {
            MetricFamily& metrics =
                family(all, "partita_" + name + "_" + direction + "_total",
                       help + " " + direction + ", by channel", MetricType::Counter);
            for (const auto& [channel, counts] : by_channel)
                add(metrics, {{"channel", channel}}, counts.*field);
        };
        counter("messages", "Messages", &node_watch::traffic::messages);
        counter("payload_bytes", "Bytes of messages", &node_watch::traffic::bytes);
    }

    metric_sources sources_;
};

}  // namespace

struct metrics_server::exposer {
    // An idle client holds a thread until the timeout. It must not block other clients, which use
    // these metrics as a liveness check.
    exposer(const std::string& address, const metric_sources& sources)
        : metrics(std::make_shared<node_metrics>(sources)),
          server(std::vector<std::string>{"listening_ports", address, "num_threads", "8",
                                          "request_timeout_ms", "1000"}) {
        server.RegisterCollectable(metrics);
    }
    std::shared_ptr<prometheus::Collectable> metrics;
    prometheus::Exposer server;
};

metrics_server::metrics_server(const std::string& address, const metric_sources& sources) {
    try {
        exposer_ = std::make_unique<exposer>(address, sources);
    } catch (const std::exception&) {
        throw failure("--metrics " + shown(address) + ": cannot listen; expected a free HOST:PORT");
    }
}
metrics_server::~metrics_server() = default;

}  // namespace partita::cli
