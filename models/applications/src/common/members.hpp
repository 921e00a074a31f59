#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/trials/application.hpp>

/// Dynamic membership for replicas.
namespace partita::common {

/// The parameter `members`: peers are all nodes of the trial, or those that the overlay discovers.
/// Real nodes without a node list use the overlay (deployed_settings_of).
[[nodiscard]] parameter members_option();
[[nodiscard]] bool follows_overlay(const settings&);

/// The current peers. member_watch sends this at start and on every change.
struct others_are {
    std::vector<node_id> all;    ///< members except this node
    std::vector<node_id> near;   ///< gossip neighbours; updates reach all through them
    std::vector<node_id> fresh;  ///< new or restarted neighbours, whose state is unknown
    std::vector<node_id> gone;   ///< nodes just removed from `all`
};
PARTITA_MESSAGE(others_are, all, near, fresh, gone)

/// Notifies a local actor of its peers. A member that is down remains a member. A restarted one is
/// reported as fresh, because it may have lost its disk.
class member_watch {
   public:
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    member_watch(node& here, std::string_view client) : here_(here), client_(client) {}

    void on_start(context&);
    void on_message(context&, const node_up&);
    void on_message(context&, const node_down&) {}
    void on_message(context& self, const member_joined&) { tell(self, {}); }
    void on_message(context& self, const member_left&) { tell(self, {}); }

   private:
    /// `restarted` is a node with a new incarnation, or node_id{} for none.
    void tell(context&, node_id restarted);

    node& here_;
    std::string client_;
    others_are last_;
    std::map<node_id, std::uint64_t> incarnations_;
};

}  // namespace partita::common
