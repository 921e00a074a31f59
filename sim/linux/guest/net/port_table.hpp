#pragma once

#include <sys/types.h>

#include <list>
#include <map>

#include "socket_address.hpp"

namespace partita::guest {

class ip_socket;

/// The use of a port by one socket.
struct port_claim {
    ip_socket* holder = nullptr;  ///< null in TIME_WAIT
    ip_address address;
    unsigned owner = 0;  ///< a user
    bool is_ipv6_only = false;
    bool reuses_address = false;
    bool reuses_port = false;
    bool is_listening = false;
    bool is_shareable = false;  ///< connect() chose the port, and may choose it for other peers

    /// Whether packets to this address can reach the socket.
    [[nodiscard]] bool covers(const ip_address& destination) const;
    /// Higher for the claim that Linux prefers among those that cover an address.
    [[nodiscard]] int rank() const;
};

/// The ports of TCP or of UDP.
class port_table {
   public:
    struct key {
        std::uint16_t port = 0;
        ino_t holder = 0;
        auto operator<=>(const key&) const = default;
    };
    struct claim_range {
        std::map<key, port_claim>::const_iterator first;
        std::map<key, port_claim>::const_iterator last;
        [[nodiscard]] auto begin() const { return first; }
        [[nodiscard]] auto end() const { return last; }
    };

    /// Adds or replaces a claim.
    void put(const key& entry, const port_claim& claim) { claims_[entry] = claim; }
    void release(const key& entry) { claims_.erase(entry); }
    /// Keeps the claim of a closed socket for the length of TIME_WAIT.
    void release_later(const key&);

    /// Ends TIME_WAIT for all claims.
    void release_closed();

    /// By the age of their sockets. Valid until the next use of the table.
    claim_range claims_of(std::uint16_t port);
    /// Whether the claims of other sockets exclude this one.
    bool conflicts(const key&, const port_claim&);

    /// Returns the next ephemeral port that satisfies the predicate, or 0.
    std::uint16_t find_port(const auto& is_usable) {
        for (unsigned i = 0; i < ephemeral_count; ++i) {
            const std::uint16_t port = next_ephemeral();
            if (is_usable(port)) return port;
        }
        return 0;
    }

   private:
    // net.ipv4.ip_local_port_range
    static constexpr unsigned ephemeral_first = 32768;
    static constexpr unsigned ephemeral_count = 60999 - ephemeral_first + 1;

    std::uint16_t next_ephemeral();

    std::map<key, port_claim> claims_;
    // In TIME_WAIT, by deadline. They expire at the next use, so that no timer wakes the node.
    std::list<std::pair<long, key>> closed_;
    std::optional<unsigned> cursor_;
};

/// Picks the same one of `count` sockets with SO_REUSEPORT for all packets from a peer.
std::size_t spread_by_peer(const ip_endpoint& peer, std::size_t count);

}  // namespace partita::guest
