#include "netlink_socket.hpp"

#include <linux/rtnetlink.h>

#include <set>

#include "../base/heap.hpp"
#include "../tasks/gaps.hpp"
#include "interfaces.hpp"

namespace partita::guest {
namespace {

constinit shared_state<std::set<std::uint32_t>> netlink_ports;

constexpr std::size_t netlink_aligned(std::size_t size) { return (size + 3) & ~std::size_t{3}; }

/// The body of a message: a struct and its attributes.
class netlink_body {
   public:
    template <typename Header>
    explicit netlink_body(const Header& header) : bytes_(raw_bytes(header)) {}

    netlink_body& add(std::uint16_t type, std::string_view value) {
        bytes_.append(raw_bytes(rtattr{as<std::uint16_t>(sizeof(rtattr) + value.size()), type}));
        bytes_.append(value);
        bytes_.resize(netlink_aligned(bytes_.size()));
        return *this;
    }
    [[nodiscard]] const std::string& bytes() const { return bytes_; }

   private:
    std::string bytes_;
};

/// The value of an attribute; empty if it is absent.
std::string_view find_netlink_attribute(std::string_view body, std::size_t start, int type) {
    while (start + sizeof(rtattr) <= body.size()) {
        const auto header = from_raw_bytes<rtattr>(body.substr(start));
        if (header.rta_len < sizeof header) break;
        if (header.rta_type == type) {
            return body.substr(start + sizeof header, header.rta_len - sizeof header);
        }
        start += netlink_aligned(header.rta_len);
    }
    return {};
}

std::string link_entry(const network_interface& device) {
    constexpr unsigned has_carrier = 1 << 16;  // IFF_LOWER_UP
    constexpr std::uint8_t state_up = 6;       // IF_OPER_UP
    ifinfomsg header{};
    header.ifi_type = device.hardware_type;
    header.ifi_index = device.index;
    header.ifi_flags = device.flags | has_carrier;
    return netlink_body(header)
        .add(IFLA_IFNAME, std::string(device.name) + '\0')
        .add(IFLA_TXQLEN, raw_bytes(network_interface::queue_length))
        .add(IFLA_OPERSTATE, raw_bytes(device.is_loopback() ? std::uint8_t{0} : state_up))
        .add(IFLA_MTU, raw_bytes(device.mtu))
        .add(IFLA_ADDRESS, raw_bytes(device.hardware_address))
        .add(IFLA_BROADCAST,
             std::string(device.hardware_address.size(), device.is_loopback() ? '\0' : '\xff'))
        .bytes();
}

std::string address_entry(const network_interface& device, const interface_address& own) {
    ifaddrmsg header{};
    header.ifa_family = as<std::uint8_t>(own.address.family());
    header.ifa_prefixlen = as<std::uint8_t>(own.prefix_bits);
    header.ifa_flags = IFA_F_PERMANENT;
    header.ifa_scope = device.is_loopback() ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
    header.ifa_index = as<unsigned>(device.index);
    netlink_body body(header);
    body.add(IFA_ADDRESS, own.address.packed());
    if (own.address.is_ipv6()) return body.bytes();
    body.add(IFA_LOCAL, own.address.packed());
    if (!device.is_loopback()) body.add(IFA_BROADCAST, own.broadcast().packed());
    return body.add(IFA_LABEL, std::string(device.name) + '\0').bytes();
}

std::string route_entry(const network_interface& device, const interface_address& target,
                        const ip_address& source) {
    rtmsg header{};
    header.rtm_family = as<std::uint8_t>(source.family());
    header.rtm_dst_len = as<std::uint8_t>(target.prefix_bits);
    header.rtm_table = device.is_loopback() ? RT_TABLE_LOCAL : RT_TABLE_MAIN;
    header.rtm_protocol = RTPROT_KERNEL;
    header.rtm_scope = device.is_loopback() ? RT_SCOPE_HOST : RT_SCOPE_LINK;
    header.rtm_type = device.is_loopback() ? RTN_LOCAL : RTN_UNICAST;
    return netlink_body(header)
        .add(RTA_TABLE, raw_bytes(std::uint32_t{header.rtm_table}))
        .add(RTA_DST, target.network().packed())
        .add(RTA_PREFSRC, source.packed())
        .add(RTA_OIF, raw_bytes(device.index))
        .bytes();
}

using netlink_entries = std::vector<std::string>;

netlink_entries dump_netlink_table(int request, int family) {
    netlink_entries entries;
    const std::vector<network_interface> devices = network_interfaces();
    if (request == RTM_GETLINK) {
        for (const network_interface& device : devices) entries.push_back(link_entry(device));
        return entries;
    }
    for (const bool is_ipv6 : {false, true}) {
        if (family == (is_ipv6 ? AF_INET : AF_INET6)) continue;
        for (const network_interface& device : devices) {
            const interface_address& own = is_ipv6 ? device.ipv6 : device.ipv4;
            entries.push_back(request == RTM_GETADDR ? address_entry(device, own)
                                                     : route_entry(device, own, own.address));
        }
    }
    return entries;
}

result<netlink_entries> find_link_entry(std::string_view body) {
    const int index = from_raw_bytes<ifinfomsg>(body).ifi_index;
    const std::string_view name = find_netlink_attribute(body, sizeof(ifinfomsg), IFLA_IFNAME);
    for (const network_interface& device : network_interfaces()) {
        if (index > 0 ? device.index == index : device.name == name.substr(0, name.find('\0'))) {
            return netlink_entries{link_entry(device)};
        }
    }
    return -ENODEV;
}

result<netlink_entries> find_route_entry(std::string_view body) {
    const std::string_view bytes = find_netlink_attribute(body, sizeof(rtmsg), RTA_DST);
    const ip_address target = from_raw_bytes<rtmsg>(body).rtm_family == AF_INET6
                                  ? ip_address::from(from_raw_bytes<in6_addr>(bytes))
                                  : ip_address::from(from_raw_bytes<in_addr>(bytes));
    const ip_address source = TRY(source_towards(target, ip_address::any(true)));
    const int bits = as<int>(8 * target.packed().size());
    return netlink_entries{route_entry(interface_towards(target), {target, bits}, source)};
}

bool is_netlink_dump(const nlmsghdr& request) { return has(request.nlmsg_flags, NLM_F_DUMP); }

result<netlink_entries> query_netlink(const nlmsghdr& request, std::string_view body) {
    const int type = request.nlmsg_type;
    if (is_netlink_dump(request) &&
        (type == RTM_GETLINK || type == RTM_GETADDR || type == RTM_GETROUTE)) {
        return dump_netlink_table(type, from_raw_bytes<rtgenmsg>(body).rtgen_family);
    }
    if (type == RTM_GETLINK) return find_link_entry(body);
    if (type == RTM_GETROUTE) return find_route_entry(body);
    // The types come in fours: new, delete, get and set.
    const bool is_query = type % 4 == RTM_GETLINK % 4;
    if (!is_query && !this_process().credentials.can(CAP_NET_ADMIN)) return -EPERM;
    return missing(row_family::socket_family, AF_NETLINK, "request " + std::to_string(type),
                   -EOPNOTSUPP);
}

socket_address netlink_address(std::uint32_t port, std::uint32_t groups) {
    return socket_address(raw_bytes(sockaddr_nl{AF_NETLINK, 0, port, groups}));
}

result<sockaddr_nl> parse_netlink_address(const socket_address& address) {
    if (address.size() < sizeof(sockaddr_nl) || address.family() != AF_NETLINK) return -EINVAL;
    return from_raw_bytes<sockaddr_nl>(address.bytes());
}

long check_netlink_destination(const socket_address& address) {
    const sockaddr_nl target = TRY(parse_netlink_address(address));
    return target.nl_pid == 0 && target.nl_groups == 0 ? 0 : -EPERM;
}

}  // namespace

netlink_socket::netlink_socket(int socket_type, unsigned owner)
    : socket({AF_NETLINK, socket_type, NETLINK_ROUTE}, owner) {}

netlink_socket::~netlink_socket() { netlink_ports->erase(port_); }

/// The first socket of a process gets its id, and the others get negative numbers.
void netlink_socket::ensure_port() {
    if (port_ != 0) return;
    port_ = as<std::uint32_t>(this_process().id);
    for (auto next = as<std::uint32_t>(-identity); !netlink_ports->insert(port_).second; --next) {
        port_ = next;
    }
}

long netlink_socket::bind(const socket_address& address) {
    const sockaddr_nl wanted = TRY(parse_netlink_address(address));
    if (wanted.nl_pid != 0 && wanted.nl_pid != port_) {
        if (port_ != 0) return -EINVAL;
        if (!netlink_ports->insert(wanted.nl_pid).second) return -EADDRINUSE;
        port_ = wanted.nl_pid;
    }
    ensure_port();
    groups_ = wanted.nl_groups;
    return 0;
}

long netlink_socket::connect(const socket_address& address) {
    TRY(check_netlink_destination(address));
    ensure_port();
    return 0;
}

socket_address netlink_socket::name() const { return netlink_address(port_, groups_); }

result<socket_address> netlink_socket::peer_name(bool) const { return netlink_address(0, 0); }

long netlink_socket::send_message(io_buffer& buffer, const socket_message& message) {
    constexpr std::size_t replies_max = 256;
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    if (!message.address.empty()) TRY(check_netlink_destination(message.address));
    if (buffer.remaining() > as<std::size_t>(options_.send_bytes)) return -EMSGSIZE;
    ensure_port();
    const std::string bytes = TRY(buffer.take(buffer.remaining()));
    for (std::size_t start = 0; start + sizeof(nlmsghdr) <= bytes.size();) {
        const std::string_view rest = std::string_view(bytes).substr(start);
        const auto request = from_raw_bytes<nlmsghdr>(rest);
        if (request.nlmsg_len < sizeof request || request.nlmsg_len > rest.size()) break;
        if (replies_.size() >= replies_max) {
            error_ = ENOBUFS;
            break;
        }
        answer(request, rest.substr(sizeof request, request.nlmsg_len - sizeof request));
        start += netlink_aligned(request.nlmsg_len);
    }
    notify(readable);
    return as<long>(bytes.size());
}

void netlink_socket::answer(const nlmsghdr& request, std::string_view body) {
    if (!has(request.nlmsg_flags, NLM_F_REQUEST) || request.nlmsg_type < RTM_BASE) return;
    const auto reply = [&](int reply_type, int reply_flags, std::string_view payload) {
        return option_bytes(nlmsghdr{.nlmsg_len = as<unsigned>(sizeof request + payload.size()),
                                     .nlmsg_type = as<std::uint16_t>(reply_type),
                                     .nlmsg_flags = as<std::uint16_t>(reply_flags),
                                     .nlmsg_seq = request.nlmsg_seq,
                                     .nlmsg_pid = port_})
            .append(payload);
    };
    result<netlink_entries> entries = query_netlink(request, body);
    if (entries.ok()) {
        const int entry_type = request.nlmsg_type - (RTM_GETLINK - RTM_NEWLINK);
        const int entry_flags = is_netlink_dump(request) ? NLM_F_MULTI : 0;
        std::string& datagram = replies_.emplace_back();
        for (const std::string& entry : *entries) datagram += reply(entry_type, entry_flags, entry);
    }
    if (entries.ok() && is_netlink_dump(request)) {
        replies_.push_back(reply(NLMSG_DONE, NLM_F_MULTI, raw_bytes(0)));
    } else if (!entries.ok() || has(request.nlmsg_flags, NLM_F_ACK)) {
        replies_.push_back(
            reply(NLMSG_ERROR, NLM_F_CAPPED, raw_bytes(nlmsgerr{entries.error(), request})));
    }
}

long netlink_socket::receive_message(io_buffer& buffer, socket_message& message) {
    if (has(message.flags, MSG_OOB)) return -EOPNOTSUPP;
    TRY(take_error());
    if (replies_.empty()) return -EAGAIN;
    message.address = netlink_address(0, 0);
    const long count = copy_datagram(replies_.front(), buffer, message);
    if (!has(message.flags, MSG_PEEK)) replies_.pop_front();
    return count;
}

long netlink_socket::unread_bytes() const {
    return replies_.empty() ? 0 : as<long>(replies_.front().size());
}

}  // namespace partita::guest
