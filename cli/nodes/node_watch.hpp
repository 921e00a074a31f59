#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <partita/runtime/socket_node.hpp>
#include <partita/sim/trace.hpp>

namespace partita::cli {

/// Observes a running node. Optionally stores its trace and counts traffic and drops. Prints
/// application failures immediately. Thread-safe.
class node_watch final : public observer {
   public:
    /// The overhead is negligible if both are false.
    node_watch(bool stores_trace, bool counts_traffic)
        : stores_trace_(stores_trace), counts_traffic_(counts_traffic) {}

    event_id record(const trace_event&) override;
    /// Returns the stored trace.
    [[nodiscard]] std::string text();

    struct traffic {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;  ///< of their payloads
    };
    struct totals {
        std::map<std::string, traffic> sent;         ///< by channel; the unnamed one is `default`
        std::map<std::string, traffic> received;     ///< by channel
        std::map<std::string, std::uint64_t> drops;  ///< by reason
    };
    [[nodiscard]] totals current_totals();

   private:
    /// Bounds on the memory of a long-running node.
    static constexpr std::uint64_t events_max = 1'000'000;
    static constexpr std::size_t reasons_max = 100;

    void count(const trace_event&);

    const bool stores_trace_;
    const bool counts_traffic_;
    std::mutex mutex_;
    std::optional<time_point> start_time_;  // time of the first event
    trace trace_;
    std::uint64_t discarded_ = 0;
    totals totals_;
};

/// Formats `3 members, 2 connected, 120 messages/s in, 118 out, 0 B waiting, 4 dropped`. Rates
/// cover the time since the previous line.
class health_line {
   public:
    [[nodiscard]] std::string next(socket_node&, node_watch&, duration since_last);

   private:
    socket_node::counters last_;
};

/// Serves metrics in Prometheus text format at http://HOST:PORT/metrics until destroyed. The node
/// and the watch must outlive it. Throws failure if it cannot listen.
class metrics_server {
   public:
    metrics_server(const std::string& address, socket_node&, node_watch&);
    ~metrics_server();
    metrics_server(const metrics_server&) = delete;
    metrics_server& operator=(const metrics_server&) = delete;

   private:
    struct exposer;
    std::unique_ptr<exposer> exposer_;
};

}  // namespace partita::cli
