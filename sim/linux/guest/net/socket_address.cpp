#include "socket_address.hpp"

namespace partita::guest {

bool ip_address::is_ipv6() const {
    constexpr ip_address mapped = ipv4(0);
    return __builtin_memcmp(bytes.data(), mapped.bytes.data(), ipv4_offset) != 0;
}

bool ip_address::is_loopback() const {
    return is_ipv6() ? *this == loopback(true) : bytes[ipv4_offset] == IN_LOOPBACKNET;
}

bool ip_address::is_multicast() const {
    return is_ipv6() ? bytes[0] == 0xff : (bytes[ipv4_offset] & 0xf0) == 0xe0;
}

ip_address ip_address::masked(int prefix_bits, bool fills) const {
    ip_address network = *this;
    const std::size_t start = (is_ipv6() ? 0 : ipv4_offset) + as<std::size_t>(prefix_bits / 8);
    for (std::size_t i = start; i < bytes.size(); ++i) network.bytes[i] = fills ? 0xff : 0;
    return network;
}

result<ip_endpoint> ip_endpoint::parse(const socket_address& source, int family) {
    if (family == AF_INET) {
        if (source.size() < sizeof(sockaddr_in)) return -EINVAL;
        const auto fields = from_raw_bytes<sockaddr_in>(source.bytes());
        return ip_endpoint{swap_bytes(fields.sin_port), ip_address::from(fields.sin_addr)};
    }
    if (source.size() < offsetof(sockaddr_in6, sin6_scope_id)) return -EINVAL;
    const auto fields = from_raw_bytes<sockaddr_in6>(source.bytes());
    return ip_endpoint{swap_bytes(fields.sin6_port), ip_address::from(fields.sin6_addr)};
}

socket_address ip_endpoint::encode(int family) const {
    if (family == AF_INET) {
        return socket_address(
            raw_bytes(sockaddr_in{AF_INET, swap_bytes(port), address.to_ipv4(), {}}));
    }
    return socket_address(
        raw_bytes(sockaddr_in6{AF_INET6, swap_bytes(port), 0, address.to_ipv6(), 0}));
}

}  // namespace partita::guest
