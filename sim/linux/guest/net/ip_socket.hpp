#pragma once

#include "interfaces.hpp"
#include "port_table.hpp"
#include "socket.hpp"

namespace partita::guest {

/// What the sockets of TCP and UDP have in common: addresses, and the claim of a port.
class ip_socket : public socket {
   public:
    ip_socket(const socket_kind&, unsigned owner, port_table&);
    ~ip_socket() override { release_port(); }

    long bind(const socket_address&) override;
    [[nodiscard]] socket_address name() const final { return flow_.local.encode(family); }
    long set_option(option_name, std::string_view value) override;
    result<std::string> option(option_name) override;

    [[nodiscard]] const ip_flow& flow() const { return flow_; }
    /// TCP_ESTABLISHED and so on. Linux uses them for UDP too.
    [[nodiscard]] virtual int linux_state() const = 0;
    /// Whether it appears in /proc/net.
    [[nodiscard]] bool is_listed() const;

   protected:
    /// Checks the destination of a connection or a datagram, and selects the source address.
    [[nodiscard]] result<ip_flow> flow_towards(const socket_address&) const;

    [[nodiscard]] port_claim claim() const;
    [[nodiscard]] port_table::key claim_key() const { return {flow_.local.port, identity}; }
    /// Claims the local port, or updates the claim after a change of the socket.
    void claim_port();
    /// Claims an unused port unless the socket has one.
    long ensure_port();
    void release_port();
    /// Returns to the address that bind() has set, without a peer.
    void forget_flow();

    port_table& ports_;
    ip_flow flow_;
    ip_endpoint bound_;  ///< the argument of bind()
    bool has_port_ = false;
    bool shares_port_ = false;  ///< see port_claim::is_shareable

   private:
    [[nodiscard]] bool is_ipv6_only() const { return options_.is_on({SOL_IPV6, IPV6_V6ONLY}); }
};

}  // namespace partita::guest
