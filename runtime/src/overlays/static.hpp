#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include <partita/runtime/membership.hpp>
#include <partita/runtime/overlay.hpp>

namespace partita::detail {

/// Links are created only by a join from either side, and end when either side leaves. Members are
/// the directly linked nodes; there is no gossip. link_request and link_end carry a join number, so
/// that a stale or duplicate message cannot undo a later one. A node that has left accepts no links
/// until it rejoins.
class static_overlay final : public overlay {
   public:
    static_overlay(peer_spec self, std::uint64_t incarnation, const overlay_options&);

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override;
    [[nodiscard]] std::vector<node_id> neighbours() const override;
    [[nodiscard]] overlay_actions handle(const overlay_event&) override;
    [[nodiscard]] bool knows_all() const override { return false; }
    [[nodiscard]] std::size_t relays_most() const override { return UINT8_MAX; }
    [[nodiscard]] peer_spec self() const override { return self_; }

   private:
    /// Incarnation and ordinal of a join; all 0: none.
    using join_number = std::pair<std::uint64_t, std::uint64_t>;
    struct link {
        join_number ours;    // this node's join
        join_number theirs;  // the peer's join
    };

    void on(const overlay_started&, overlay_actions&);
    void on(const join_asked&, overlay_actions&);
    void on(const leave_asked&, overlay_actions&);
    void on(const peer_found&, overlay_actions&);
    void on(const peer_lost&, overlay_actions&);
    void on(const contact_known&, overlay_actions&);
    void on(const peer_said&, overlay_actions&);
    void on(const overlay_timer&, overlay_actions&) {}  // it starts none
    void on(const overlay_tick&, overlay_actions&) {}

    /// Returns false if no join by this address is pending.
    bool name_contact(const contact_known&);
    void end_link(node_id peer, overlay_actions&);
    void forget_link(node_id peer, overlay_actions&);

    peer_spec self_;
    overlay_options options_;
    join_number last_join_;
    std::map<node_id, link> links_;
    std::map<node_id, join_number> ended_;          // peers' requests up to here are stale
    std::map<node_id, join_number> contacts_;       // joins under way
    std::map<std::string, join_number> addresses_;  // of contacts whose name is not known yet
    std::set<node_id> connected_;
    std::vector<node_id> members_;
    bool has_left_ = false;
};

}  // namespace partita::detail
