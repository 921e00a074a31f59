#pragma once

#include <linux/netlink.h>

#include <list>

#include "socket.hpp"

namespace partita::guest {

/// A socket of NETLINK_ROUTE. It lists the interfaces, their addresses and the routes. These never
/// change, so its multicast groups are silent.
class netlink_socket final : public socket {
   public:
    netlink_socket(int socket_type, unsigned owner);
    ~netlink_socket() override;

    long bind(const socket_address&) override;
    long connect(const socket_address&) override;
    [[nodiscard]] socket_address name() const override;
    [[nodiscard]] result<socket_address> peer_name(bool even_if_ended) const override;
    long send_message(io_buffer&, const socket_message&) override;
    long receive_message(io_buffer&, socket_message&) override;
    unsigned events() override { return writable | (replies_.empty() ? 0 : readable); }
    [[nodiscard]] long unread_bytes() const override;

   private:
    void ensure_port();
    void answer(const nlmsghdr& request, std::string_view body);

    std::uint32_t port_ = 0;
    std::uint32_t groups_ = 0;
    std::list<std::string> replies_;
};

}  // namespace partita::guest
