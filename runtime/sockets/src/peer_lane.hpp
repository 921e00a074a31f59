#pragma once

#include <array>
#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <partita/runtime/channel_options.hpp>

#include "connection.hpp"

namespace partita::detail {

class node_group;
class node_thread;
class peer_link;

/// The messages of one channel and index between this node and a peer, in both directions, on one
/// connection. Either node may have dialled it. A lane without a connection queues messages within
/// socket_limits, and dials with exponential backoff.
///
/// Both nodes may dial at once, so the one with the lower id chooses. It takes the first connection
/// that is ready, sends a `turn` frame on it, and closes later ones. The other node sends only
/// after that frame, so a connection that is not chosen carries no message. Turns have increasing
/// numbers, and a higher one replaces a lower one. A node that has lost its connection names that
/// turn in its next hello, because the choosing node may not have noticed the loss.
///
/// A peer that has dialled this node may accept no connections. The lane then first asks that peer
/// to dial.
class peer_lane final : public connection::owner {
   public:
    peer_lane(peer_link&, node_thread&, channel route, std::uint32_t index);
    ~peer_lane() override { *is_alive_ = false; }

    [[nodiscard]] bool is(const channel& route, std::uint32_t index) const {
        return route == channel_ && index == index_;
    }
    [[nodiscard]] bool is_connected() const { return connection_ != nullptr; }
    [[nodiscard]] bool is_in_handshake() const { return dialled_ != nullptr; }
    [[nodiscard]] bool is_acknowledged() const {
        return !connection_ || connection_->is_acknowledged();
    }
    [[nodiscard]] queue_fill fill() const;

    void send(envelope_ptr);
    /// Requires: is_connected().
    void send_control(frame_kind, std::span<const std::byte> body = {});
    /// Takes a connection that either node has dialled, after connection::move_to().
    void offer(const std::shared_ptr<connection>&);
    /// Drops overlay messages for an unreachable peer. The overlay is notified, and they could be
    /// stale after reconnection.
    void drop_datagrams();

    // These have no effect while the lane has a connection, or one is past TCP's connect.
    void dial_after(duration delay);
    void dial_on_request();
    void shorten_backoff();
    void try_again();
    void on_address_changed();

    /// Replaces the connections to incarnations of the peer before that one.
    void reconnect(std::uint64_t incarnation, const std::string& reason);
    /// Closes permanently. A handshake that has begun continues, unless abandon_dial() follows.
    void close();
    void abandon_dial();

   private:
    using tcp = boost::asio::ip::tcp;

    struct waiting_envelope {
        envelope_ptr message;
        time_point since;
    };
    struct turn {
        std::uint64_t incarnation = 0;  // of the peer
        std::uint64_t number = 0;
    };

    void ready(connection&) override;
    void received(connection&, envelope_ptr) override;
    bool on_control(connection&, frame_kind, std::span<const std::byte> body) override;
    void drained(connection&) override;
    void closed(connection&, const std::string& reason, connection::ending) override;

    [[nodiscard]] const std::string& address() const;
    [[nodiscard]] bool is_idle() const;
    void ask_or_dial();
    void dial();
    void connect(const tcp::endpoint&);
    void cancel_connect();
    void fail_dial(const std::string& reason, connection::ending = connection::ending::broken);
    void back_off();

    [[nodiscard]] bool chooses() const;
    [[nodiscard]] bool on_turn(connection&, std::span<const std::byte> body);
    void adopt(connection&, std::uint64_t number);
    void discard(connection&);
    void end_turn(const std::string& reason);

    /// Writes or queues the message. Returns it if it is too long.
    [[nodiscard]] envelope_ptr pass_on(envelope_ptr);
    void pass_on_accepted(envelope_ptr);
    void drop_waiting(std::string_view reason, const std::function<bool(const waiting_envelope&)>&);
    void plan_expiry();
    void publish_fill();

    peer_link& link_;
    node_thread& thread_;
    node_group& group_;
    channel channel_;
    const channel_options& options_;
    std::uint32_t index_;

    std::shared_ptr<connection> connection_;             // the chosen one
    std::vector<std::shared_ptr<connection>> unchosen_;  // ready, and waiting for a turn
    turn turn_;                                          // the latest
    time_point open_since_;

    std::deque<waiting_envelope> waiting_;  // for a connection
    std::uint64_t waiting_weight_ = 0;
    std::atomic<std::uint64_t> published_weight_{0};  // of all unsent messages, for other threads
    bool is_published_ = false;
    queue_gate gate_;
    // On a monotonic channel, the newest message waits here, where it can still be replaced.
    envelope_ptr newest_;

    // A dial passes through these three stages.
    bool is_connecting_ = false;
    std::shared_ptr<connection> dialled_;  // in its handshake
    bool is_handed_over_ = false;          // it returns through offer()

    tcp::resolver resolver_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer expiry_;       // of waiting_
    std::uint64_t dialled_incarnation_ = 0;  // of the peer; 0: unknown
    std::uint64_t attempt_ = 0;              // results of older attempts are ignored
    unsigned failures_ = 0;                  // in a row
    bool dials_announced_ = false;           // false: the primary address
    bool has_asked_ = false;                 // since the last own dial
    bool is_in_long_backoff_ = false;
    std::array<std::string, 2> last_errors_;  // of the primary and the announced address
    std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);  // for pending handlers
};

}  // namespace partita::detail
