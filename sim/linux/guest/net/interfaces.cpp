#include "interfaces.hpp"

#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>

#include "../base/user_memory.hpp"
#include "../host/machine.hpp"

namespace partita::guest {
namespace {

constexpr std::uint8_t ipv6_subnet_byte = 0xfd;  // fd00::

network_interface loopback_interface() {
    return {.index = network_interface::loopback_index,
            .name = "lo",
            .flags = IFF_UP | IFF_LOOPBACK | IFF_RUNNING,
            .mtu = 65536,
            .hardware_type = ARPHRD_LOOPBACK,
            .ipv4 = {ip_address::loopback(false), 8},
            .ipv6 = {ip_address::loopback(true), 128}};
}

network_interface ethernet_interface() {
    const std::size_t host = machine().own_host;
    return {.index = network_interface::ethernet_index,
            .name = "eth0",
            .flags = IFF_UP | IFF_BROADCAST | IFF_RUNNING | IFF_MULTICAST,
            .mtu = 1500,
            .hardware_type = ARPHRD_ETHER,
            .hardware_address = {0x02, 0x42, 10, 0, 0, as<std::uint8_t>(host)},
            .ipv4 = {host_address(host, false), 24},
            .ipv6 = {host_address(host, true), 64}};
}

sockaddr interface_sockaddr(const ip_address& address) {
    return from_raw_bytes<sockaddr>(ip_endpoint{0, address}.encode(AF_INET).bytes());
}

ifreq request_named(const network_interface& device) {
    ifreq entry{};
    device.name.copy(entry.ifr_name, IFNAMSIZ - 1);
    return entry;
}

/// SIOCGIFCONF. Without a buffer, it reports the size that is needed.
long list_interfaces(user<ifconf> argument) {
    ifconf list = TRY(argument.read());
    const user<ifreq> entries{as<long>(list.ifc_req)};
    std::size_t count = 0;
    for (const network_interface& device : network_interfaces()) {
        if (!entries.is_null() && as<long>((count + 1) * sizeof(ifreq)) > list.ifc_len) break;
        ifreq entry = request_named(device);
        entry.ifr_addr = interface_sockaddr(device.ipv4.address);
        if (!entries.is_null()) TRY((entries + count).write(entry));
        ++count;
    }
    list.ifc_len = as<int>(count * sizeof(ifreq));
    return argument.write(list);
}

result<ifreq> describe_interface(const network_interface& device, unsigned request) {
    ifreq entry = request_named(device);
    switch (request) {
        case SIOCGIFNAME:
        case SIOCGIFINDEX:
            entry.ifr_ifindex = device.index;
            break;
        case SIOCGIFFLAGS:
            entry.ifr_flags = as<short>(device.flags);
            break;
        case SIOCGIFMTU:
            entry.ifr_mtu = device.mtu;
            break;
        case SIOCGIFTXQLEN:
            entry.ifr_qlen = network_interface::queue_length;
            break;
        case SIOCGIFADDR:
        case SIOCGIFDSTADDR:
            entry.ifr_addr = interface_sockaddr(device.ipv4.address);
            break;
        case SIOCGIFNETMASK:
            entry.ifr_addr = interface_sockaddr(device.ipv4.mask());
            break;
        case SIOCGIFBRDADDR:
            entry.ifr_addr = interface_sockaddr(device.is_loopback() ? ip_address::any(false)
                                                                     : device.ipv4.broadcast());
            break;
        case SIOCGIFHWADDR:
            entry.ifr_hwaddr.sa_family = device.hardware_type;
            raw_bytes(device.hardware_address).copy(entry.ifr_hwaddr.sa_data, IFHWADDRLEN);
            break;
        case SIOCGIFMETRIC:
        case SIOCGIFMAP:
            break;  // all zero
        default:
            return -ENOTTY;
    }
    return entry;
}

}  // namespace

std::vector<network_interface> network_interfaces() {
    if (machine().own_host == 0) return {loopback_interface()};
    return {loopback_interface(), ethernet_interface()};
}

network_interface interface_towards(const ip_address& address) {
    return reach_of(address) == reach::own ? loopback_interface() : ethernet_interface();
}

long control_interfaces(unsigned request, long argument) {
    constexpr unsigned socket_requests = SIOCGIFCONF >> 8;
    if (request >> 8 != socket_requests) return -ENOTTY;
    if (request == SIOCGIFCONF) return list_interfaces({argument});
    const user<ifreq> pointer{argument};
    ifreq query = TRY(pointer.read());
    query.ifr_name[IFNAMSIZ - 1] = '\0';
    for (const network_interface& device : network_interfaces()) {
        const bool matches = request == SIOCGIFNAME ? device.index == query.ifr_ifindex
                                                    : device.name == query.ifr_name;
        if (matches) return pointer.write(TRY(describe_interface(device, request)));
    }
    return -ENODEV;
}

ip_address host_address(std::size_t host, bool is_ipv6) {
    // Number 0, which no host has, has the address of the usual subnet.
    constexpr std::uint32_t usual_subnet = 0x0a000000;  // 10.0.0.0
    if (!is_ipv6)
        return ip_address::ipv4(host == 0 ? usual_subnet : machine().hosts[host - 1].address);
    ip_address address;
    address.bytes.front() = ipv6_subnet_byte;
    address.bytes.back() = as<std::uint8_t>(host);
    return address;
}

std::size_t host_with(const ip_address& address) {
    for (std::size_t host = 1; host <= machine().hosts.size(); ++host) {
        if (address == host_address(host, address.is_ipv6())) return host;
    }
    return 0;
}

reach reach_of(const ip_address& address) {
    if (address.is_loopback()) return reach::own;
    if (machine().own_host == 0) return reach::none;
    if (const std::size_t host = host_with(address); host != 0) {
        return host == machine().own_host ? reach::own : reach::remote;
    }
    const network_interface device = ethernet_interface();
    if (address.is_multicast() || address == device.ipv4.broadcast() ||
        address == ip_address::ipv4(INADDR_BROADCAST)) {
        return reach::group;
    }
    const interface_address& subnet = address.is_ipv6() ? device.ipv6 : device.ipv4;
    return address.masked(subnet.prefix_bits) == subnet.network() ? reach::vacant : reach::none;
}

result<ip_address> source_towards(const ip_address& destination, const ip_address& bound) {
    const bool is_ipv6 = destination.is_ipv6();
    const reach distance = reach_of(destination);
    if (distance == reach::none) return -ENETUNREACH;
    if (bound != ip_address::any(true) && bound.is_ipv6() != is_ipv6) {
        return is_ipv6 ? -EAFNOSUPPORT : -ENETUNREACH;
    }
    if (reach_of(bound) != reach::own) {
        return destination.is_loopback() ? ip_address::loopback(is_ipv6)
                                         : host_address(machine().own_host, is_ipv6);
    }
    if (bound.is_loopback() && (distance == reach::remote || distance == reach::vacant)) {
        return is_ipv6 ? -ENETUNREACH : -EINVAL;
    }
    return bound;
}

protocol::route route_of(const ip_flow& flow) {
    return {.peer_host = as<std::uint16_t>(host_with(flow.peer.address)),
            .peer_port = flow.peer.port,
            .port = flow.local.port,
            .is_ipv6 = flow.peer.address.is_ipv6()};
}

ip_flow flow_of(const protocol::route& route) {
    return {{route.port, host_address(machine().own_host, route.is_ipv6 != 0)},
            {route.peer_port, host_address(route.peer_host, route.is_ipv6 != 0)}};
}

}  // namespace partita::guest
