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

node_watch::node_watch(bool keeps, bool counts) : keeps_(keeps), counts_(counts) {}

event_id node_watch::record(const trace_event& event) {
    if (event.kind == event_kind::failure || event.kind == event_kind::bound) {
        complain(event.node.name() + ": " + std::string(event.text));
    }
    if (!keeps_ && !counts_) return {};
    const std::lock_guard guard(mutex_);
    if (counts_) count(event);
    if (!keeps_) return {};
    if (trace_.size() >= events_max) {
        ++lost_;
        return {};
    }
    if (!begin_) begin_ = event.at;
    trace_event since = event;
    since.at = time_point(event.at - *begin_);
    return trace_.append(since);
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
    if (lost_ != 0) lines += std::to_string(lost_) + " more events were discarded\n";
    return lines;
}

node_watch::totals node_watch::current_totals() {
    const std::lock_guard guard(mutex_);
    return totals_;
}

node_view view_of(socket_node& local) {
    node_view view;
    (void)local.run([&](node& here) { view = {here.members().size(), here.connected().size()}; });
    return view;
}

// ---- health line -------------------------------------------------------------------------------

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
        traffic(all, "sent", totals.sent);
        traffic(all, "received", totals.received);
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
    static void traffic(std::vector<MetricFamily>& all, const std::string& way,
                        const std::map<std::string, node_watch::traffic>& by_channel) {
        MetricFamily messages{"partita_messages_" + way + "_total",
                              "Messages " + way + ", by channel",
                              MetricType::Counter,
                              {}};
        MetricFamily bytes{"partita_payload_bytes_" + way + "_total",
                           "Bytes of messages " + way + ", by channel",
                           MetricType::Counter,
                           {}};
        for (const auto& [channel, counts] : by_channel) {
            add(messages, {{"channel", channel}}, counts.messages);
            add(bytes, {{"channel", channel}}, counts.bytes);
        }
        all.push_back(std::move(messages));
        all.push_back(std::move(bytes));
    }

    socket_node& node_;
    node_watch& watch_;
};

}  // namespace

struct metrics_server::inside {
    // An idle client holds a thread until the timeout. It must not block other clients, which use
    // these metrics as a liveness check.
    inside(const std::string& address, socket_node& local, node_watch& watch)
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
        inside_ = std::make_unique<inside>(address, local, watch);
    } catch (const std::exception&) {
        throw failure("--metrics " + shown(address) + ": cannot listen; expected a free HOST:PORT");
    }
}
metrics_server::~metrics_server() = default;

}  // namespace partita::cli
