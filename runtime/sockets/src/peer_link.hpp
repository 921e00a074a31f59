#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "connection.hpp"

namespace partita::detail {

class node_thread;
class peer_link;

/// One outgoing connection of a channel to a peer. Reconnects with exponential backoff. While
/// disconnected, queues messages within socket_limits.
class outgoing_lane final : public connection::owner {
   public:
    outgoing_lane(peer_link&, channel, const channel_options&, std::uint32_t index);
    ~outgoing_lane() override;

    void open(duration delay);
    void send(envelope_ptr);
    [[nodiscard]] bool is_connected() const { return connection_ && connection_->is_ready(); }
    /// Whether senders should back off.
    [[nodiscard]] bool congested() const;
    /// Reconnects to the peer's current address.
    void renew(const std::string& reason);
    /// Dials now if it is backing off.
    void try_again();
    /// Dials now, unless it is connected.
    void open_now();
    /// Shortens a long backoff.
    void hurry();
    /// Drops overlay messages for an unreachable peer. The overlay is notified, and they could be
    /// stale after reconnection.
    void drop_datagrams();
    /// Notifies the peer whether this node requests the link.
    void send_request_state();
    /// Closes permanently.
    void close();

   private:
    /// Retry interval for a peer that an overlay keeps requesting.
    static constexpr duration rest_when_sought = std::chrono::seconds(1);

    struct waiting_envelope {
        envelope_ptr message;
        time_point since;
    };
    using error_code = boost::system::error_code;
    using tcp = boost::asio::ip::tcp;

    void ready(connection&) override;
    void received(connection&, envelope_ptr) override;
    void drained(connection&) override;
    void closed(connection&, const std::string& reason, connection::ending cause) override;

    void dial();
    void resolved(const tcp::resolver::results_type&);
    void connected(const std::shared_ptr<tcp::socket>&);
    void failed(const std::string& reason, connection::ending cause = connection::ending::broken);
    [[nodiscard]] const std::string& address() const;
    /// Sends the message. Requires: connected.
    void pass(envelope_ptr);
    void wait_as_newest(envelope_ptr);
    void send_newest();
    void drop_waiting(std::string_view reason, duration older_than, bool drop_overlay = false);
    [[nodiscard]] queue_fill fill() const;
    [[nodiscard]] std::size_t bytes_waiting() const;
    /// Updates the node's queued_bytes counter.
    void count_waiting();

    peer_link& link_;
    channel channel_;
    const channel_options& options_;
    std::uint32_t index_;
    std::shared_ptr<connection> connection_;
    std::deque<waiting_envelope> waiting_;
    std::size_t waiting_bytes_ = 0;
    std::size_t counted_bytes_ = 0;
    queue_gate gate_;
    envelope_ptr newest_;  // monotonic channels: held until the queue drains
    tcp::resolver resolver_;
    boost::asio::steady_timer timer_;
    std::uint64_t incarnation_ = 0;  // the peer's incarnation; 0: unknown
    std::uint64_t attempt_ = 0;      // results of older attempts are ignored
    unsigned failures_ = 0;          // in a row
    bool at_alternate_ = false;      // dials the announced address, not the configured one
    bool rests_ = false;             // in a long backoff
    time_point opened_;
    bool was_open_ = false;
    std::array<std::string, 2> last_trouble_;  // for the configured and announced address
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

/// The lanes of one thread to one peer.
class peer_link {
   public:
    peer_link(node_thread&, peer_spec);
    ~peer_link();

    /// Dials the lanes of all declared channels.
    void open();
    void close();
    void send(envelope_ptr, std::uint32_t lane);
    [[nodiscard]] bool congested(const channel&, std::uint32_t lane) const;

    [[nodiscard]] node_thread& thread() { return thread_; }
    [[nodiscard]] const peer_spec& spec() const { return spec_; }
    void learn(const peer_spec& peer, std::uint64_t incarnation);
    [[nodiscard]] bool closing() const { return closing_; }
    /// The peer's latest known incarnation; 0 if none.
    [[nodiscard]] std::uint64_t life() const { return incarnation_; }
    /// Whether any lane is connected.
    [[nodiscard]] bool is_connected() const;
    /// Dials lanes that are backing off.
    void try_again();
    /// Requests the peer. The node is notified soon if it is unreachable.
    void seek();
    void hurry();
    void drop_datagrams();
    /// Reconnects all lanes after the peer restarted.
    void renew(std::uint64_t incarnation);
    /// Likewise after this node's incarnation changed.
    void repeat_handshake();
    /// Records the peer's announced address. The configured one may be a stable name or the only
    /// reachable address, so each is tried when the other fails. With `is_restart`, the peer has
    /// just started at `address`, which is tried first.
    void on_announced_address(const std::string& address, bool is_restart);
    /// Likewise for an address from other nodes. Dials disconnected lanes.
    void move_to(const std::string& address);
    /// Makes `address`, where the peer answered, the primary one. Dials disconnected lanes.
    void found_at(const std::string& address);
    /// The announced address; empty if it equals the configured one.
    [[nodiscard]] const std::string& announced_address() const { return announced_address_; }
    /// Whether to try the announced address first.
    [[nodiscard]] bool announced_first() const { return announced_first_; }
    void reached(bool at_alternate) { announced_first_ = at_alternate; }
    /// Sets the peer's address. Nothing is dialled without one.
    void set_address(const std::string&);

    /// Whether this node requests the link. If not, the peer is notified and decides its lifetime.
    [[nodiscard]] bool asked_for() const { return asked_for_; }
    void ask_for(bool);

   private:
    [[nodiscard]] outgoing_lane& lane(const channel&, std::uint32_t index);

    node_thread& thread_;
    peer_spec spec_;
    std::string announced_address_;
    bool announced_first_ = false;
    std::map<std::pair<std::uint64_t, std::uint32_t>, std::unique_ptr<outgoing_lane>> lanes_;
    std::uint64_t incarnation_ = 0;
    bool closing_ = false;
    bool asked_for_ = false;
};

}  // namespace partita::detail
