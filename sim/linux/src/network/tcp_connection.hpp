#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/random_source.hpp>

#include "tcp_buffers.hpp"

namespace partita::detail::tcp {

inline constexpr time_point never = time_point::max();

/// In the terms of RFC 9293: SYN, SYN with ACK, data, FIN, RST, and a bare ACK.
enum class packet_kind : std::uint8_t { connect, accept, data, close, reset, ack };

struct packet {
    packet_kind kind = packet_kind::ack;
    position sequence = 0;
    position acknowledged = 0;  ///< 0: nothing
    std::uint64_t window = 0;   ///< the bytes that may follow `acknowledged`
    std::string data{};
    bool operator==(const packet&) const = default;
};

/// The answer to a packet that belongs to no connection. Requires: it is not a reset.
[[nodiscard]] packet reset_for(const packet&);

/// What is fixed when a connection begins.
struct opening {
    position first = 1;  ///< above all earlier positions on the same ports
    std::uint64_t receive_bytes = 0;
    bool cuts = false;       ///< each write of more than a segment takes at least two packets
    bool joins = false;      ///< writes share a packet if next_packet() is not called between them
    std::uint64_t seed = 0;  ///< selects where writes are cut
};

/// The socket options that change the protocol. Zero means off, or the default.
struct options {
    duration keepalive_idle{};
    duration keepalive_interval{};
    std::uint32_t keepalive_probes = 0;
    duration user_timeout{};
    std::uint32_t connect_retries = 0;
};

/// What has changed for the socket, in the order of the members.
struct socket_changes {
    bool is_connected = false;
    std::uint64_t acknowledged_bytes = 0;
    std::string data{};
    bool is_finished = false;  ///< the peer's stream has ended
    int error = 0;             ///< an errno: the connection has failed
    bool operator==(const socket_changes&) const = default;
};

/// One end of a TCP connection (RFC 9293) with the timeouts of Linux, as a state machine without
/// I/O or a clock. After any call, the owner sends what next_packet() returns, passes on
/// take_changes(), and calls advance() at deadline(). There is no congestion control, and only a
/// timeout repairs a loss.
class connection {
   public:
    /// Begins a handshake.
    connection(const opening&, time_point now);
    /// Answers a packet of the kind `connect`.
    connection(const opening&, const packet& request, time_point now);

    // ---- from the socket ----

    /// Has no effect after finish().
    void write(std::string_view bytes, time_point now);
    /// Takes back the writes since next_packet() last returned nothing, unless a part was sent.
    void discard_new_writes();
    void finish();
    /// The socket is closed: implies finish(), and new data is answered with a reset.
    void release(time_point now);
    /// Ends the connection with a reset. take_changes() reports `error`.
    void abort(int error);
    void consume(std::uint64_t bytes, std::uint64_t receive_bytes);
    /// As if the socket had read all that has arrived.
    void consume_all() { incoming_.consume_all(); }
    void configure(const options&, time_point now);

    // ---- from the network and the clock ----

    void receive(packet, time_point now);
    /// Does what is due.
    void advance(time_point now);
    /// Keeps the stream from `from` on out of take_changes() for a moment. Call after receive().
    void split_at(position from, time_point now);
    /// Likewise for all data that it has not returned, until more arrives or a short time passes.
    void join_with_next(time_point now);

    // ---- results ----

    /// Never returns a bare acknowledgement that a later packet could carry.
    [[nodiscard]] std::optional<packet> next_packet(time_point now);
    /// Returns the acknowledgement or window that is owed, if any.
    [[nodiscard]] std::optional<packet> next_acknowledgement();
    [[nodiscard]] socket_changes take_changes();
    [[nodiscard]] time_point deadline() const;
    /// When to forget a released connection in FIN_WAIT2 or TIME_WAIT. This needs no timer, because
    /// only a later packet can observe it.
    [[nodiscard]] time_point expiry() const { return expiry_; }

