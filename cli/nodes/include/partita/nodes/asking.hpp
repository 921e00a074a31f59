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

#include <partita/nodes/member_graph.hpp>

/// What `partita ask`, `switch` and `node` say to each other: a command, and this.
namespace partita::cli {

/// What `partita switch` says: the overlay that all are to move to; empty: none, it only asks.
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

/// What `partita members` says, and is answered with a cluster_view: what the node itself sees, or
/// what all see that it can reach over others.
struct members_request {
    bool of_all = false;
    duration patience{0};  ///< how long it may ask others
};
PARTITA_MESSAGE(members_request, of_all, patience)

/// Tells other nodes what this one sees, so that one that is asked can say it of all. Every node
/// that `partita node` runs has it.
void tell_what_it_sees(node&);

/// The commands of guests that a node has begun and not answered. May be used on any thread.
class open_commands {
   public:
    /// Counts one for as long as it lives.
    using ticket = std::shared_ptr<void>;
    /// Null: no more are taken.
    [[nodiscard]] ticket begin();
    void take_no_more() { closed_ = true; }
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

/// Runs the application's commands for guests, each in an actor of its own, changes the overlay for
/// them, and says who belongs. Requires: the application and `open` outlive the node.
[[nodiscard]] std::function<void(node&, const envelope&, answer_function)> command_service(
    const application&, open_commands& open, status_function);

}  // namespace partita::cli
