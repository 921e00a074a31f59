#include "hosts.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include <partita/text/assert.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita {
namespace detail {

std::uint32_t address_of(const std::vector<network_host>& hosts, const network_host& host) {
    constexpr std::uint32_t usual_subnet = 0x0a000000;  // 10.0.0.0
    if (host.address != 0) return host.address;
    return usual_subnet + static_cast<std::uint32_t>(&host - hosts.data()) + 1;
}

std::string name_of_host(const program& target, node_id self) {
    const auto host = std::ranges::find(target.hosts, self, &network_host::node);
    return host != target.hosts.end() ? host->name : std::string(self.name());
}

std::string host_records(const std::vector<network_host>& hosts, node_id self, std::size_t first) {
    std::string records;
    for (const network_host& each : std::span(hosts).subspan(first)) {
        std::string names = each.name + '\0';
        for (const std::string& alias : each.aliases) names += alias + '\0';
        for (const std::string& name : each.docker_names) names += name + '\0';
        protocol::append_record(records,
                                protocol::add_host{.is_self = each.node == self,
                                                   .address = address_of(hosts, each),
                                                   .may_move = each.may_move,
                                                   .docker_names = static_cast<std::uint32_t>(
                                                       each.docker_names.size())},
                                names);
    }
    return records;
}

}  // namespace detail

bool move_host(std::vector<network_host>& hosts, node_id node, event_id now) {
    constexpr std::uint32_t host_bits = 0xff;
    const auto old = std::ranges::find(hosts, node, &network_host::node);
    PARTITA_ASSERT(old != hosts.end() && old->may_move);
    std::set<std::uint32_t> taken;
    for (const network_host& each : hosts) taken.insert(detail::address_of(hosts, each));
    // The first address of a subnet is its gateway's, and the last is for broadcasts.
    std::uint32_t address = (detail::address_of(hosts, *old) & ~host_bits) + 2;
    while (taken.contains(address)) ++address;
    // The position of a host is the last byte of its IPv6 address.
    if ((address & host_bits) == host_bits || hosts.size() + 1 >= host_bits) return false;
    network_host moved = *old;
    moved.address = address;
    old->former_node = std::exchange(old->node, {});
    old->moved_at = now;
    hosts.push_back(std::move(moved));
    return true;
}

std::string address_text(const std::vector<network_host>& hosts, node_id node) {
    const auto host = std::ranges::find(hosts, node, &network_host::node);
    PARTITA_ASSERT(host != hosts.end());
    const in_addr address{htonl(detail::address_of(hosts, *host))};
    std::array<char, INET_ADDRSTRLEN> digits{};
    ::inet_ntop(AF_INET, &address, digits.data(), digits.size());
    return digits.data();
}

}  // namespace partita
