#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include <cli/monitoring/node_watch.hpp>
#include <partita/runtime/socket_node.hpp>

namespace partita::cli {

/// What only the threads of a node can read. A blocked thread contributes its last values.
struct node_status {
    std::size_t members = 0;
    std::size_t connected = 0;
    std::uint64_t mailbox_bytes = 0;
    std::size_t threads_blocked = 0;
};

/// Probes the threads of a node periodically, and logs the handlers that block them. The node and
/// the watch must outlive it.
class thread_monitor {
   public:
    thread_monitor(socket_node&, node_watch&, std::size_t threads);
    ~thread_monitor();
    thread_monitor(const thread_monitor&) = delete;
    thread_monitor& operator=(const thread_monitor&) = delete;

    /// Waits only briefly for a busy thread. Thread-safe.
    [[nodiscard]] node_status status();

   private:
    struct shared_state;
    void run();
    // These require the lock.
    void probe(std::size_t thread);
    /// Returns a line for the log, or nothing.
    [[nodiscard]] std::string examine(std::size_t thread);

    socket_node& node_;
    node_watch& watch_;
    std::shared_ptr<shared_state> state_;  // a probe may run after this object has ended
    std::thread thread_;
};

}  // namespace partita::cli
