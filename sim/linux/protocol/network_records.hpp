#pragma once

#include <compare>

#include "records.hpp"

/// Records about traffic with other nodes. The simulator runs TCP; the guest kernel has the sockets
/// and their buffers. No record has a reply.
namespace partita::protocol {

constexpr record_kind network_record(std::uint16_t code) { return {subject::network, code}; }

/// The most bytes in one datagram or packet.
inline constexpr std::uint32_t packet_bytes_max = 65'507;

/// Identifies a connection at one of its ends. Host N, from 1, has the addresses 10.0.0.N and
/// fd00::N, with N in hexadecimal.
struct route {
    std::uint16_t peer_host = 0;
    std::uint16_t peer_port = 0;
    std::uint16_t port = 0;
    std::uint16_t is_ipv6 = 0;
    auto operator<=>(const route&) const = default;
};

// ---- in both directions ----

/// To the simulator: begins a handshake. To the guest kernel: a handshake with a listening port is
/// complete, and the connection waits for accept().
struct tcp_connect {
    static constexpr record_kind kind = network_record(1);
    protocol::route route;
    std::uint32_t receive_bytes = 0;  ///< to the simulator: the size of the receive buffer
};

/// Data: the next bytes of the stream. The guest kernel sends no more than its send buffer holds.
/// The simulator sends no more than the receive buffer holds.
struct tcp_data {
    static constexpr record_kind kind = network_record(2);
    protocol::route route;
};

/// The end of the stream in this direction.
struct tcp_finish {
    static constexpr record_kind kind = network_record(3);
    protocol::route route;
};

/// The connection has ended. To the simulator: abort it, as close() does with unread data.
struct tcp_reset {
    static constexpr record_kind kind = network_record(4);
    protocol::route route;
    std::int32_t error = 0;  ///< to the guest kernel: ECONNRESET, ECONNREFUSED or ETIMEDOUT
};

/// Data: the payload.
struct datagram {
    static constexpr record_kind kind = network_record(5);
    protocol::route route;
};

/// No socket has the port of a datagram. The route is that of the end which sends or receives this
/// record.
struct datagram_refused {
    static constexpr record_kind kind = network_record(6);
    protocol::route route;
};

// ---- to the simulator ----

/// The state of a port that other nodes can reach. Sent whenever it changes.
struct tcp_listen {
    static constexpr record_kind kind = network_record(7);
    std::uint16_t port = 0;
    std::uint16_t is_ipv6 = 0;
    std::uint32_t queue_max = 0;  ///< connections that may wait for accept(); 0: not listening
    std::uint32_t receive_bytes = 0;
};

/// accept() has returned the connection, so it no longer counts against queue_max. Neither does a
/// connection that the guest kernel has reset.
struct tcp_accepted {
    static constexpr record_kind kind = network_record(8);
    protocol::route route;
};

/// The program has read this many more bytes. The buffer may also have another size now.
struct tcp_consumed {
    static constexpr record_kind kind = network_record(9);
    protocol::route route;
    std::uint32_t bytes = 0;
    std::uint32_t receive_bytes = 0;
};

/// The socket was closed, after tcp_finish. Its data is still sent, and new data is answered with a
/// reset. The guest kernel receives no more records for the route.
struct tcp_release {
    static constexpr record_kind kind = network_record(10);
    protocol::route route;
};

/// Sent for a connection whose options are not the defaults, and whenever they change.
struct tcp_options {
    static constexpr record_kind kind = network_record(11);
    protocol::route route;
    std::uint32_t keepalive_idle_s = 0;  ///< 0: keepalive is off
    std::uint32_t keepalive_interval_s = 0;
    std::uint32_t keepalive_probes = 0;
    std::uint32_t user_timeout_ms = 0;  ///< 0: none
    std::uint32_t connect_retries = 0;  ///< TCP_SYNCNT; 0: the default
};

/// The socket is not writable. The next tcp_acknowledged for it must let the guest kernel run.
struct tcp_awaits_space {
    static constexpr record_kind kind = network_record(12);
    protocol::route route;
};

// ---- to the guest kernel ----

/// The handshake that the guest kernel began is complete.
struct tcp_connected {
    static constexpr record_kind kind = network_record(13);
    protocol::route route;
};

/// This many more bytes have left the send buffer. Without tcp_awaits_space, the record waits until
/// the guest kernel runs for another reason.
struct tcp_acknowledged {
    static constexpr record_kind kind = network_record(14);
    protocol::route route;
    std::uint32_t bytes = 0;
};

}  // namespace partita::protocol
