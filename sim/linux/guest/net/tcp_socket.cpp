#include "tcp_socket.hpp"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <algorithm>

#include "../host/link.hpp"
#include "../tasks/gaps.hpp"

namespace partita::guest {

// ---- sending ----

long tcp_socket::send_message(io_buffer& buffer, const socket_message& message) {
    if (has(message.flags, MSG_FASTOPEN)) return -EOPNOTSUPP;  // as with net.ipv4.tcp_fastopen=0
    if (phase_ == phase::connecting) return -EAGAIN;
    if (phase_ != phase::connected || is_send_shut_) {
        // A call that has sent some bytes returns their number, and leaves the error to the next.
        if (buffer.position() > 0) return -EPIPE;
        const long error = take_error();
        return error == 0 || error == -EPIPE ? broken_pipe(message) : error;
    }
    if (buffer.remaining() == 0) return 0;
    const bool is_urgent = has(message.flags, MSG_OOB);
    if (is_urgent && is_remote_) return missing("MSG_OOB to another node", -EOPNOTSUPP);

    const long space = options_.send_bytes - unsent_bytes();
    if (space <= 0) return -EAGAIN;
    if (is_urgent && local_peer_ != nullptr) local_peer_->receive_delayed(true);
    const long count = TRY(transmit(buffer, as<std::size_t>(space)));
    count_data(traffic_->sent, count);
    if (local_peer_ != nullptr) {
        traffic_->last_acknowledgement = now();
        if (is_urgent && buffer.remaining() == 0) {
            local_peer_->urgent_ = urgent_byte{local_peer_->received_.size() - 1};
            local_peer_->notify(POLLPRI);
            signal_owner_of(*local_peer_, SIGURG);
        }
        if (is_urgent) {
            local_peer_->on_data(count);
        } else {
            deliver_locally(as<std::size_t>(count));
        }
    } else if (!is_remote_) {
        on_reset(ECONNRESET);  // the answer of a closed peer
    }
    await_space();
    return count;
}

long tcp_socket::transmit(io_buffer& buffer, std::size_t limit) {
    if (local_peer_ != nullptr) {
        byte_queue& delayed = local_peer_->delayed_;
        return (delayed.empty() ? local_peer_->received_ : delayed).append(buffer, limit);
    }
    const std::string bytes = TRY(buffer.take(limit));
    if (is_remote_) {
        for (std::size_t start = 0; start < bytes.size(); start += protocol::data_bytes_max) {
            send(protocol::tcp_data{route_of(flow_)},
                 std::string_view(bytes).substr(start, protocol::data_bytes_max));
        }
        unacknowledged_ += as<long>(bytes.size());
    }
    return as<long>(bytes.size());
}

/// A local peer holds all bytes at once. Those that exceed its receive buffer count as unsent.
long tcp_socket::unsent_bytes() const {
    if (local_peer_ == nullptr) return unacknowledged_;
    const long held = as<long>(local_peer_->received_.size() + local_peer_->delayed_.size());
    return std::max(0L, held - local_peer_->options_.receive_bytes);
}

/// As on Linux, a third of the buffer must be free.
bool tcp_socket::has_space() const {
    const long unsent = unsent_bytes();
    return options_.send_bytes - unsent >= unsent / 2;
}

void tcp_socket::await_space() {
    if (awaits_space_ || has_space()) return;
    awaits_space_ = true;
    if (is_remote_) send(protocol::tcp_awaits_space{route_of(flow_)});
}

void tcp_socket::on_space() {
    if (std::exchange(awaits_space_, false) && has_space()) notify(writable);
    await_space();
}

// ---- receiving ----

void tcp_socket::on_data(long bytes) {
    if (traffic_) count_data(traffic_->received, bytes);
    if (is_receive_shut_ && has_sent_finish_) {
        // After a shutdown of both directions, Linux treats new data as it does after close().
        received_.drop(received_.size());
        urgent_.reset();
        abort();
        error_ = ECONNRESET;
        notify();
    } else if (received_.size() >= wanted_bytes()) {
        notify(readable);
    }
}

/// The bytes that make the socket readable.
std::size_t tcp_socket::wanted_bytes() const {
    return as<std::size_t>(std::min(options_.low_water, options_.receive_bytes / 2));
}

/// 1 if the next byte is urgent and not part of the stream.
std::size_t tcp_socket::hidden_bytes() const {
    return urgent_ && urgent_->offset == 0 && !options_.is_on({SOL_SOCKET, SO_OOBINLINE}) ? 1 : 0;
}

long tcp_socket::unread_bytes() const {
    const bool stops_at_mark = urgent_ && !options_.is_on({SOL_SOCKET, SO_OOBINLINE});
    return as<long>(stops_at_mark ? urgent_->offset : received_.size());
}

long tcp_socket::receive_message(io_buffer& buffer, socket_message& message) {
    if (has(message.flags, MSG_ERRQUEUE)) return -EAGAIN;
    if (phase_ == phase::listening) return -ENOTCONN;
    if (has(message.flags, MSG_OOB)) return receive_urgent(buffer, message);
    const long count = TRY(receive_stream(buffer, message));
    if (options_.is_on({SOL_TCP, TCP_INQ})) {
        // The end of the stream counts as one byte, so that the program reads again and sees it.
        const int remaining = std::max(as<int>(received_.size()), has_received_finish_ ? 1 : 0);
        message.controls.clear();  // MSG_WAITALL receives several times
        message.add_control(SOL_TCP, TCP_CM_INQ, remaining);
    }
    return count;
}

long tcp_socket::receive_stream(io_buffer& buffer, const socket_message& message) {
    const bool peeks = has(message.flags, MSG_PEEK);
    const bool is_continued = buffer.position() > 0;
    const std::size_t hidden = hidden_bytes();
    std::string_view bytes = received_.view().substr(hidden);
    if (urgent_ && urgent_->offset > 0) bytes = bytes.substr(0, urgent_->offset);
    if (bytes.empty()) {
        if (!peeks) consume(hidden);
        if (has_received_finish_) return 0;
        if (error_ != 0) return is_continued ? 0 : take_error();
        if (is_receive_shut_) return 0;
        return phase_ == phase::closed ? -ENOTCONN : -EAGAIN;
    }
    const std::size_t wanted = peeks && has(message.flags, MSG_WAITALL)
                                   ? as<std::size_t>(options_.receive_bytes)
                                   : wanted_bytes();
    if (bytes.size() < std::min(wanted, buffer.remaining()) && may_block(message.flags) &&
        !is_receive_shut_ && !urgent_) {
        return -EAGAIN;
    }
    bytes = bytes.substr(0, buffer.remaining());
    if (has(message.flags, MSG_TRUNC)) {
        buffer.advance(bytes.size());
    } else {
        bytes = bytes.substr(0, as<std::size_t>(TRY(buffer.fill(bytes))));
    }
    if (!peeks) consume(hidden + bytes.size());
    return as<long>(bytes.size());
}

long tcp_socket::receive_urgent(io_buffer& buffer, socket_message& message) {
    if (!urgent_ || urgent_->is_read || options_.is_on({SOL_SOCKET, SO_OOBINLINE})) return -EINVAL;
    urgent_->is_read = !has(message.flags, MSG_PEEK);
    message.result_flags |= MSG_OOB;
    return copy_datagram(received_.view().substr(urgent_->offset, 1), buffer, message);
}

void tcp_socket::consume(std::size_t count) {
    if (count == 0) return;
    received_.drop(count);
    if (urgent_ && urgent_->offset < count) urgent_.reset();
    if (urgent_) urgent_->offset -= count;
    if (local_peer_ != nullptr) local_peer_->on_space();
    if (is_remote_) {
        send(protocol::tcp_consumed{route_of(flow_), as<std::uint32_t>(count),
                                    as<std::uint32_t>(options_.receive_bytes)});
    }
}

// ---- state and options ----

unsigned tcp_socket::events() {
    if (phase_ == phase::listening) return unaccepted_.empty() ? 0 : readable;
    unsigned bits = ending_events();
    if (phase_ == phase::connecting) return bits;
    if (phase_ == phase::closed) bits |= POLLHUP;
    if (received_.size() >= wanted_bytes() + hidden_bytes()) bits |= readable;
    if (is_send_shut_ || has_space()) bits |= writable;
    if (urgent_ && !urgent_->is_read) bits |= POLLPRI;
    return bits;
}

long tcp_socket::control(unsigned request, long argument) {
    if (request == SIOCATMARK) return user<int>{argument}.write(urgent_ && urgent_->offset == 0);
    return ip_socket::control(request == SIOCOUTQNSD ? SIOCOUTQ : request, argument);
}

long tcp_socket::set_option(option_name key, std::string_view value) {
    if (key == option_name{SOL_TCP, TCP_CONGESTION}) {
        const std::string_view algorithm = value.substr(0, value.find('\0'));
        if (algorithm != "cubic" && algorithm != "reno") return -ENOENT;
        uses_reno_ = algorithm == "reno";
        return 0;
    }
    const int receive_bytes = options_.receive_bytes;
    TRY(ip_socket::set_option(key, value));
    if (options_.receive_bytes != receive_bytes) {
        if (phase_ == phase::listening) announce_port(flow_.local.port);
        if (local_peer_ != nullptr) local_peer_->on_space();
        if (is_remote_) {
            send(protocol::tcp_consumed{route_of(flow_), 0,
                                        as<std::uint32_t>(options_.receive_bytes)});
        }
    }
    if (key == option_name{SOL_SOCKET, SO_RCVLOWAT} && has(events(), POLLIN)) notify(readable);
    on_space();
    announce_options();
    return 0;
}

result<std::string> tcp_socket::option(option_name key) {
    constexpr std::size_t algorithm_bytes = 16;
    switch (key.level == SOL_TCP ? key.number : 0) {
        case TCP_INFO:
            return statistics();
        case TCP_MAXSEG:
            return option_bytes(segment_bytes());
        case TCP_CONGESTION: {
            std::string algorithm = uses_reno_ ? "reno" : "cubic";
            algorithm.resize(algorithm_bytes);
            return algorithm;
        }
        default:
            return ip_socket::option(key);
    }
}

int tcp_socket::segment_bytes() const {
    constexpr int ipv4_header_bytes = 52;  // with those of TCP and its timestamps
    constexpr int ipv6_header_bytes = 72;
    if (phase_ != phase::connected) return options_.number({SOL_TCP, TCP_MAXSEG});
    const ip_address& peer = flow_.peer.address;
    return interface_towards(peer).mtu - (peer.is_ipv6() ? ipv6_header_bytes : ipv4_header_bytes);
}

}  // namespace partita::guest
