#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "overlays/common.hpp"

namespace partita::detail {

/// The node's advertised role, or nullopt if it is not recognised.
[[nodiscard]] std::optional<overlay_role> role_of(const peer_spec&);

/// Whether the first record supersedes the second, for the same node.
[[nodiscard]] bool newer(const membership_record&, const membership_record&);

/// Gossip membership for the full-mesh and client-server overlays.
///
/// The state is a map with one last-writer-wins record per node ever seen. A peer receives the
/// changes since it was last known to be in sync (delta states: Almeida, Shoker, Baquero 2018). One
/// request per peer is outstanding and is repeated every exchange period until answered, so
/// messages may be lost, duplicated or delayed.
///
/// A node syncs only with its lowest-ranked peer, its *hub*, which syncs with all of its own peers.
/// Once they agree, the hub announces that, and a node contacts only the peers that the hub could
/// not vouch for. A change thus costs a few messages per node rather than per connection, and
/// connecting two nodes that are in sync costs none. State only grows, so old announcements stay
/// valid. An unresponsive hub is bypassed after one exchange period.
///
/// A node that left or was removed keeps only its own record, sends it to its peers until they
/// disconnect, and accepts no members until it rejoins.
///
/// Claims about other nodes are bounded, so that a member can neither remove a node permanently nor
/// flood the cluster with fake members. A node's own record may use greater numbers than any claim
/// about it. A node accepts about a thousand members that it has never been connected to, and more
/// as it connects to them. (That limit is off in simulation, where nodes have no addresses to
/// dial.)
///
/// A client connects to every known server, so a server failure costs only that connection and two
/// clients are at most two servers apart. A server's record lists its connected clients.
///
/// A *guest* is a client that knows only the servers, which avoids state quadratic in the number of
/// clients. It receives the server records, without client lists, and its own record; this subset
/// has a separate digest. A guest routes every message through a server.
class gossip_overlay final : public overlay {
   public:
    gossip_overlay(peer_spec self, std::uint64_t incarnation, const overlay_options&);

    [[nodiscard]] const std::vector<node_id>& members() const override { return members_; }
    [[nodiscard]] std::optional<node_id> next_hop(node_id destination) const override;
    [[nodiscard]] std::vector<node_id> neighbours() const override;
    [[nodiscard]] std::vector<peer_spec> contacts() const override;
    [[nodiscard]] std::vector<peer_spec> absent() const override;
    [[nodiscard]] overlay_actions handle(const overlay_event&) override;
    [[nodiscard]] peer_spec self() const override { return self_; }
    [[nodiscard]] bool knows_all() const override { return role_ != overlay_role::guest; }

   private:
    /// A position in the local change log.
    using position = std::uint64_t;
    struct entry {
        membership_record record;
        std::uint64_t digest = 0;
        position changed = 0;
        node_id source;
        bool met = false;  // connected at some time
    };
    struct peer {
        overlay_role role = overlay_role::none;
        position synced = 0;               // in sync up to this position
        std::uint64_t pending_digest = 0;  // digest in the news that it has not answered; 0: none
        position pending_position = 0;
    };
    using peer_map = boost::container::flat_map<node_id, peer>;
    struct guest {
        std::uint64_t pending_digest = 0;  // as in peer
        bool agrees = false;
    };
    /// The lowest rank is the hub. Servers precede clients, whose only peers are servers.
    using hub_rank = std::pair<bool, node_id>;
    [[nodiscard]] static hub_rank rank_of(overlay_role role, node_id id) {
        return {role == overlay_role::client || role == overlay_role::guest, id};
    }

    void on(const overlay_started&, overlay_actions&);
    void on(const join_asked&, overlay_actions&);
    void on(const leave_asked&, overlay_actions&);
    void on(const peer_found&, overlay_actions&);
    void on(const peer_lost&, overlay_actions&);
    void on(const peer_said&, overlay_actions&);
    void on(const overlay_timer&, overlay_actions&) {}  // it starts none
    void on(const contact_known&, overlay_actions&) {}  // connected peers become members
    void on(const overlay_tick&, overlay_actions&);

