#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include <partita/runtime/membership_strategy.hpp>
#include <partita/runtime/overlay.hpp>

namespace partita {

/// Nodes that start or switch concurrently through different contacts may form disjoint groups.
/// Returns true if the strategy knows few nodes and not `other`, which it should then join.
[[nodiscard]] bool may_be_an_island(const membership_strategy&, node_id other);

/// Adapts a membership_strategy to the overlay interface.
class strategy_overlay final : public overlay {
   public:
    strategy_overlay(std::unique_ptr<membership_strategy>, const peer_spec& self,
                     std::uint64_t incarnation, std::vector<peer_spec> contacts, duration interval);

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override;
    [[nodiscard]] std::vector<node_id> neighbours() const override;
    [[nodiscard]] overlay_actions handle(const overlay_event&) override;
    [[nodiscard]] bool knows_all() const override { return false; }
    /// Twice the depth of a tree of about ten thousand nodes, plus a margin.
    [[nodiscard]] std::size_t relays_most() const override { return 64; }
    [[nodiscard]] peer_spec self() const override { return self_; }
    [[nodiscard]] bool writes_letters() const override { return true; }
    void expect(bool later) const override;
    void at(time_point now) override { strategy_->now_ = now; }
    [[nodiscard]] std::vector<peer_spec> contacts() const override { return contacts_; }
    [[nodiscard]] std::vector<peer_spec> absent() const override;
    [[nodiscard]] const membership_strategy* strategy() const override { return strategy_.get(); }

   private:
    void on(const overlay_started&, overlay_actions&);
    void on(const join_asked&, overlay_actions&);
    void on(const leave_asked&, overlay_actions&);
    void on(const peer_found&, overlay_actions&);
    void on(const peer_lost&, overlay_actions&);
    void on(const contact_known&, overlay_actions&);
    void on(const peer_said&, overlay_actions&);
    void on(const overlay_tick&, overlay_actions&);
    void on(const overlay_timer&, overlay_actions&);

    void join(const peer_spec& contact, overlay_actions&);
    [[nodiscard]] duration until_next_contact() const;
    /// Keeps the connection open for a while, so that the strategy can claim it.
    void meet(const peer_address&, overlay_actions&);
    [[nodiscard]] bool holds(const peer_address&) const;
    /// Whether the peer closed the connection immediately, which means that it has left.
    [[nodiscard]] bool refuses(const peer_address&) const;
    void refresh_members(overlay_actions&);

    /// A lost neighbour. It is redialled and then rejoined, because it may lead to the other side
    /// of a partition.
    struct missed {
        peer_address peer;
        time_point since;
    };

    std::unique_ptr<membership_strategy> strategy_;
    peer_spec self_;
    std::vector<peer_spec> contacts_;
    duration interval_;
    std::set<std::string> nameless_;  // addresses of contacts with unknown ids
    std::set<node_id> connected_;
    std::vector<missed> missed_;  // the last few
    std::vector<missed> met_;     // connections held by meet()
    std::vector<node_id> members_;
    std::size_t next_contact_ = 0;
    std::size_t asked_alone_ = 0;  // consecutive contacts tried while isolated
    std::size_t joined_ = 0;       // contacts joined or skipped
    bool has_left_ = false;
    std::vector<std::uint32_t> slept_through_;  // timers that expired after leaving
};

}  // namespace partita
