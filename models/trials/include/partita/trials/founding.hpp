#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/runtime/node_events.hpp>

/// Cluster bootstrap: agreement on the initial members when they are not configured.
namespace partita {

/// The state that a node persists and sends to its peers.
struct first_nodes {
    std::vector<std::string> names;  ///< sorted; empty: not chosen yet
    bool is_settled = false;         ///< all of them have chosen the same
};
PARTITA_MESSAGE(first_nodes, names, is_settled)

struct founding_due {};
PARTITA_MESSAGE(founding_due)

struct founding_options {
    std::size_t count = 1;  ///< number of initial members
    /// Called once per incarnation, when the initial members are known.
    std::function<void(const std::vector<std::string>&)> settled;
    /// Called periodically with a one-line status while the node waits. May be null.
    std::function<void(const std::string&)> waits{};
    /// Delay before the first membership check. Doubles after each check, up to one second.
    duration pause = std::chrono::milliseconds(250);
};

/// Agrees on the initial members with the actors of the same name on other nodes. Each node chooses
/// once: the members of its overlay when there are exactly `count`. A set is settled when all its
/// nodes have chosen it, so at most one of two overlapping sets settles, despite message loss,
/// delay, duplication and crashes, if synced data is durable. Later nodes adopt the settled set.
///
/// If more than `count` nodes start at once, they may choose differently. Then no set settles, and
/// each node reports that. Two disjoint groups of `count` nodes settle independently, and both
/// report the conflict when they meet.
///
/// Requires: a name, and an overlay that knows all members.
class founder {
   public:
    using accepts =
        messages<first_nodes, founding_due, node_up, node_down, member_joined, member_left>;
    explicit founder(founding_options options)
        : options_(std::move(options)), pause_(options_.pause) {}

    void on_start(context&);
    void on_message(context&, const first_nodes&);
    void on_message(context&, const founding_due&);
    void on_message(context&, const member_joined&);
    void on_message(context&, const member_left&) {}
    void on_message(context&, const node_up&) {}
    void on_message(context&, const node_down&) {}

   private:
    void choose(context&);
    void settle(context&, const std::vector<std::string>& names);
    void keep(context&) const;
    void say_what_it_waits_for(context&);

    founding_options options_;
    first_nodes choice_;
    std::set<node_id> agreed_;  // others that have chosen the same
    std::string peer_choice_;   // a peer's different choice, formatted
    duration pause_;
    duration waited_{0};  // since the last status report
};

}  // namespace partita
