#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace partita::detail {

/// Accepted connections at one stage of the handshake. When full, evicts the oldest connection of
/// the address that has the most. A flooding client thus evicts itself, and a prompt client
/// finishes long before it is the oldest. An attacker with more addresses than slots, one
/// connection each, causes random evictions, but not of recently authenticated addresses.
class unauthenticated_set {
   public:
    explicit unauthenticated_set(std::size_t limit) : limit_(limit) {}

    /// Higher numbers are newer. Returns the evicted connection, if any.
    [[nodiscard]] std::optional<std::uint64_t> enter(std::uint64_t number, std::string address);
    /// Removes a connection. Returns its address, or nullopt if absent.
    std::optional<std::string> leave(std::uint64_t number);
    /// Sets the capacity and returns one evicted connection if it is exceeded. Call until it
    /// returns nullopt.
    [[nodiscard]] std::optional<std::uint64_t> shrink(std::size_t limit);
    /// Records that a peer at `address` authenticated.
    void trust(const std::string& address);
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }

   private:
    [[nodiscard]] std::string busiest_address(std::uint64_t draw) const;
    [[nodiscard]] std::uint64_t evict(std::uint64_t draw);

    static constexpr std::size_t trusted_max = 1'024;
    std::size_t limit_;
    std::uint64_t trust_count_ = 0;
    std::map<std::string, std::uint64_t> trusted_;  // order of authentication
    std::map<std::uint64_t, std::string> waiting_;  // by age
    std::map<std::string, std::size_t> counts_;     // connections per address
};

/// Unauthenticated connections. They have their own capacity, so they cannot lock members out.
/// Those before and after the hello are limited separately.
class pending_connections {
   public:
    explicit pending_connections(std::size_t limit) : silent_(limit), greeted_(limit) {}

    [[nodiscard]] std::optional<std::uint64_t> enter(std::uint64_t number, std::string address) {
        return silent_.enter(number, std::move(address));
    }
    /// As unauthenticated_set::shrink, at each stage.
    [[nodiscard]] std::optional<std::uint64_t> shrink(std::size_t limit) {
        const auto victim = silent_.shrink(limit);
        return victim ? victim : greeted_.shrink(limit);
    }
    /// The connection sent a valid hello.
    [[nodiscard]] std::optional<std::uint64_t> greet(std::uint64_t number);
    void leave(std::uint64_t number);
    /// Removes a connection that has authenticated.
    void prove(std::uint64_t number);
    [[nodiscard]] std::size_t size() const { return silent_.size() + greeted_.size(); }

   private:
    unauthenticated_set silent_;
    unauthenticated_set greeted_;
};

}  // namespace partita::detail
