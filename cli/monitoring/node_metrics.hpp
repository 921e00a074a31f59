#pragma once

#include <atomic>
#include <memory>
#include <string>

#include <cli/monitoring/node_watch.hpp>
#include <cli/monitoring/thread_monitor.hpp>
#include <partita/runtime/socket_node.hpp>

namespace partita::cli {

/// Where the figures of a node come from. None of them waits for a blocked thread.
struct metric_sources {
    socket_node& node;
    node_watch& watch;
    thread_monitor& threads;
    const std::atomic<bool>& is_recording;
};

/// Formats `3 members, 2 connected, 120 messages/s in, 118 out, 0 B waiting, 4 dropped`. Rates
/// cover the time since the previous line.
class health_line {
   public:
    [[nodiscard]] std::string next(const metric_sources&, duration since_last);

   private:
    socket_node::counters last_;
};

/// Serves metrics in Prometheus text format at http://HOST:PORT/metrics until destroyed. The
/// sources must outlive it. Throws failure if it cannot listen.
class metrics_server {
   public:
    metrics_server(const std::string& address, const metric_sources&);
    ~metrics_server();
    metrics_server(const metrics_server&) = delete;
    metrics_server& operator=(const metrics_server&) = delete;

   private:
    struct exposer;
    std::unique_ptr<exposer> exposer_;
};

}  // namespace partita::cli
