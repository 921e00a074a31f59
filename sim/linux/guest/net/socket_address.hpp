#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <compare>
#include <string_view>

#include "../base/result.hpp"

// The addresses of sockets, as programs pass them and as values.
namespace partita::guest {

/// The bytes of a struct.
template <typename Value>
std::string_view raw_bytes(const Value& value) {
    return {as<const char*>(&value), sizeof value};
}

/// The struct at the start of the bytes. Missing bytes are 0.
template <typename Value>
Value from_raw_bytes(std::string_view bytes) {
    Value value{};
    bytes.copy(as<char*>(&value), sizeof value);
    return value;
}

/// Converts to and from the network's byte order.
constexpr std::uint16_t swap_bytes(std::uint16_t value) { return __builtin_bswap16(value); }

/// A sockaddr of any family. It is empty if there is no address.
class socket_address {
   public:
    static constexpr std::size_t bytes_max = sizeof(sockaddr_storage);

    socket_address() = default;
    explicit socket_address(std::string_view source)
        : size_(source.copy(bytes_.data(), bytes_max)) {}

    [[nodiscard]] std::string_view bytes() const { return {bytes_.data(), size_}; }
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] bool has_family() const { return size_ >= sizeof(sa_family_t); }
    [[nodiscard]] int family() const { return from_raw_bytes<sa_family_t>(bytes()); }

   private:
    std::array<char, bytes_max> bytes_{};
    std::size_t size_ = 0;
};

/// An IPv6 address. An IPv4 address has the mapped form, ::ffff:A.B.C.D.
struct ip_address {
    static constexpr std::size_t ipv4_offset = 12;

    std::array<std::uint8_t, 16> bytes{};

    /// `number` is in the machine's byte order.
    static constexpr ip_address ipv4(std::uint32_t number) {
        return {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, as<std::uint8_t>(number >> 24),
                 as<std::uint8_t>(number >> 16), as<std::uint8_t>(number >> 8),
                 as<std::uint8_t>(number)}};
    }
    static ip_address from(in_addr address) { return ipv4(__builtin_bswap32(address.s_addr)); }
    static ip_address from(const in6_addr& address) {
        return from_raw_bytes<ip_address>(raw_bytes(address));
    }
    static constexpr ip_address any(bool is_ipv6) { return is_ipv6 ? ip_address{} : ipv4(0); }
    static constexpr ip_address loopback(bool is_ipv6) {
        return is_ipv6 ? ip_address{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}}
                       : ipv4(INADDR_LOOPBACK);
    }

    [[nodiscard]] bool is_ipv6() const;
    [[nodiscard]] bool is_any() const { return *this == any(is_ipv6()); }
    [[nodiscard]] bool is_loopback() const;
    [[nodiscard]] bool is_multicast() const;
    [[nodiscard]] int family() const { return is_ipv6() ? AF_INET6 : AF_INET; }
    /// The 4 or 16 bytes of its own family.
    [[nodiscard]] std::string_view packed() const {
        return raw_bytes(bytes).substr(is_ipv6() ? 0 : ipv4_offset);
    }
    [[nodiscard]] in_addr to_ipv4() const {
        return from_raw_bytes<in_addr>(raw_bytes(bytes).substr(ipv4_offset));
    }
    [[nodiscard]] in6_addr to_ipv6() const { return from_raw_bytes<in6_addr>(raw_bytes(bytes)); }
    /// Clears, or with `fills` sets, the bytes after the prefix. Requires: it is whole bytes.
    [[nodiscard]] ip_address masked(int prefix_bits, bool fills = false) const;

    auto operator<=>(const ip_address&) const = default;
};

struct ip_endpoint {
    std::uint16_t port = 0;
    ip_address address;

    /// Reads a sockaddr_in or a sockaddr_in6. Fails with -EINVAL if it is too short.
    static result<ip_endpoint> parse(const socket_address&, int family);
    [[nodiscard]] socket_address encode(int family) const;

    auto operator<=>(const ip_endpoint&) const = default;
};

/// The two ends of a connection or a datagram, as one of them sees it.
struct ip_flow {
    ip_endpoint local;
    ip_endpoint peer;

    [[nodiscard]] ip_flow reversed() const { return {peer, local}; }
    auto operator<=>(const ip_flow&) const = default;
};

}  // namespace partita::guest