    // Membership state.
    [[nodiscard]] const membership_record& own() const { return own_->record; }
    [[nodiscard]] bool has_left() const { return own().left; }
    [[nodiscard]] const membership_record* member(node_id) const;
    void store(membership_record, node_id source, overlay_actions&);
    [[nodiscard]] bool is_plausible(node_id source, const membership_record&) const;
    void mark_met(node_id);
    void depart(overlay_actions&);
    void on_message(node_id source, const membership_news&, overlay_actions&);
    void on_message_after_leave(node_id source, const membership_news&, overlay_actions&);
    void on_own_record(const membership_record&, overlay_actions&);
    void on_message(node_id source, const membership_equal&);
    void update_client(node_id client, bool connected, overlay_actions&);

    // Dissemination.
    [[nodiscard]] position log_end() const { return log_start_ + changes_.size(); }
    [[nodiscard]] bool vouched_for_all() const { return vouched_.digest == digest_; }
    [[nodiscard]] bool vouched_for(node_id) const;
    /// Whether this node syncs with peers other than its hub.
    [[nodiscard]] bool syncs_with_all() const {
        return has_left() || is_hub() || hub_is_silent_ || vouched_for_all() ||
               role_ == overlay_role::guest;
    }
    void set_synced(peer&, position);
    [[nodiscard]] bool is_hub() const { return hub_.second == self_.id; }
    void set_hub(const hub_rank&);
    [[nodiscard]] std::vector<membership_record> records_for(node_id target, const peer&,
                                                             bool is_request) const;
    void send_news(node_id target, peer&, std::uint64_t answers, overlay_actions&);
    void send_equal(node_id target, overlay_actions&);
    void sync_if_needed(const peer_map::iterator&, overlay_actions&);
    void sync_peers(overlay_actions&);
    void vouch(overlay_actions&);

    // Guests of this server: gossip_guests.cpp.
    bool remove_guest(node_id);
    void on_record_change(node_id, const membership_record& before, const membership_record& after);
    [[nodiscard]] std::uint64_t digest_shared_with(node_id) const;
    void set_agreeing(guest&, bool);
    void mark_stale(node_id);
    void retry_silent_guests();
    void notify_guest(node_id, std::uint64_t answers, overlay_actions&);
    void on_guest_message(node_id, const membership_news&, bool learned, overlay_actions&);
    void on_guest_message(node_id, const membership_equal&);
    void sync_guests(overlay_actions&);

    // Connections.
    [[nodiscard]] bool connected(node_id id) const {
        return peers_.contains(id) || guests_.contains(id);
    }
    [[nodiscard]] bool wants_connection(const membership_record&) const;
    [[nodiscard]] std::optional<node_id> server_for(node_id client_or_server) const;
    void disconnect(node_id peer, overlay_actions&);
    bool remove_peer(node_id);
    void release(node_id, overlay_actions&);

    peer_spec self_;
    overlay_role role_;
    overlay_options options_;
    std::map<node_id, entry> records_;  // own record included
    const entry* own_ = nullptr;
    std::size_t met_ = 0;
    std::vector<node_id> members_;
    std::vector<node_id> full_members_;  // members except guests
    std::uint64_t digest_ = 0;           // sum of the record digests
    std::vector<node_id> changes_;       // change log
    position log_start_ = 0;             // entries truncated from the log

    peer_map peers_;              // connected
    std::size_t agreeing_ = 0;    // peers that are in sync
    hub_rank hub_;                // lowest rank among the peers and this node
    membership_equal vouched_;    // the hub's last announcement
    bool hub_is_silent_ = false;  // the hub is unresponsive; sync with all peers
    bool check_all_ = false;      // per event: several peers may need a request
    bool overdue_ = false;        // per event: stop waiting for unresponsive peers
    node_id event_peer_;          // the peer of the current event
    boost::container::flat_set<node_id> requested_;  // kept connected at our request
    std::set<node_id> contacts_;                     // joined, but no reply yet

    boost::container::flat_map<node_id, guest> guests_;  // connected; not among the peers
    std::size_t guests_agreeing_ = 0;
    std::vector<node_id> stale_guests_;  // to sync at the end of this event
    std::vector<node_id> servers_;       // known servers, including those that left
    std::uint64_t servers_digest_ = 0;   // of their records as sent to guests
};

}  // namespace partita::detail
