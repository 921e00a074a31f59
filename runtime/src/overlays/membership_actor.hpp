#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/membership.hpp>
#include <partita/runtime/overlay_change.hpp>

#include "live_node.hpp"

namespace partita::detail {

class overlay_succession;

/// The periodic timer during an overlay switch.
struct overlay_review {};
PARTITA_MESSAGE(overlay_review)

/// Runs the node's overlay: passes events to it, executes its actions and answers pending joins. It
/// is an ordinary actor, so overlay messages are traced and pass the hooks.
///
/// During switch_overlay both overlays run, each talking to its counterpart on other nodes. The new
/// one sees only connections that it requested on either side. The other connections close with the
/// old overlay, which ends once all connected peers have switched.
class membership_actor final : public behaviour {
   public:
    explicit membership_actor(live_node& home)
        : home_(home), running_{{.protocol = home.overlay.get()}} {}
    void on_start(context&) override;
    handling on_envelope(context&, const envelope&) override;
    void expect(bool later) const override { home_.overlay->expect(later); }

   private:
    struct waiter {
        caller requester;
        peer_spec contact;  // the id is filled in when the address answers
        time_point deadline;
    };
    /// A running overlay.
    struct generation {
        std::uint64_t version = 0;  // of its overlay_change; 0: the initial overlay
        partita::overlay* protocol = nullptr;
        timer_id tick{};
        std::set<node_id> wanted{};   // requested connections; incomplete for version 0
        std::set<node_id> refused{};  // closed by this overlay, but needed by another
    };

    /// A peer that has announced the newest overlay.
    struct switched_peer {
        peer_spec spec;
        bool links = false;        // its overlay asks to be connected with this node
        bool is_reported = false;  // the local overlay has received peer_found
        bool is_joined = false;    // already joined as a possible island
    };

    [[nodiscard]] handling on_request(const envelope&);
    [[nodiscard]] handling on_timer(const envelope&);
    void join(const membership_join&, const caller&);
    void leave(node_id peer);
    void on_peer_up(const membership_peer_up&);
    void on_peer_lost(const peer_lost&);
    void identify_contact(const contact_known&);
    void start(generation&);
    bool apply(generation&, const overlay_event&);
    void apply_to_all(const overlay_event&);
    void execute(generation&, overlay_actions&);
    void send(overlay_message&&, std::uint64_t version);
    /// Uses membership_channel, so that fault plans can exclude the timer.
    timer_id start_timer(duration, envelope_ptr);
    void answer_waiters(const std::vector<node_id>& refused);
    [[nodiscard]] bool is_connected(node_id peer) const { return home_.peers.table.contains(peer); }

    // Overlay switching: membership_change.cpp.
    [[nodiscard]] handling on_announcement(const envelope&);
    bool adopt(const overlay_change&);
    void initiate(const overlay_wish&);
    /// Sends the latest change. `asks`: request the peer's in return.
    void announce(node_id, bool asks = false);
    void add_contacts(bool is_limited);
    [[nodiscard]] bool may_be_an_island(node_id other) const;
    [[nodiscard]] bool must_rejoin(node_id other) const;
    bool join_one_of_another_island();
    void report_peer(node_id);
    void review();
    void schedule_review();
    void start_newest();
    void retire_old_overlays();
    [[nodiscard]] bool runs_newest() const { return running_.back().version == change_.version; }
    [[nodiscard]] generation* generation_of(std::uint64_t version);
    [[nodiscard]] bool is_wanted_by_others(const generation&, node_id) const;
    [[nodiscard]] std::vector<node_id> reconcile(generation&, overlay_actions&);
    [[nodiscard]] peer_spec with_role(peer_spec) const;

    live_node& home_;
    actor_id address_;
    std::vector<waiter> waiters_;
    std::vector<generation> running_;           // the newest last
    overlay_succession* succession_ = nullptr;  // the node's overlay during a switch

    overlay_change change_;                      // the latest known change
    overlay_options next_;                       // parsed from change_
    std::map<node_id, switched_peer> switched_;  // peers that announced it and were not lost since
    time_point adopted_at_;                      // when it was adopted
    timer_id review_;
    bool has_left_ = false;  // this node has left and not rejoined
};

}  // namespace partita::detail
