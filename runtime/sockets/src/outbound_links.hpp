#pragma once

#include <boost/asio/steady_timer.hpp>
#include <map>
#include <random>
#include <set>

#include "node_group.hpp"

namespace partita::detail {

class peer_link;

/// The links of one thread. The first thread decides which exist and notifies the others.
class outbound_links final : public connection_port {
   public:
    explicit outbound_links(node_thread&);
    ~outbound_links() override;

    void connect(node_id self, const peer_spec&) override;
    void disconnect(node_id self, node_id peer) override;
    void release(node_id self, node_id peer) override;
    void introduce(node_id self, const peer_spec&) override;
    void watch(node_id watcher, node_id peer) override;

    [[nodiscard]] peer_link* link_to(node_id) const;
    /// Like link_to(), but creates the link for a datagram to a known address.
    [[nodiscard]] peer_link* link_for(const envelope&);
    /// Returns a random retry delay between `limit` / 2 and `limit`.
    [[nodiscard]] duration jittered(duration limit);
    /// Both take a connection whose handshake is done, and pass it to its lane.
    void on_dialled(peer_link&, connection&, const channel&);
    void on_accepted(connection&, const channel&);
    /// How this node learned of a peer. Only an announcement creates a link or a second address.
    enum class origin : std::uint8_t {
        announcement,
        own_connection,
        contact  ///< an own connection, which has shown what node is at an address
    };
    /// Associates a link with the peer's name and `incarnation` (0: any).
    void identify(const peer_spec&, std::uint64_t incarnation, origin = origin::announcement);
    /// The last connection with the peer has closed. `was_chosen`: see peer_lane.
    void on_peer_disconnected(node_id, bool was_chosen);
    /// Records whether a connected peer still requests the link.
    void set_requested_by(node_id peer, bool is_requested);
    /// Notifies the overlay, after a delay, that a requested peer has no known address.
    void report_unknown_address(node_id peer);
    /// Records the peer's address for later connections by name.
    void set_address(const peer_spec&);
    /// Adopts the node's new incarnation and reconnects to announce it.
    void adopt_incarnation();
    /// See connection::is_acknowledged.
    [[nodiscard]] bool is_acknowledged() const;
    void close_all();
    /// Requires: no code of a link is running.
    void free_closed();

   private:
    void on_other_threads(const std::function<void(outbound_links&)>&);
    void hand_over(connection&, const channel&, const peer_spec&, origin);
    void on_connected(const peer_spec&, std::uint64_t incarnation, origin);
    void attach(const std::shared_ptr<connection>&, const channel&);
    void make_link(const peer_spec&, bool is_requested);
    [[nodiscard]] peer_link* find_link(const std::function<bool(const peer_spec&)>& matches) const;
    /// Closes the link. It is freed later, because its code may be running.
    void retire(peer_link&);
    void relocate(const peer_spec&);
    void probe(node_id);
    void mark_idle(node_id);
    void plan_sweep();
    void sweep();
    void close_link(node_id peer, std::string_view reason);

    node_thread& thread_;
    node_group& group_;
    std::vector<std::unique_ptr<peer_link>> links_;
    std::vector<std::unique_ptr<peer_link>> old_links_;
    std::map<node_id, peer_link*> links_by_id_;
    std::map<node_id, std::string> addresses_;  // of nodes that an overlay may ask for by name
    std::map<node_id, time_point> idle_links_;  // last use of links not requested here
    std::set<node_id> released_by_;             // peers that released their connection
    boost::asio::steady_timer sweep_timer_;
    bool is_sweeping_ = false;
    std::mt19937_64 jitter_source_;
};

}  // namespace partita::detail