    [[nodiscard]] bool joins() const { return joins_; }
    /// Whether it has answered a request to a listening port, and awaits the third packet.
    [[nodiscard]] bool is_pending() const { return phase_ == phase::answering && !is_active_; }
    /// Whether the handshake is complete and at least one direction is open.
    [[nodiscard]] bool is_established() const { return phase_ == phase::open && !is_complete(); }
    [[nodiscard]] bool is_released() const { return is_released_; }
    /// Whether the peer has acknowledged the end of this end's stream.
    [[nodiscard]] bool has_delivered_all() const { return acknowledged_ > outgoing_.end(); }
    /// Whether it can be forgotten, once its packets and changes have been taken.
    [[nodiscard]] bool is_closed() const { return phase_ == phase::closed; }
    /// Whether the packet begins a new connection that replaces this one.
    [[nodiscard]] bool yields_to(const packet&) const;
    /// Above all positions that it has sent.
    [[nodiscard]] position sent_end() const { return sent_end_; }

   private:
    /// SYN_SENT, SYN_RECEIVED, all states from ESTABLISHED to TIME_WAIT, and CLOSED.
    enum class phase : std::uint8_t { requesting, answering, open, closed };

    /// Data from `from` on is withheld from the socket.
    struct hold {
        position from = 0;
        time_point until;
        bool ends_with_data = false;
    };

    [[nodiscard]] bool is_complete() const;
    [[nodiscard]] bool is_in_flight() const { return acknowledged_ < sent_end_; }
    [[nodiscard]] bool has_unsent_data() const { return next_ < outgoing_.end(); }
    [[nodiscard]] bool acknowledges_own_packet(const packet&) const;
    [[nodiscard]] packet make_packet(packet_kind, position sequence);
    [[nodiscard]] std::optional<packet> next_in_sequence();
    [[nodiscard]] std::uint64_t sendable_bytes() const;

    void answer(const packet& request);
    void receive_while_requesting(const packet&, time_point now);
    void receive_reset(const packet&);
    void receive_acknowledgement(const packet&, time_point now);
    void receive_content(packet, time_point now);
    void establish();
    void close(int error);

    void measure_round_trip(duration sample);
    void restart_retries(time_point now);
    [[nodiscard]] duration retry_interval() const;
    [[nodiscard]] time_point retry_time() const;
    [[nodiscard]] time_point user_deadline() const;
    [[nodiscard]] time_point keepalive_time() const;
    void retransmit();
    void probe_window();
    void probe_idle_peer(time_point now);
    void send_probe();

    phase phase_ = phase::requesting;
    bool is_active_ = true;  ///< this end has called connect()
    bool is_finishing_ = false;
    bool is_released_ = false;
    bool cuts_;
    bool joins_;
    random_source random_;
    options options_;
    socket_changes changes_;
    std::vector<packet> urgent_;  ///< resets and probes, which are never repeated
    time_point expiry_ = never;

    // first_ <= acknowledged_ <= next_ <= sent_end_. The handshake takes the position first_, and
    // the end of the stream takes outgoing_.end().
    send_buffer outgoing_;
    position first_;
    position acknowledged_;
    position next_;  ///< a timeout moves it back to acknowledged_
    position sent_end_;
    position window_end_ = 0;
    position old_writes_end_;
    bool has_backlog_ = false;   ///< writes had to wait, so they share packets
    bool fills_window_ = false;  ///< the next packet may be cut to less than a segment

    receive_buffer incoming_;
    position peer_first_ = 0;
    bool owes_acknowledgement_ = false;
    bool owes_third_packet_ = false;  ///< of the handshake
    bool has_reported_finish_ = false;
    std::optional<hold> hold_;

    duration round_trip_{};  ///< smoothed; 0: unknown
    duration round_trip_variation_{};
    position timed_end_ = 0;  ///< its acknowledgement gives the next sample; 0: none
    time_point timed_since_;
    std::uint32_t retries_ = 0;  ///< timeouts since the last progress
    bool retries_soon_ = false;
    time_point last_attempt_;
    time_point first_retry_;
    std::uint32_t unanswered_probes_ = 0;
    time_point last_probe_;
    time_point idle_since_;
};

}  // namespace partita::detail::tcp
