#include <cli/nodes/node_watch.hpp>

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <prometheus/metric_family.h>

#include <cmath>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {

// ---- counters ----------------------------------------------------------------------------------

event_id node_watch::record(const trace_event& event) {
    if (event.kind == event_kind::failure || event.kind == event_kind::bound) {
        complain(event.node.name() + ": " + std::string(event.text));
    }
    if (!stores_trace_ && !counts_traffic_) return {};
    const std::lock_guard guard(mutex_);
    if (counts_traffic_) count(event);
    if (!stores_trace_) return {};
    if (trace_.size() >= events_max) {
        ++discarded_;
        return {};
    }
    if (!start_time_) start_time_ = event.at;
    trace_event relative = event;
    relative.at = time_point(event.at - *start_time_);
    return trace_.append(relative);
}

void node_watch::count(const trace_event& event) {
    if (event.kind == event_kind::drop) {
        // A reason may contain text from a peer, so bound their number.
        const std::string reason(event.text);
        const bool has_slot = totals_.drops.contains(reason) || totals_.drops.size() < reasons_max;
        ++totals_.drops[has_slot ? reason : "other"];
        return;
    }
    const bool outbound = event.kind == event_kind::send;
    const bool inbound = event.kind == event_kind::deliver && event.message != nullptr &&
                         event.message->link_from != node_id{};
    if (!outbound && !inbound) return;
    const std::string_view name = event.message->channel.name;
    auto& by_channel = outbound ? totals_.sent : totals_.received;
    traffic& counts = by_channel[name.empty() ? "default" : std::string(name)];
    ++counts.messages;
    counts.bytes += event.message->payload.size();
}

std::string node_watch::text() {
    const std::lock_guard guard(mutex_);
    std::string lines;
    for (const traced_event& each : trace_.events()) lines += trace_.line(each) + "\n";
    if (discarded_ != 0) lines += std::to_string(discarded_) + " more events were discarded\n";
    return lines;
}

node_watch::totals node_watch::current_totals() {
    const std::lock_guard guard(mutex_);
    return totals_;
}

// ---- health line -------------------------------------------------------------------------------

namespace {

struct node_view {
    std::size_t members = 0;
    std::size_t connected = 0;
};

/// Returns zeros once the node has stopped.
node_view view_of(socket_node& local) {
    node_view view;
    (void)local.run([&](node& here) { view = {here.members().size(), here.connected().size()}; });
    return view;
}

}  // namespace

std::string health_line::next(socket_node& local, node_watch& watch, duration since_last) {
    const node_view now = view_of(local);
    const socket_node::counters counts = local.count();
    std::uint64_t dropped = 0;
    for (const auto& [reason, count] : watch.current_totals().drops) dropped += count;
    const double seconds = std::chrono::duration<double>(since_last).count();
    const auto rate = [&](std::uint64_t all, std::uint64_t before) {
        return std::to_string(std::llround(static_cast<double>(all - before) / seconds));
    };
    const std::string line =
        std::to_string(now.members) + " members, " + std::to_string(now.connected) +
        " connected, " + rate(counts.messages_received, last_.messages_received) +
        " messages/s in, " + rate(counts.messages_sent, last_.messages_sent) + " out, " +
        std::to_string(counts.queued_bytes) + " B waiting, " + std::to_string(dropped) + " dropped";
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
    node_metrics(socket_node& local, node_watch& watch) : node_(local), watch_(watch) {}

    [[nodiscard]] std::vector<MetricFamily> Collect() const override {
        std::vector<MetricFamily> all;
        const node_view view = view_of(node_);
        const socket_node::counters now = node_.count();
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
        counter("partita_connections_accepted_total", "Connections accepted", now.accepted);
        counter("partita_connections_refused_total",
                "Connections refused by the handshake or a limit", now.refused);
        counter("partita_connections_malformed_total", "Connections closed after a malformed frame",
                now.malformed);
        const node_watch::totals totals = watch_.current_totals();
        add_traffic(all, "sent", totals.sent);
        add_traffic(all, "received", totals.received);
        MetricFamily& drops = family(all, "partita_messages_dropped_total",
                                     "Messages lost on this node", MetricType::Counter);
        for (const auto& [reason, count] : totals.drops) add(drops, {{"reason", reason}}, count);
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

    socket_node& node_;
    node_watch& watch_;
};

}  // namespace

struct metrics_server::exposer {
    // An idle client holds a thread until the timeout. It must not block other clients, which use
    // these metrics as a liveness check.
    exposer(const std::string& address, socket_node& local, node_watch& watch)
        : metrics(std::make_shared<node_metrics>(local, watch)),
          server(std::vector<std::string>{"listening_ports", address, "num_threads", "8",
                                          "request_timeout_ms", "1000"}) {
        server.RegisterCollectable(metrics);
    }
    std::shared_ptr<prometheus::Collectable> metrics;
    prometheus::Exposer server;
};

metrics_server::metrics_server(const std::string& address, socket_node& local, node_watch& watch) {
    try {
        exposer_ = std::make_unique<exposer>(address, local, watch);
    } catch (const std::exception&) {
        throw failure("--metrics " + shown(address) + ": cannot listen; expected a free HOST:PORT");
    }
}
metrics_server::~metrics_server() = default;

}  // namespace partita::cli
