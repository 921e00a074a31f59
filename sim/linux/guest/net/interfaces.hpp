#pragma once

#include <protocol/network_records.hpp>
#include <vector>

#include "socket_address.hpp"

// The node's network interfaces and routes. They never change.
namespace partita::guest {

struct interface_address {
    ip_address address;
    int prefix_bits = 0;

    [[nodiscard]] ip_address network() const { return address.masked(prefix_bits); }
    [[nodiscard]] ip_address broadcast() const { return address.masked(prefix_bits, true); }
    /// Requires: it is an IPv4 address.
    [[nodiscard]] ip_address mask() const { return ip_address::ipv4(~0U).masked(prefix_bits); }
};

struct network_interface {
    static constexpr int loopback_index = 1;
    static constexpr int ethernet_index = 2;
    static constexpr int queue_length = 1000;

    int index = 0;
    std::string_view name;
    unsigned flags = 0;
    int mtu = 0;
    std::uint16_t hardware_type = 0;
    std::array<std::uint8_t, 6> hardware_address{};
    interface_address ipv4;
    interface_address ipv6;

    [[nodiscard]] bool is_loopback() const { return index == loopback_index; }
};

/// `lo`, and `eth0` if the node has a network.
std::vector<network_interface> network_interfaces();
/// The interface that carries packets for a reachable address.
network_interface interface_towards(const ip_address&);
/// The ioctls that describe the interfaces.
long control_interfaces(unsigned request, long argument);

/// Hosts are numbered from 1.
ip_address host_address(std::size_t host, bool is_ipv6);
/// Returns 0 unless a host has the address.
std::size_t host_with(const ip_address&);

enum class reach {
    own,     ///< an address of this node
    remote,  ///< of another node
    vacant,  ///< of the subnet, but no node has it
    group,   ///< multicast or broadcast
    none,    ///< there is no route
};
reach reach_of(const ip_address&);

/// The source of packets to `destination` from a socket that is bound to `bound`. Fails if there
/// is no route.
result<ip_address> source_towards(const ip_address& destination, const ip_address& bound);

/// Requires: the peer is remote.
protocol::route route_of(const ip_flow&);
ip_flow flow_of(const protocol::route&);

}  // namespace partita::guest
