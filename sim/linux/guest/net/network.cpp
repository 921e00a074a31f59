#include "network.hpp"

#include <net/route.h>
#include <netinet/tcp.h>

#include <algorithm>

#include "../host/link.hpp"
#include "tcp_socket.hpp"
#include "udp_socket.hpp"
#include "unix_socket.hpp"

namespace partita::guest {
namespace {

void receive_network_record(const protocol::record& record) {
    if (record.is<protocol::datagram>() || record.is<protocol::datagram_refused>()) {
        udp_socket::receive_record(record);
    } else {
        tcp_socket::receive_record(record);
    }
}

// ---- the files of /proc/net ----

std::string net_hex(long value, int digits) {
    std::string text;
    for (int i = digits - 1; i >= 0; --i) text += "0123456789ABCDEF"[value >> (4 * i) & 0xf];
    return text;
}

std::string net_column(std::string_view text, std::size_t width) {
    return std::string(width - std::min(width, text.size()), ' ').append(text);
}

/// The bytes as words of 32 bits in the machine's order.
std::string net_words(std::string_view bytes) {
    std::string text;
    for (; !bytes.empty(); bytes.remove_prefix(4)) {
        text += net_hex(from_raw_bytes<std::uint32_t>(bytes), 8);
    }
    return text;
}

/// The bytes in their order, with small letters.
std::string net_digits(const ip_address& address) {
    std::string text;
    for (const std::uint8_t byte : address.bytes) text += net_hex(byte, 2);
    for (char& digit : text) digit |= ' ';
    return text;
}

std::string describe_ip_sockets(int family, int type) {
    const auto endpoint_text = [&](const ip_endpoint& end) {
        const std::size_t start = family == AF_INET ? ip_address::ipv4_offset : 0;
        return net_words(raw_bytes(end.address).substr(start)) + ":" + net_hex(end.port, 4) + " ";
    };
    std::string text =
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
        "timeout inode\n";
    int row = 0;
    for (const auto& [number, entry] : all_sockets()) {
        if (entry->family != family || entry->type != type) continue;
        const auto& target = static_cast<const ip_socket&>(*entry);
        if (!target.is_listed()) continue;
        text += net_column(std::to_string(row++), 4) + ": " + endpoint_text(target.flow().local) +
                endpoint_text(target.flow().peer) + net_hex(target.linux_state(), 2) + " " +
                net_hex(target.unsent_bytes(), 8) + ":" + net_hex(target.unread_bytes(), 8) +
                " 00:00000000 00000000 " + net_column(std::to_string(target.creator), 5) +
                "        0 " + std::to_string(number) + " 1 0000000000000000 " +
                (type == SOCK_STREAM ? "100 0 0 10 0\n" : "0\n");
    }
    return text;
}

std::string describe_unix_sockets() {
    std::string text = "Num       RefCount Protocol Flags    Type St Inode Path\n";
    for (const auto& [number, entry] : all_sockets()) {
        if (entry->family != AF_UNIX) continue;
        const auto& target = static_cast<const unix_socket&>(*entry);
        text += std::string("0000000000000000: 00000002 00000000 ") +
                (target.is_listening() ? "00010000 " : "00000000 ") + net_hex(target.type, 4) +
                (target.is_connected() ? " 03 " : " 01 ") + net_column(std::to_string(number), 5);
        if (!target.path().empty()) text += ' ';
        for (const char character : target.path()) text += character == '\0' ? '@' : character;
        text += '\n';
    }
    return text;
}

std::string count_ip_sockets(int family, int type) {
    return std::to_string(std::ranges::count_if(all_sockets(), [&](const auto& it) {
        return it.second->family == family && it.second->type == type &&
               static_cast<const ip_socket&>(*it.second).is_listed();
    }));
}

std::string describe_socket_use() {
    const std::string streams = count_ip_sockets(AF_INET, SOCK_STREAM);
    return "sockets: used " + std::to_string(all_sockets().size()) + "\nTCP: inuse " + streams +
           " orphan 0 tw 0 alloc " + streams + " mem 0\nUDP: inuse " +
           count_ip_sockets(AF_INET, SOCK_DGRAM) +
           " mem 0\nUDPLITE: inuse 0\nRAW: inuse 0\nFRAG: inuse 0 memory 0\n";
}

std::string describe_ipv6_socket_use() {
    return "TCP6: inuse " + count_ip_sockets(AF_INET6, SOCK_STREAM) + "\nUDP6: inuse " +
           count_ip_sockets(AF_INET6, SOCK_DGRAM) +
           "\nUDPLITE6: inuse 0\nRAW6: inuse 0\nFRAG6: inuse 0 memory 0\n";
}

/// A line of names and a line of values, as in snmp and netstat. The values after `first` are 0.
std::string counter_lines(const std::string& title, const std::string& names,
                          const std::vector<long>& first = {}) {
    std::string text = title + ": " + names + "\n" + title + ":";
    const auto count = as<std::size_t>(std::ranges::count(names, ' ') + 1);
    for (std::size_t index = 0; index < count; ++index)
        text += " " + std::to_string(index < first.size() ? first[index] : 0);
    return text + "\n";
}

std::string describe_protocols() {
    constexpr long is_no_router = 2;
    constexpr long usual_hops = 64;
    constexpr long timeout_ms_min = 200;
    constexpr long timeout_ms_max = 120'000;
    const long established = std::ranges::count_if(all_sockets(), [](const auto& it) {
        if (it.second->type != SOCK_STREAM || it.second->family == AF_UNIX) return false;
        const int state = static_cast<const ip_socket&>(*it.second).linux_state();
        return state == TCP_ESTABLISHED || state == TCP_CLOSE_WAIT;
    });
    return counter_lines(
               "Ip",
               "Forwarding DefaultTTL InReceives InHdrErrors InAddrErrors ForwDatagrams "
               "InUnknownProtos InDiscards InDelivers OutRequests OutDiscards OutNoRoutes "
               "ReasmTimeout ReasmReqds ReasmOKs ReasmFails FragOKs FragFails FragCreates",
               {is_no_router, usual_hops}) +
           counter_lines("Icmp", "InMsgs InErrors InCsumErrors OutMsgs OutErrors") +
           counter_lines(
               "Tcp",
               "RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails "
               "EstabResets CurrEstab InSegs OutSegs RetransSegs InErrs OutRsts InCsumErrors",
               {1, timeout_ms_min, timeout_ms_max, -1, 0, 0, 0, 0, established}) +
           counter_lines("Udp",
                         "InDatagrams NoPorts InErrors OutDatagrams RcvbufErrors SndbufErrors "
                         "InCsumErrors IgnoredMulti");
}

/// No traffic is counted.
std::string device_line(const network_interface& device) {
    constexpr int counters = 16;
    std::string text = net_column(device.name, 6) + ":";
    for (int i = 0; i < counters; ++i) text += net_column("0", 8);
    return text + "\n";
}

std::string ipv4_route_line(const network_interface& device) {
    if (device.is_loopback()) return {};
    return std::string(device.name) + "\t" + net_words(device.ipv4.network().packed()) +
           "\t00000000\t" + net_hex(RTF_UP, 4) + "\t0\t0\t0\t" +
           net_words(device.ipv4.mask().packed()) + "\t0\t0\t0\n";
}

std::string ipv6_route_line(const network_interface& device) {
    return net_digits(device.ipv6.network()) + " " + net_hex(device.ipv6.prefix_bits, 2) + " " +
           net_digits({}) + " 00 " + net_digits({}) + " 00000100 00000001 00000000 " +
           net_hex(RTF_UP, 8) + " " + net_column(device.name, 8) + "\n";
}

std::string ipv6_address_line(const network_interface& device) {
    return net_digits(device.ipv6.address) + " " + net_hex(device.index, 2) + " " +
           net_hex(device.ipv6.prefix_bits, 2) + (device.is_loopback() ? " 10 80 " : " 00 80 ") +
           net_column(device.name, 8) + "\n";
}

std::string describe_each_interface(std::string heading,
                                    std::string (*line)(const network_interface&)) {
    for (const network_interface& device : network_interfaces()) heading += line(device);
    return heading;
}

}  // namespace

void start_network() { set_receiver(protocol::subject::network, receive_network_record); }

std::optional<std::string> describe_network(std::string_view name) {
    if (name == "tcp") return describe_ip_sockets(AF_INET, SOCK_STREAM);
    if (name == "tcp6") return describe_ip_sockets(AF_INET6, SOCK_STREAM);
    if (name == "udp") return describe_ip_sockets(AF_INET, SOCK_DGRAM);
    if (name == "udp6") return describe_ip_sockets(AF_INET6, SOCK_DGRAM);
    if (name == "raw" || name == "raw6") return describe_ip_sockets(AF_INET, SOCK_RAW);
    if (name == "sockstat") return describe_socket_use();
    if (name == "sockstat6") return describe_ipv6_socket_use();
    if (name == "snmp") return describe_protocols();
    if (name == "netstat") {
        return counter_lines("TcpExt",
                             "SyncookiesSent SyncookiesRecv SyncookiesFailed ListenOverflows "
                             "ListenDrops TCPTimeouts") +
               counter_lines("IpExt", "InNoRoutes InTruncatedPkts InOctets OutOctets");
    }
    if (name == "arp")
        return "IP address       HW type     Flags       HW address            Mask     Device\n";
    if (name == "unix") return describe_unix_sockets();
    if (name == "if_inet6") return describe_each_interface("", ipv6_address_line);
    if (name == "ipv6_route") return describe_each_interface("", ipv6_route_line);
    if (name == "route") {
        return describe_each_interface(
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n",
            ipv4_route_line);
    }
    if (name == "dev") {
        return describe_each_interface(
            "Inter-|   Receive                                                |  Transmit\n"
            " face |bytes    packets errs drop fifo frame compressed multicast"
            "|bytes    packets errs drop fifo colls carrier compressed\n",
            device_line);
    }
    return std::nullopt;
}

}  // namespace partita::guest
