#include "port_table.hpp"

#include "../host/machine.hpp"
#include "../tasks/clock.hpp"

namespace partita::guest {

bool port_claim::covers(const ip_address& destination) const {
    if (!address.is_any()) return address == destination;
    return destination.is_ipv6() ? address.is_ipv6() : !address.is_ipv6() || !is_ipv6_only;
}

int port_claim::rank() const {
    if (!address.is_any()) return 2;
    return address.is_ipv6() ? 0 : 1;
}

void port_table::release_later(const key& entry) {
    constexpr long time_wait = 60 * second;
    claims_[entry].holder = nullptr;
    closed_.emplace_back(now() + time_wait, entry);
}

void port_table::release_closed() {
    for (const auto& [deadline, entry] : std::exchange(closed_, {})) claims_.erase(entry);
}

port_table::claim_range port_table::claims_of(std::uint16_t port) {
    for (; !closed_.empty() && closed_.front().first <= now(); closed_.pop_front()) {
        claims_.erase(closed_.front().second);
    }
    return {claims_.lower_bound({port, 0}), claims_.upper_bound({port, ~ino_t{0}})};
}

bool port_table::conflicts(const key& entry, const port_claim& claim) {
    for (const auto& [other_entry, other] : claims_of(entry.port)) {
        if (other_entry == entry) continue;
        if (!claim.covers(other.address) && !other.covers(claim.address)) continue;
        if (claim.reuses_address && other.reuses_address && !other.is_listening) continue;
        const bool is_trusted = other.holder == nullptr || other.owner == claim.owner;
        if (!claim.reuses_port || !other.reuses_port || !is_trusted) return true;
    }
    return false;
}

std::uint16_t port_table::next_ephemeral() {
    cursor_ = as<unsigned>((cursor_ ? *cursor_ + 1 : next_random()) % ephemeral_count);
    return as<std::uint16_t>(ephemeral_first + *cursor_);
}

std::size_t spread_by_peer(const ip_endpoint& peer, std::size_t count) {
    constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15;
    const std::uint64_t origin = std::uint64_t{peer.address.bytes.back()} << 16 | peer.port;
    return (origin * golden_ratio >> 32) % count;
}

}  // namespace partita::guest
