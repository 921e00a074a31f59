#include "members.hpp"

#include <algorithm>
#include <iterator>

#include <partita/runtime/overlay.hpp>

#include "replicas.hpp"

namespace partita::common {
namespace {

/// Requires: both lists are sorted.
std::vector<node_id> without(const std::vector<node_id>& all,
                             const std::vector<node_id>& exclusions) {
    std::vector<node_id> rest;
    std::set_difference(all.begin(), all.end(), exclusions.begin(), exclusions.end(),
                        std::back_inserter(rest));
    return rest;
}

}  // namespace

parameter members_option() {
    return {"members",
            "all",
            "the other nodes: all from the start, or whom the overlay finds",
            {"all", "overlay"}};
}

bool follows_overlay(const settings& settings) { return settings.is("members", "overlay"); }

void member_watch::on_start(context& self) {
    self.monitor_nodes();
    tell(self, {});
}

void member_watch::on_message(context& self, const node_up& up) {
    const auto [entry, is_new] = incarnations_.try_emplace(up.node, up.incarnation);
    if (!is_new && std::exchange(entry->second, up.incarnation) != up.incarnation)
        tell(self, up.node);
}

void member_watch::tell(context& self, node_id restarted) {
    others_are peers;
    peers.all = without(self.members(), {self.node()});
    // With a partial view, all known members are neighbours.
    peers.near =
        here_.overlay().knows_all() ? neighbours_of(self.node(), self.members()) : peers.all;
    peers.fresh = without(peers.near, last_.near);
    if (std::binary_search(peers.near.begin(), peers.near.end(), restarted) &&
        !std::binary_search(peers.fresh.begin(), peers.fresh.end(), restarted))
        peers.fresh.push_back(restarted);
    peers.gone = without(last_.all, peers.all);
    if (peers.fresh.empty() && peers.gone.empty() && peers.near == last_.near) return;
    self.send(self.local(client_), peers);
    last_ = std::move(peers);
}

}  // namespace partita::common
