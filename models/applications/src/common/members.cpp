#include "members.hpp"

#include <algorithm>
#include <iterator>
#include <map>

#include <partita/runtime/overlay.hpp>

#include "replicas.hpp"

namespace partita::common {
namespace {

/// Requires: both lists are sorted.
std::vector<node_id> difference(const std::vector<node_id>& all,
                                const std::vector<node_id>& exclusions) {
    std::vector<node_id> rest;
    std::set_difference(all.begin(), all.end(), exclusions.begin(), exclusions.end(),
                        std::back_inserter(rest));
    return rest;
}

/// Notifies a local actor of its peers. A member that is down remains a member. A restarted one is
/// reported as fresh, because it may have lost its disk.
class member_watch {
   public:
    using accepts = messages<node_up, node_down, member_joined, member_left>;
    member_watch(node& here, std::string_view client) : here_(here), client_(client) {}

    void on_start(context& self) {
        self.monitor_nodes();
        notify(self, {});
    }
    void on_message(context& self, const node_up& up) {
        const auto [entry, is_new] = incarnations_.try_emplace(up.node, up.incarnation);
        if (!is_new && std::exchange(entry->second, up.incarnation) != up.incarnation)
            notify(self, up.node);
    }
    void on_message(context&, const node_down&) {}
    void on_message(context& self, const member_joined&) { notify(self, {}); }
    void on_message(context& self, const member_left&) { notify(self, {}); }

   private:
    /// `restarted` is a node with a new incarnation, or node_id{} for none.
    void notify(context& self, node_id restarted) {
        others_are peers;
        peers.all = without(self.members(), self.node());
        // With a partial view, all known members are neighbours.
        peers.near =
            here_.overlay().knows_all() ? neighbours_of(self.node(), self.members()) : peers.all;
        peers.fresh = difference(peers.near, last_.near);
        if (contains(peers.near, restarted) && !contains(peers.fresh, restarted))
            peers.fresh.push_back(restarted);
        peers.gone = difference(last_.all, peers.all);
        if (peers.fresh.empty() && peers.gone.empty() && peers.near == last_.near) return;
        self.send(self.local(client_), peers);
        last_ = std::move(peers);
    }

    node& here_;
    std::string client_;
    others_are last_;
    std::map<node_id, std::uint64_t> incarnations_;
};

}  // namespace

parameter members_option() {
    return {
        "members", "all", "how peers are found: the node list, or the overlay", {"all", "overlay"}};
}

bool follows_overlay(const settings& settings) { return settings.is("members", "overlay"); }

void watch_members(node& here, const settings& settings, std::string_view client) {
    if (follows_overlay(settings)) here.spawn<member_watch>("", here, client);
}

}  // namespace partita::common
