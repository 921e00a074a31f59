#include "unix_socket.hpp"

// The connections and the transfers of each type of Unix socket.
namespace partita::guest {

// ---- streams and sequenced packets ----

unix_stream_socket::~unix_stream_socket() {
    unix_stream_socket* const other = peer();
    if (other == nullptr) return;
    if (!received_.empty() || is_unaccepted_) other->error_ = ECONNRESET;
    // Destroying the queue may close the peer, if its descriptor is in there.
    other->peer_ = nullptr;
    disconnect();
    other->shut(SHUT_RDWR);
}

long unix_stream_socket::listen(std::size_t queue_max) {
    if (name_.empty() || is_connected_) return -EINVAL;
    queue_max_ = queue_max;
    peer_credentials_ = connecting_credentials();
    departures_.wake();
    return 0;
}

long unix_stream_socket::connect(const socket_address& address) {
    auto& listener = static_cast<unix_stream_socket&>(*TRY(find_named(address)));
    if (!listener.is_listening() || listener.is_receive_shut_) return -ECONNREFUSED;
    if (is_connected_) return -EISCONN;
    if (is_listening()) return -EINVAL;
    if (listener.unaccepted_.size() >= listener.queue_max_) {
        watch(listener.departures_);
        return -EAGAIN;
    }
    TRY(ensure_name());
    auto server = std::make_shared<unix_stream_socket>(type, listener.creator);
    server->name_ = listener.name_;
    server->is_unaccepted_ = true;
    pair(*this, *server);
    peer_credentials_ = listener.peer_credentials_;
    listener.unaccepted_.push_back(std::move(server));
    listener.notify(readable);
    notify(writable);
    return 0;
}

result<std::shared_ptr<socket>> unix_stream_socket::accept() {
    if (!is_listening()) return -EINVAL;
    if (unaccepted_.empty()) return is_receive_shut_ && may_block() ? -EINVAL : -EAGAIN;
    std::shared_ptr<unix_stream_socket> server = std::move(unaccepted_.front());
    unaccepted_.pop_front();
    departures_.wake();
    server->is_unaccepted_ = false;
    // It is the only option that a Unix socket inherits.
    constexpr option_name inherited{SOL_SOCKET, SO_PASSCRED};
    if (options_.is_on(inherited)) TRY(server->options_.set(inherited, raw_bytes(1)));
    return server;
}

long unix_stream_socket::shutdown(int direction) {
    shut(direction);
    if (peer_ == nullptr) return 0;
    if (direction != SHUT_RD) peer()->shut(SHUT_RD);
    if (direction != SHUT_WR) peer()->shut(SHUT_WR);
    return 0;
}

long unix_stream_socket::send_message(io_buffer& buffer, const socket_message& message) {
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (type == SOCK_STREAM) return send_bytes(buffer, message);
    TRY(take_error());
    if (!is_connected_) return -ENOTCONN;
    if (is_too_long(buffer)) return -EMSGSIZE;
    if (is_send_shut_) return -EPIPE;
    return fits_in(*peer_) ? send_packet(*peer_, buffer, message) : -EAGAIN;
}

long unix_stream_socket::send_bytes(io_buffer& buffer, const socket_message& message) {
    if (!message.address.empty()) return is_connected_ ? -EISCONN : -EOPNOTSUPP;
    if (!is_connected_) return -ENOTCONN;
    const bool is_continued = buffer.position() > 0;
    if (is_send_shut_) return is_continued ? -EPIPE : broken_pipe(message);
    packet outgoing = TRY(begin_packet(message));
    if (is_continued) outgoing.rights.clear();
    if (buffer.remaining() == 0) return 0;
    if (!fits_in(*peer_)) return -EAGAIN;

    // Bytes join the last packet unless the receiver could tell the two apart.
    std::list<packet>& queue = peer()->received_;
    const bool joins = !queue.empty() && queue.back().rights.empty() && outgoing.rights.empty() &&
                       raw_bytes(queue.back().credentials) == raw_bytes(outgoing.credentials);
    const std::size_t space = as<std::size_t>(options_.send_bytes) - peer()->queued_bytes_;
    const long count = TRY((joins ? queue.back() : outgoing).bytes.append(buffer, space));
    if (!joins) queue.push_back(std::move(outgoing));
    peer()->queued_bytes_ += as<std::size_t>(count);
    peer_->notify(readable);
    return count;
}

long unix_stream_socket::receive_message(io_buffer& buffer, socket_message& message) {
    if (!is_connected_) return type == SOCK_STREAM ? -EINVAL : -ENOTCONN;
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (type == SOCK_SEQPACKET || (received_.empty() && buffer.position() == 0)) TRY(take_error());
    if (received_.empty()) return is_receive_shut_ ? 0 : -EAGAIN;
    return type == SOCK_STREAM ? receive_bytes(buffer, message) : receive_packet(buffer, message);
}

/// Reads up to the end of the first packet with descriptors. With SO_PASSCRED, it also stops before
/// the bytes of another sender.
long unix_stream_socket::receive_bytes(io_buffer& buffer, socket_message& message) {
    const bool peeks = has(message.flags, MSG_PEEK);
    const bool separates_senders = options_.is_on({SOL_SOCKET, SO_PASSCRED});
    const ucred sender = received_.front().credentials;
    long total = 0;
    for (auto it = received_.begin(); it != received_.end() && message.rights.empty();) {
        if (separates_senders && raw_bytes(it->credentials) != raw_bytes(sender)) break;
        const long count = buffer.fill(it->bytes.view());
        if (count < 0 && total == 0) return count;
        if (count < 0) break;
        total += count;
        message.controls.clear();
        describe_packet(*it, message);
        const bool is_whole = as<std::size_t>(count) == it->bytes.size();
        if (!peeks) it->bytes.drop(as<std::size_t>(count));
        it = it->bytes.empty() ? received_.erase(it) : std::next(it);
        if (!is_whole || buffer.remaining() == 0) break;
    }
    if (!peeks) {
        queued_bytes_ -= as<std::size_t>(total);
        departures_.wake();
    }
    return total;
}

unsigned unix_stream_socket::events() {
    unsigned bits = ending_events();
    if (!received_.empty() || !unaccepted_.empty()) bits |= readable;
    if (is_listening()) return bits;
    if (!is_connected_) bits |= POLLHUP;
    return has_space() ? bits | writable | POLLWRBAND : bits;
}

// ---- datagrams ----

bool unix_datagram_socket::accepts(const unix_socket& sender) const {
    return !is_connected_ || peer_ == &sender;
}

bool unix_datagram_socket::is_full_for(const unix_socket& sender) const {
    constexpr std::size_t queue_length_max = 10;  // net.unix.max_dgram_qlen
    return peer_ != &sender && received_.size() > queue_length_max;
}

long unix_datagram_socket::connect(const socket_address& address) {
    if (address.has_family() && address.family() == AF_UNSPEC) {
        disconnect();
        return 0;
    }
    auto& receiver = static_cast<unix_datagram_socket&>(*TRY(find_named(address)));
    if (!receiver.accepts(*this)) return -EPERM;
    TRY(ensure_name());
    set_peer(receiver);
    return 0;
}

long unix_datagram_socket::shutdown(int direction) {
    shut(direction);
    departures_.wake();
    return 0;
}

long unix_datagram_socket::send_message(io_buffer& buffer, const socket_message& message) {
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (message.address.empty() && !is_connected_) return -ENOTCONN;
    TRY(ensure_name());
    if (is_too_long(buffer)) return -EMSGSIZE;
    if (is_send_shut_) return -EPIPE;
    auto* const receiver = static_cast<unix_datagram_socket*>(
        message.address.empty() ? peer_ : TRY(find_named(message.address)));
    if (receiver == nullptr) {
        disconnect();
        return -ECONNREFUSED;
    }
    if (!receiver->accepts(*this)) return -EPERM;
    if (receiver->is_receive_shut_) return -EPIPE;
    if (receiver->is_full_for(*this) || !fits_in(*receiver)) {
        watch(receiver->departures_);
        return -EAGAIN;
    }
    return send_packet(*receiver, buffer, message);
}

long unix_datagram_socket::receive_message(io_buffer& buffer, socket_message& message) {
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (received_.empty()) return is_receive_shut_ && may_block(message.flags) ? 0 : -EAGAIN;
    return receive_packet(buffer, message);
}

unsigned unix_datagram_socket::events() {
    const auto* const receiver = static_cast<unix_datagram_socket*>(peer_);
    const bool can_send = has_space() && (receiver == nullptr || !receiver->is_full_for(*this));
    return ending_events() | (received_.empty() ? 0 : readable) |
           (can_send ? writable | POLLWRBAND : 0);
}

}  // namespace partita::guest
