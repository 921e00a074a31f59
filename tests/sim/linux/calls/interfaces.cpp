#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>

#include "socket_support.hpp"

namespace conformance {
namespace {

ifreq loopback_answer(unsigned long request) {
    ifreq answer{};
    std::strcpy(answer.ifr_name, "lo");
    OK(ioctl(tcp_socket(), request, &answer));
    return answer;
}

std::string host_of(const sockaddr& name) {
    return inet_ntoa(reinterpret_cast<const sockaddr_in&>(name).sin_addr);
}

/// The types of the messages in the answer to a dump request.
std::vector<int> dump(int route, std::uint16_t type) {
    struct {
        nlmsghdr header;
        ifinfomsg filter;
    } request{};
    request.header = {.nlmsg_len = sizeof request,
                      .nlmsg_type = type,
                      .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP,
                      .nlmsg_seq = 7,
                      .nlmsg_pid = 0};
    OK(send(route, &request, sizeof request, 0));
    const address own = local_address(route);
    std::vector<int> types;
    while (types.empty() || types.back() > NLMSG_DONE) {
        const std::string bytes = receive_message(route, {.data = 8 * page}).data;
        for (std::size_t offset = 0; offset < bytes.size();) {
            const auto* header = reinterpret_cast<const nlmsghdr*>(bytes.data() + offset);
            EQ(header->nlmsg_seq, 7);
            EQ(header->nlmsg_pid, reinterpret_cast<const sockaddr_nl*>(own.data())->nl_pid);
            types.push_back(header->nlmsg_type);
            offset += NLMSG_ALIGN(header->nlmsg_len);
        }
    }
    return types;
}

TEST(interfaces, getifaddrs_lists_loopback) {
    ifaddrs* entry = nullptr;
    OK(getifaddrs(&entry));
    std::string found;
    for (; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != AF_INET) continue;
        if ((entry->ifa_flags & IFF_LOOPBACK) == 0) continue;
        found += entry->ifa_name + (" " + host_of(*entry->ifa_addr)) + " " +
                 host_of(*entry->ifa_netmask);
    }
    CHECK(found.starts_with("lo 127.0.0.1 255.0.0.0"));
}

TEST(interfaces, names_and_indexes_correspond) {
    for (const struct if_nameindex* entry = if_nameindex(); entry->if_index != 0; ++entry) {
        char name[IF_NAMESIZE]{};
        if_indextoname(entry->if_index, name);
        EQ(name, entry->if_name);
        EQ(if_nametoindex(name), entry->if_index);
    }
    EQ(if_nametoindex("lo"), 1);
    EQ(if_nametoindex("missing"), 0);
    EQ(errno, ENODEV);
}

TEST(interfaces, ioctls_describe_loopback) {
    EQ(loopback_answer(SIOCGIFFLAGS).ifr_flags, IFF_UP | IFF_LOOPBACK | IFF_RUNNING);
    EQ(host_of(loopback_answer(SIOCGIFADDR).ifr_addr), "127.0.0.1");
    EQ(host_of(loopback_answer(SIOCGIFNETMASK).ifr_netmask), "255.0.0.0");
    EQ(host_of(loopback_answer(SIOCGIFBRDADDR).ifr_broadaddr), "0.0.0.0");
    EQ(loopback_answer(SIOCGIFMTU).ifr_mtu, 65536);
    EQ(loopback_answer(SIOCGIFHWADDR).ifr_hwaddr.sa_family, ARPHRD_LOOPBACK);
}

TEST(interfaces, siocgifconf_reports_its_size_and_then_the_addresses) {
    ifconf list{};
    OK(ioctl(tcp_socket(), SIOCGIFCONF, &list));
    std::vector<ifreq> entries(static_cast<std::size_t>(list.ifc_len) / sizeof(ifreq));
    list.ifc_req = entries.data();
    OK(ioctl(tcp_socket(), SIOCGIFCONF, &list));
    EQ(entries.at(0).ifr_name, "lo");
    EQ(host_of(entries.at(0).ifr_addr), "127.0.0.1");
}

TEST(interfaces, netlink_dumps_links_addresses_and_routes) {
    const int route = OK(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE));
    for (const int type : {RTM_GETLINK, RTM_GETADDR, RTM_GETROUTE}) {
        const std::vector<int> types = dump(route, static_cast<std::uint16_t>(type));
        EQ(types.front(), type - (RTM_GETLINK - RTM_NEWLINK));
        EQ(types.back(), NLMSG_DONE);
    }
}

TEST(interfaces, only_local_addresses_can_be_bound) {
    FAILS(bind_to(tcp_socket(), ip_address("203.0.113.1")), EADDRNOTAVAIL);
    EQ(peer_address(client_of(listening_socket(ip_address("127.1.2.3")))).host(), "127.1.2.3");
}

TEST(interfaces, loopback_has_no_hardware_settings) {
    EQ(host_of(loopback_answer(SIOCGIFDSTADDR).ifr_dstaddr), "127.0.0.1");
    EQ(loopback_answer(SIOCGIFMETRIC).ifr_metric, 0);
    EQ(loopback_answer(SIOCGIFMAP).ifr_map.irq, 0);
    EQ(loopback_answer(SIOCGIFTXQLEN).ifr_qlen, 1000);
}

}  // namespace
}  // namespace conformance
