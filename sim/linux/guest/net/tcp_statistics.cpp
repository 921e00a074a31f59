// TCP_INFO. Bytes and idle times are counted. The round-trip time and the congestion window are
// those of a healthy connection, and each piece of data counts as the fewest segments that hold it.

#include <netinet/tcp.h>

#include <cstddef>

#include "tcp_socket.hpp"

namespace partita::guest {
namespace {

/// What follows tcpi_total_retrans in Linux 5.10. Older C libraries do not declare it.
struct later_tcp_info {
    std::uint64_t pacing_rate = UINT64_MAX;
    std::uint64_t max_pacing_rate = UINT64_MAX;
    std::uint64_t bytes_acked = 0;
    std::uint64_t bytes_received = 0;
    std::uint32_t segs_out = 0;
    std::uint32_t segs_in = 0;
    std::uint32_t notsent_bytes = 0;
    std::uint32_t min_rtt = 0;
    std::uint32_t data_segs_in = 0;
    std::uint32_t data_segs_out = 0;
    std::uint64_t delivery_rate = 0;
    std::uint64_t busy_time = 0;
    std::uint64_t rwnd_limited = 0;
    std::uint64_t sndbuf_limited = 0;
    std::uint32_t delivered = 0;
    std::uint32_t delivered_ce = 0;
    std::uint64_t bytes_sent = 0;
    std::uint64_t bytes_retrans = 0;
    std::uint32_t dsack_dups = 0;
    std::uint32_t reord_seen = 0;
    std::uint32_t rcv_ooopack = 0;
    std::uint32_t snd_wnd = 0;
};

// Times are in microseconds.
constexpr unsigned usual_round_trip = 100;
constexpr unsigned usual_retransmission_time = 204'000;
constexpr unsigned initial_congestion_window = 10;
constexpr unsigned usual_reordering = 3;

unsigned milliseconds_since(long time) { return as<unsigned>((now() - time) / millisecond); }

}  // namespace

long tcp_socket::segments_for(long bytes) const {
    return (bytes + segment_bytes() - 1) / segment_bytes();
}

void tcp_socket::count_data(data_count& direction, long bytes) const {
    direction.bytes += bytes;
    direction.segments += segments_for(bytes);
    direction.last_time = now();
}

std::string tcp_socket::statistics() const {
    tcp_info info{};
    later_tcp_info later;
    info.tcpi_state = as<std::uint8_t>(linux_state());
    info.tcpi_snd_mss = info.tcpi_rcv_mss = info.tcpi_advmss = as<unsigned>(segment_bytes());
    info.tcpi_snd_cwnd = initial_congestion_window;
    info.tcpi_snd_ssthresh = INT32_MAX;
    info.tcpi_reordering = usual_reordering;
    if (phase_ == phase::listening) {
        info.tcpi_unacked = as<unsigned>(unaccepted_.size());
        info.tcpi_sacked = as<unsigned>(queue_max_ - 1);
    } else if (phase_ == phase::connected) {
        info.tcpi_rto = usual_retransmission_time;
        info.tcpi_rtt = later.min_rtt = usual_round_trip;
        info.tcpi_rttvar = usual_round_trip / 2;
        info.tcpi_pmtu = as<unsigned>(interface_towards(flow_.peer.address).mtu);
        info.tcpi_unacked = as<unsigned>(segments_for(unacknowledged_));
        info.tcpi_rcv_space = as<unsigned>(options_.receive_bytes);
        later.snd_wnd = as<unsigned>(options_.receive_bytes);
    }
    if (traffic_) {
        const auto& [sent, received, last_acknowledgement, is_client] = *traffic_;
        info.tcpi_last_data_sent = milliseconds_since(sent.last_time);
        info.tcpi_last_data_recv = milliseconds_since(received.last_time);
        info.tcpi_last_ack_recv =
            milliseconds_since(std::max(last_acknowledgement, received.last_time));
        // Only a local peer shows which bytes its window holds back.
        const long held_back = is_remote_ ? 0 : unsent_bytes();
        later.notsent_bytes = as<unsigned>(held_back);
        later.bytes_sent = as<std::uint64_t>(sent.bytes - held_back);
        // Linux counts sequence numbers, so also the SYN of a client and the FIN of the peer.
        later.bytes_acked = as<std::uint64_t>(sent.bytes - unsent_bytes() + (is_client ? 1 : 0));
        later.bytes_received = as<std::uint64_t>(received.bytes + (has_received_finish_ ? 1 : 0));
        later.data_segs_out = as<unsigned>(sent.segments);
        later.data_segs_in = as<unsigned>(received.segments);
        later.delivered = later.data_segs_out + 1;
        // The handshake, and an acknowledgement for each segment of the other direction.
        later.segs_out = later.segs_in = later.data_segs_out + later.data_segs_in + 1;
    }
    std::string bytes = option_bytes(info);
    bytes.resize(offsetof(tcp_info, tcpi_total_retrans) + sizeof info.tcpi_total_retrans);
    return bytes + option_bytes(later);
}

}  // namespace partita::guest
