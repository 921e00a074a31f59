#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <partita/runtime/socket_node.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/asking.hpp>

#include <cli/nodes/member_graph.hpp>

/// Messages between `partita node` and its clients, in addition to commands.
namespace partita::cli {

/// Sent by `partita switch`. An empty `overlay` only queries the state.
struct overlay_request {
    std::string overlay;
    std::vector<std::string> servers;  ///< `host:port`
};
PARTITA_MESSAGE(overlay_request, overlay, servers)
struct overlay_answer {
    std::string refused;
    std::string overlay;  ///< see overlay_state
    bool is_moving = false;
};
PARTITA_MESSAGE(overlay_answer, refused, overlay, is_moving)

/// Sent by `partita retire`.
struct retire_request {
    std::string name;  ///< empty: the receiver
};
PARTITA_MESSAGE(retire_request, name)
struct retire_answer {
    std::string refused;
    std::string name;
    bool was_known = false;  ///< a node with a partial view cannot tell if others are members
};
PARTITA_MESSAGE(retire_answer, refused, name, was_known)

/// Sent by `partita members`. The reply is a cluster_view of the node itself or, with `all_nodes`,
/// of all nodes it can reach directly or indirectly.
struct members_request {
    bool all_nodes = false;
    duration timeout{0};  ///< time limit for querying other nodes
};
PARTITA_MESSAGE(members_request, all_nodes, timeout)

/// Spawns the actor that reports this node's view to other nodes. `partita node` always runs it.
void spawn_view_reporter(node&);

/// Counts the client commands in progress on a node. Thread-safe.
class open_commands {
   public:
    /// Counts one command until destroyed.
    using ticket = std::shared_ptr<void>;
    /// Returns null after close().
    [[nodiscard]] ticket begin();
    void close() { closed_ = true; }
    [[nodiscard]] std::size_t count() const { return count_; }

   private:
    std::atomic<std::size_t> count_ = 0;
    std::atomic<bool> closed_ = false;
};

struct application_status {
    settings parameters;
    std::string obstacle;  ///< why commands are likely to fail; usually empty
};
using status_function = std::function<std::shared_ptr<const application_status>()>;

/// Serves clients: runs each command in its own actor and handles overlay and membership requests.
/// Requires: the application and `open` outlive the node.
[[nodiscard]] std::function<void(node&, const envelope&, answer_function)> command_service(
    const application&, open_commands& open, status_function);

}  // namespace partita::cli
