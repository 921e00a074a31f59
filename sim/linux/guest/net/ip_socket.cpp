#include "ip_socket.hpp"

#include <netinet/tcp.h>

namespace partita::guest {

ip_socket::ip_socket(const socket_kind& own, unsigned owner, port_table& ports)
    : socket(own, owner), ports_(ports), bound_{0, ip_address::any(family == AF_INET6)} {
    forget_flow();
}

long ip_socket::bind(const socket_address& address) {
    const ip_endpoint wanted = TRY(ip_endpoint::parse(address, family));
    const bool is_any_ipv4 = wanted.address == ip_address::any(false);
    if (address.family() != family && !(address.family() == AF_UNSPEC && is_any_ipv4)) {
        return -EAFNOSUPPORT;
    }
    if (is_ipv6_only() && !wanted.address.is_ipv6()) return -EINVAL;
    const reach distance = reach_of(wanted.address);
    if (!wanted.address.is_any() && distance != reach::own && distance != reach::group &&
        !options_.is_on({SOL_IP, IP_FREEBIND}) && !options_.is_on({SOL_IPV6, IPV6_FREEBIND})) {
        return -EADDRNOTAVAIL;
    }
    if (has_port_) return -EINVAL;

    port_claim request = claim();
    request.address = wanted.address;
    if (wanted.port != 0 && ports_.conflicts({wanted.port, identity}, request)) return -EADDRINUSE;
    bound_ = flow_.local = wanted;
    if (wanted.port != 0) {
        claim_port();
        return 0;
    }
    return options_.is_on({SOL_IP, IP_BIND_ADDRESS_NO_PORT}) ? 0 : ensure_port();
}

long ip_socket::set_option(option_name key, std::string_view value) {
    if (key == option_name{SOL_IPV6, IPV6_V6ONLY} && has_port_) return -EINVAL;
    if (key == option_name{SOL_IP, IP_OPTIONS}) {
        if (value.empty()) return 0;
        return missing_option_part(key, "options in the header of a packet", -EINVAL);
    }
    TRY(socket::set_option(key, value));
    if (has_port_) claim_port();
    return 0;
}

result<std::string> ip_socket::option(option_name key) {
    if (key == option_name{SOL_IP, IP_OPTIONS}) return std::string();
    if (key == option_name{SOL_IP, IP_MTU} || key == option_name{SOL_IPV6, IPV6_MTU}) {
        if (flow_.peer.port == 0) return -ENOTCONN;
        const int mtu = interface_towards(flow_.peer.address).mtu;
        return option_bytes(key.level == SOL_IP ? std::min(mtu, UINT16_MAX) : mtu);
    }
    return socket::option(key);
}

result<ip_flow> ip_socket::flow_towards(const socket_address& address) const {
    // Only UDP accepts a sockaddr_in on an IPv6 socket.
    const int form = type == SOCK_DGRAM && address.family() == AF_INET ? AF_INET : family;
    ip_endpoint peer = TRY(ip_endpoint::parse(address, form));
    if (address.family() != form) return -EAFNOSUPPORT;
    const ip_address& own = flow_.local.address;
    if (peer.address.is_any()) {
        const bool is_ipv6 = peer.address.is_ipv6() && own.is_ipv6();
        peer.address = !own.is_ipv6() && !own.is_any() ? own : ip_address::loopback(is_ipv6);
    }
    if (is_ipv6_only() && !peer.address.is_ipv6()) return -ENETUNREACH;
    return ip_flow{{flow_.local.port, TRY(source_towards(peer.address, own))}, peer};
}

bool ip_socket::is_listed() const {
    return type == SOCK_DGRAM ? has_port_ : linux_state() != TCP_CLOSE;
}

port_claim ip_socket::claim() const {
    return {.address = flow_.local.address,
            .owner = creator,
            .is_ipv6_only = is_ipv6_only(),
            .reuses_address = options_.is_on({SOL_SOCKET, SO_REUSEADDR}),
            .reuses_port = options_.is_on({SOL_SOCKET, SO_REUSEPORT}),
            .is_listening = is_listening(),
            .is_shareable = shares_port_};
}

void ip_socket::claim_port() {
    port_claim current = claim();
    current.holder = this;
    ports_.put(claim_key(), current);
    has_port_ = true;
}

long ip_socket::ensure_port() {
    if (has_port_) return 0;
    flow_.local.port = ports_.find_port([&](std::uint16_t port) {
        const port_table::claim_range claims = ports_.claims_of(port);
        return claims.begin() == claims.end();
    });
    if (flow_.local.port == 0) return -EADDRINUSE;
    claim_port();
    return 0;
}

void ip_socket::release_port() {
    if (std::exchange(has_port_, false)) ports_.release(claim_key());
    shares_port_ = false;
}

void ip_socket::forget_flow() {
    if (bound_.port == 0) release_port();
    flow_ = {bound_, {0, ip_address::any(family == AF_INET6)}};
    if (has_port_) claim_port();
}

}  // namespace partita::guest
