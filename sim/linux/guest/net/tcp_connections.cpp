#include <netinet/tcp.h>

#include <algorithm>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "network.hpp"
#include "tcp_socket.hpp"

namespace partita::guest {
namespace {

// Linux begins with these buffers, and lets the send buffer of a connection grow. Here it has a
// typical final size at once.
constexpr int tcp_initial_send_bytes = 16'384;
constexpr int tcp_receive_bytes = 131'072;
constexpr int tcp_remote_send_bytes = 262'144;
constexpr int tcp_local_send_bytes = 2'626'560;

struct tcp_tables {
    port_table ports;
    /// A subset of `ports`, so that a handshake does not scan the accepted sockets.
    port_table listeners;
    std::map<ip_flow, tcp_socket*> connections;
    std::uint32_t local_connections = 0;  ///< that have been made
};
constinit shared_state<tcp_tables> tcp_state;

}  // namespace

void release_closed_ports() { tcp_state->ports.release_closed(); }

tcp_socket::tcp_socket(int address_family, unsigned owner)
    : ip_socket({address_family, SOCK_STREAM, IPPROTO_TCP}, owner, tcp_state->ports) {
    options_.send_bytes = tcp_initial_send_bytes;
    options_.receive_bytes = tcp_receive_bytes;
}

tcp_socket::~tcp_socket() {
    if (phase_ == phase::listening) stop_listening();
    receive_delayed(true);
    if (phase_ == phase::closed) return;
    const bool discards = options_.lingering.l_onoff != 0 && options_.lingering.l_linger == 0;
    const bool has_ended = has_sent_finish_ && has_received_finish_;
    if (phase_ == phase::connecting || (!has_ended && (discards || !received_.empty()))) {
        abort();
        return;
    }
    finish();
    if (is_remote_) send(protocol::tcp_release{route_of(flow_)});
    if (has_finished_first_) {
        ports_.release_later(claim_key());
        has_port_ = false;
    }
    detach();
}

// ---- listening ----

long tcp_socket::listen(std::size_t queue_max) {
    if (attempt_ != attempt::none) return -EINVAL;
    if (phase_ == phase::closed) {
        if (has_port_ && ports_.conflicts(claim_key(), claim())) return -EADDRINUSE;
        TRY(ensure_port());
        phase_ = phase::listening;
        claim_port();
        port_claim listener = claim();
        listener.holder = this;
        tcp_state->listeners.put(claim_key(), listener);
    }
    queue_max_ = queue_max;
    announce_port(flow_.local.port);
    return 0;
}

void tcp_socket::stop_listening() {
    phase_ = phase::closed;
    tcp_state->listeners.release(claim_key());
    claim_port();
    announce_port(flow_.local.port);
    for (const auto& connection : unaccepted_) connection->abort();
    unaccepted_.clear();
}

std::vector<tcp_socket*> tcp_socket::listeners_for(const ip_endpoint& destination) {
    std::vector<tcp_socket*> best;
    int best_rank = 0;
    for (const auto& [entry, listener] : tcp_state->listeners.claims_of(destination.port)) {
        if (!listener.covers(destination.address) || listener.rank() < best_rank) continue;
        if (listener.rank() > best_rank) best.clear();
        best_rank = listener.rank();
        best.push_back(static_cast<tcp_socket*>(listener.holder));
    }
    return best;
}

tcp_socket* tcp_socket::find_listener(const ip_flow& incoming) {
    const std::vector<tcp_socket*> group = listeners_for(incoming.local);
    return group.empty() ? nullptr : group[spread_by_peer(incoming.peer, group.size())];
}

void tcp_socket::announce_port(std::uint16_t port) {
    if (machine().own_host == 0) return;
    for (const bool is_ipv6 : {false, true}) {
        protocol::tcp_listen state{.port = port, .is_ipv6 = is_ipv6};
        const ip_address address = host_address(machine().own_host, is_ipv6);
        for (const tcp_socket* listener : listeners_for({port, address})) {
            state.queue_max += as<std::uint32_t>(listener->queue_max_);
            state.receive_bytes = as<std::uint32_t>(listener->options_.receive_bytes);
        }
        send(state);
    }
}

tcp_socket& tcp_socket::admit(const ip_flow& incoming) {
    tcp_socket& server = *unaccepted_.emplace_back(std::make_shared<tcp_socket>(family, creator));
    server.options_ = options_;
    server.receive_timeout = receive_timeout;
    server.send_timeout = send_timeout;
    server.uses_reno_ = uses_reno_;
    server.attempt_ = attempt::reported;
    server.enter_flow(incoming);
    server.on_connected();
    server.announce_options();
    notify(readable);
    return server;
}

result<std::shared_ptr<socket>> tcp_socket::accept() {
    if (phase_ != phase::listening) return -EINVAL;
    if (unaccepted_.empty()) return -EAGAIN;
    std::shared_ptr<tcp_socket> server = std::move(unaccepted_.front());
    unaccepted_.pop_front();
    if (server->is_remote_) send(protocol::tcp_accepted{route_of(server->flow_)});
    return server;
}

// ---- connecting ----

long tcp_socket::connect(const socket_address& address) {
    if (!address.has_family()) return -EINVAL;
    if (address.family() == AF_UNSPEC) {
        disconnect();
        return 0;
    }
    if (attempt_ == attempt::reported || phase_ == phase::listening) return -EISCONN;
    if (attempt_ == attempt::none) {
        TRY(begin_connection(address));
        // Linux reports this on loopback too, although the handshake is already complete.
        if (phase_ == phase::connecting || !may_block()) return -EINPROGRESS;
    }
    if (phase_ == phase::connecting) return -EALREADY;
    if (phase_ == phase::connected) {
        attempt_ = attempt::reported;
        return 0;
    }
    const long error = take_error();
    disconnect();
    return error != 0 ? error : -ECONNABORTED;
}

long tcp_socket::begin_connection(const socket_address& address) {
    ip_flow outgoing = TRY(flow_towards(address));
    if (reach_of(outgoing.peer.address) == reach::group) return -ENETUNREACH;
    if (!has_port_) {
        outgoing.local.port = ports_.find_port([&](std::uint16_t port) {
            const ip_flow candidate{{port, outgoing.local.address}, outgoing.peer};
            for (const auto& [entry, other] : ports_.claims_of(port)) {
                if (!other.is_shareable) return false;
            }
            return candidate.local != candidate.peer && !tcp_state->connections.contains(candidate);
        });
        if (outgoing.local.port == 0) return -EADDRNOTAVAIL;
        shares_port_ = true;
    } else if (tcp_state->connections.contains(outgoing)) {
        return -EADDRNOTAVAIL;
    }
    error_ = 0;
    is_receive_shut_ = is_send_shut_ = false;
    attempt_ = attempt::unreported;
    enter_flow(outgoing);
    if (is_remote_) {
        send(protocol::tcp_connect{route_of(flow_), as<std::uint32_t>(options_.receive_bytes)});
        announce_options();
    } else {
        handshakes_ = 0;
        try_handshake();
    }
    return 0;
}

void tcp_socket::try_handshake() {
    constexpr long address_resolution_time = 3 * second;
    constexpr int doublings_max = 7;
    const int earlier = handshakes_++;
    if (reach_of(flow_.peer.address) == reach::vacant) {
        if (earlier > 0) return on_reset(EHOSTUNREACH);
        return handshake_timer_.set(deadline_after(address_resolution_time));
    }
    if (earlier > options_.number({SOL_TCP, TCP_SYNCNT})) return on_reset(ETIMEDOUT);
    tcp_socket* const listener = find_listener(flow_.reversed());
    if (listener == nullptr) return on_reset(ECONNREFUSED);
    if (listener->unaccepted_.size() >= listener->queue_max_) {
        // Linux ignores the request, and the client repeats it.
        return handshake_timer_.set(deadline_after(second << std::min(earlier, doublings_max)));
    }
    local_peer_ = &listener->admit(flow_.reversed());
    local_peer_->local_peer_ = this;
    connection_ = local_peer_->connection_ = ++tcp_state->local_connections;
    on_connected();
}

void tcp_socket::enter_flow(const ip_flow& own) {
    // The peer has forgotten an earlier connection with these ports.
    if (const auto it = tcp_state->connections.find(own); it != tcp_state->connections.end()) {
        it->second->on_reset(ECONNRESET);
    }
    tcp_state->connections.emplace(own, this);
    flow_ = own;
    phase_ = phase::connecting;
    is_remote_ = reach_of(own.peer.address) == reach::remote;
    claim_port();
}

void tcp_socket::on_connected() {
    phase_ = phase::connected;
    traffic_ = traffic_counts{.sent = {.last_time = now()},
                              .received = {.last_time = now()},
                              .last_acknowledgement = now(),
                              .is_client = attempt_ == attempt::unreported};
    if (!options_.has_chosen_send_bytes) {
        options_.send_bytes = is_remote_ ? tcp_remote_send_bytes : tcp_local_send_bytes;
    }
    notify(writable);
}

void tcp_socket::announce_options() {
    if (!is_remote_) return;
    const auto value = [&](int number) {
        return as<std::uint32_t>(options_.number({SOL_TCP, number}));
    };
    const bool keeps_alive = options_.is_on({SOL_SOCKET, SO_KEEPALIVE});
    const bool has_retries = options_.is_on({SOL_TCP, TCP_SYNCNT});
    has_announced_options_ |=
        keeps_alive || has_retries || options_.is_on({SOL_TCP, TCP_USER_TIMEOUT});
    if (!has_announced_options_) return;
    send(protocol::tcp_options{.route = route_of(flow_),
                               .keepalive_idle_s = keeps_alive ? value(TCP_KEEPIDLE) : 0,
                               .keepalive_interval_s = value(TCP_KEEPINTVL),
                               .keepalive_probes = value(TCP_KEEPCNT),
                               .user_timeout_ms = value(TCP_USER_TIMEOUT),
                               .connect_retries = has_retries ? value(TCP_SYNCNT) : 0});
}

result<socket_address> tcp_socket::peer_name(bool even_if_ended) const {
    const bool is_open = phase_ == phase::connected && linux_state() != TCP_CLOSE;
    if (!is_open && !even_if_ended) return -ENOTCONN;
    return flow_.peer.encode(family);
}

// ---- ending ----

long tcp_socket::shutdown(int direction) {
    if (phase_ == phase::listening && direction == SHUT_WR) return 0;
    if (phase_ == phase::listening || phase_ == phase::connecting) {
        disconnect();
        return 0;
    }
    if (linux_state() == TCP_CLOSE) return -ENOTCONN;
    attempt_ = attempt::reported;
    if (direction != SHUT_RD) finish();
    shut(direction);
    return 0;
}

void tcp_socket::finish() {
    if (std::exchange(has_sent_finish_, true)) return;
    has_finished_first_ = !has_received_finish_;
    if (is_remote_) send(protocol::tcp_finish{route_of(flow_)});
    if (local_peer_ != nullptr) local_peer_->on_finish();
}

void tcp_socket::on_finish() {
    is_finish_delayed_ = !delayed_.empty();
    if (is_finish_delayed_) return;
    has_received_finish_ = true;
    shut(SHUT_RD);
}

void tcp_socket::abort() {
    if (phase_ == phase::closed) return;
    if (is_remote_) send(protocol::tcp_reset{route_of(flow_)});
    if (local_peer_ != nullptr) local_peer_->on_reset(ECONNRESET);
    detach();
}

void tcp_socket::on_reset(int error) {
    receive_delayed(true);  // a reset does not overtake data
    const int state = linux_state();
    if (state != TCP_CLOSE) error_ = state == TCP_CLOSE_WAIT && error == ECONNRESET ? EPIPE : error;
    detach();
    shut(SHUT_RDWR);
}

void tcp_socket::detach() {
    tcp_state->connections.erase(flow_);
    if (local_peer_ != nullptr) std::exchange(local_peer_, nullptr)->local_peer_ = nullptr;
    if (bound_.port == 0) release_port();
    handshake_timer_.cancel();
    phase_ = phase::closed;
    unacknowledged_ = 0;
    is_remote_ = awaits_space_ = has_announced_options_ = false;
}

void tcp_socket::disconnect() {
    receive_delayed(true);
    if (phase_ == phase::listening) stop_listening();
    if (phase_ != phase::closed) error_ = ECONNRESET;
    abort();
    forget_flow();
    received_.drop(received_.size());
    urgent_.reset();
    traffic_.reset();
    attempt_ = attempt::none;
    is_receive_shut_ = is_send_shut_ = false;
    has_sent_finish_ = has_received_finish_ = has_finished_first_ = false;
    notify();
}

int tcp_socket::linux_state() const {
    switch (phase_) {
        case phase::closed:
            return TCP_CLOSE;
        case phase::listening:
            return TCP_LISTEN;
        case phase::connecting:
            return TCP_SYN_SENT;
        case phase::connected:
            break;
    }
    if (!has_sent_finish_) return has_received_finish_ ? TCP_CLOSE_WAIT : TCP_ESTABLISHED;
    if (!has_received_finish_) return TCP_FIN_WAIT2;
    return is_remote_ && !has_finished_first_ ? TCP_LAST_ACK : TCP_CLOSE;
}

// ---- the simulator's records ----

void tcp_socket::receive_record(const protocol::record& record) {
    // Each of these records begins with its route.
    const auto route = from_raw_bytes<protocol::route>(record.body);
    const ip_flow incoming = flow_of(route);
    if (record.is<protocol::tcp_connect>()) {
        tcp_socket* const listener = find_listener(incoming);
        if (listener == nullptr) return send(protocol::tcp_reset{route});
        listener->admit(incoming);
        return;
    }
    const auto it = tcp_state->connections.find(incoming);
    if (it == tcp_state->connections.end()) return;  // it crossed the record that ended the socket
    tcp_socket& target = *it->second;
    if (record.is<protocol::tcp_data>()) {
        target.received_.append(record.data);
        target.on_data(std::ssize(record.data));
    } else if (record.is<protocol::tcp_acknowledged>()) {
        target.unacknowledged_ -= record.as<protocol::tcp_acknowledged>().bytes;
        GUEST_ASSERT(target.unacknowledged_ >= 0);
        if (target.traffic_) target.traffic_->last_acknowledgement = now();
        target.on_space();
    } else if (record.is<protocol::tcp_connected>()) {
        target.on_connected();
    } else if (record.is<protocol::tcp_finish>()) {
        target.on_finish();
    } else {
        GUEST_ASSERT(record.is<protocol::tcp_reset>());
        target.on_reset(record.as<protocol::tcp_reset>().error);
    }
}

}  // namespace partita::guest
