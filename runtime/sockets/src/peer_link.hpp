#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/envelope.hpp>
#include <partita/runtime/overlay.hpp>

#include "connection.hpp"

namespace partita::detail {

class node_thread;
class peer_lane;

/// The connections of one thread with one peer: one lane per channel and index. The first lane of
/// the default channel, on the first thread, also carries the frames that concern the whole link.
///
/// A peer may have two addresses: the primary one in spec() and the one that it announces. The
/// primary one may be a stable name or the only reachable address, so each is tried when the other
/// fails. Nothing is dialled without a primary address.
class peer_link {
   public:
    /// Dials this thread's lanes of all declared channels.
    peer_link(node_thread&, peer_spec, bool is_requested);
    ~peer_link();

    /// Closes all lanes. Handshakes that have begun continue, unless abandon_dials() follows.
    void close();
    void abandon_dials();
    [[nodiscard]] bool is_closed() const { return is_closed_; }
    [[nodiscard]] bool is_in_handshake() const;
    /// See peer_lane::offer.
    void offer(const std::shared_ptr<connection>&, const channel&);
    /// Asks the peer to dial that lane. Requires: the first thread.
    void request_dial(const channel&, std::uint32_t index);
    void dial_on_request(const channel&, std::uint32_t index);
    void send(envelope_ptr, std::uint32_t lane);
    [[nodiscard]] queue_fill fill_of(const channel&, std::uint32_t lane) const;
    /// Whether any lane is connected.
    [[nodiscard]] bool is_connected() const;
    [[nodiscard]] bool is_acknowledged() const;

    [[nodiscard]] const peer_spec& spec() const { return spec_; }
    /// The peer's latest known incarnation; 0 if none.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
    void set_identity(const peer_spec& peer, std::uint64_t incarnation);

    /// Whether this node requests the link. If not, the peer is notified and decides its lifetime.
    [[nodiscard]] bool is_requested() const { return is_requested_; }
    void set_requested(bool);
    /// Makes sure that the node is notified soon if the peer is unreachable.
    void probe();

    /// Dials lanes that are backing off.
    void try_again();
    /// Makes lanes in a long backoff dial within a second.
    void shorten_backoff();
    /// Replaces the connections to incarnations of the peer before that one.
    void reconnect(std::uint64_t incarnation, const std::string& reason);

    /// Empty if it equals the primary address.
    [[nodiscard]] const std::string& announced_address() const { return announced_address_; }
    /// With `is_restart`, the peer has just started at `address`, which is therefore tried first.
    void on_announced_address(const std::string& address, bool is_restart);
    /// Dials disconnected lanes at an address that other nodes report.
    void move_to(const std::string& address);
    /// Makes `address`, where the peer answered, the primary one. Dials disconnected lanes.
    void found_at(const std::string& address);

   private:
    friend class peer_lane;

    /// Creates a missing lane, which dials after `delay`.
    peer_lane& lane_of(const channel&, std::uint32_t index, duration delay = {});
    /// Null if that lane is not connected, or belongs to another thread.
    [[nodiscard]] peer_lane* control_lane() const;
    void on_lane_connected(const peer_lane&);
    /// Returns false if the frame is malformed.
    [[nodiscard]] bool on_control(frame_kind, std::span<const std::byte> body);
    void send_request_state();
    void send_dial_requests();
    void drop_datagrams();

    node_thread& thread_;
    peer_spec spec_;
    std::string announced_address_;
    bool prefers_announced_ = false;
    std::map<std::pair<std::uint64_t, std::uint32_t>, std::unique_ptr<peer_lane>> lanes_;
    peer_lane* last_lane_ = nullptr;  // has sent the last message
    std::set<std::pair<std::string_view, std::uint32_t>> dial_requests_;  // not yet sent
    std::uint64_t incarnation_ = 0;
    bool is_requested_;
    bool is_closed_ = false;
};

}  // namespace partita::detail
