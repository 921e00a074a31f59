#include <algorithm>

#include "../files/descriptor_table.hpp"
#include "../net/netlink_socket.hpp"
#include "../net/tcp_socket.hpp"
#include "../net/udp_socket.hpp"
#include "../net/unix_socket.hpp"
#include "../tasks/gaps.hpp"
#include "dispatch.hpp"
#include "socket_arguments.hpp"

// The calls that create, connect and configure sockets. message_calls.cpp has the transfers.
namespace partita::guest {
namespace {

constexpr int socket_flags = SOCK_CLOEXEC | SOCK_NONBLOCK;

result<std::shared_ptr<socket>> make_ip_socket(const socket_kind& kind, unsigned owner) {
    const int number = kind.protocol_number;
    if (number < 0 || number >= IPPROTO_MAX) return -EINVAL;
    switch (kind.type) {
        case SOCK_STREAM:
            if (number != 0 && number != IPPROTO_TCP) return -EPROTONOSUPPORT;
            return std::make_shared<tcp_socket>(kind.family, owner);
        case SOCK_DGRAM:
            // As with the default of net.ipv4.ping_group_range.
            if (number == (kind.family == AF_INET ? int{IPPROTO_ICMP} : IPPROTO_ICMPV6))
                return -EACCES;
            if (number != 0 && number != IPPROTO_UDP) return -EPROTONOSUPPORT;
            return std::make_shared<udp_socket>(kind.family, owner);
        case SOCK_RAW:
        case SOCK_PACKET:
            if (kind.type == SOCK_RAW && number == 0) return -EPROTONOSUPPORT;
            if (!this_process().credentials.can(CAP_NET_RAW)) return -EPERM;
            return missing(row_family::socket_family, kind.family, "raw sockets", -EPERM);
        default:
            return -ESOCKTNOSUPPORT;
    }
}

result<std::shared_ptr<socket>> make_unix_socket(const socket_kind& kind, unsigned owner) {
    if (kind.protocol_number != 0 && kind.protocol_number != PF_UNIX) return -EPROTONOSUPPORT;
    switch (kind.type) {
        case SOCK_STREAM:
        case SOCK_SEQPACKET:
            return std::make_shared<unix_stream_socket>(kind.type, owner);
        case SOCK_DGRAM:
        case SOCK_RAW:
            return std::make_shared<unix_datagram_socket>(owner);
        default:
            return -ESOCKTNOSUPPORT;
    }
}

result<std::shared_ptr<socket>> make_netlink_socket(const socket_kind& kind, unsigned owner) {
    if (kind.type != SOCK_RAW && kind.type != SOCK_DGRAM) return -ESOCKTNOSUPPORT;
    if (kind.protocol_number == NETLINK_ROUTE) {
        return std::make_shared<netlink_socket>(kind.type, owner);
    }
    // Linux may lack the audit system and the diagnostics of sockets; `ss` then reads /proc/net.
    if (kind.protocol_number == NETLINK_AUDIT || kind.protocol_number == NETLINK_SOCK_DIAG)
        return -EPROTONOSUPPORT;
    return missing(row_family::socket_family, AF_NETLINK,
                   "protocol " + std::to_string(kind.protocol_number), -EPROTONOSUPPORT);
}

result<std::shared_ptr<socket>> make_socket(int family, int type_and_flags, int number) {
    const socket_kind kind{family, type_and_flags & ~socket_flags, number};
    if (kind.type < 0 || kind.type > SOCK_PACKET) return -EINVAL;
    if (family <= AF_UNSPEC || family >= AF_MAX) return -EAFNOSUPPORT;
    TRY(enter_row(row_family::socket_family, family, -EAFNOSUPPORT));
    const unsigned owner = this_process().credentials.user.files;
    if (family == AF_UNIX) return make_unix_socket(kind, owner);
    if (family == AF_NETLINK) return make_netlink_socket(kind, owner);
    return make_ip_socket(kind, owner);
}

long open_socket(int family, int type, int number) {
    return add_descriptor(TRY(make_socket(family, type, number)), type & socket_flags);
}

long open_socket_pair(int family, int type, int number, user<std::array<int, 2>> numbers) {
    std::shared_ptr<socket> one = TRY(make_socket(family, type, number));
    std::shared_ptr<socket> other = TRY(make_socket(family, type, number));
    if (family != AF_UNIX) return -EOPNOTSUPP;
    TRY(check_free_descriptors(2));
    TRY(numbers.write({-1, -1}));  // so that a bad address leaves no descriptor open
    unix_socket::pair(static_cast<unix_socket&>(*one), static_cast<unix_socket&>(*other));
    const long first = TRY(add_descriptor(std::move(one), type & socket_flags));
    const long last = TRY(add_descriptor(std::move(other), type & socket_flags));
    return numbers.write({as<int>(first), as<int>(last)});
}

long bind_socket(int number, user<char> address, int size) {
    socket* const target = TRY(socket_of(number));
    return target->bind(TRY(read_socket_address(address, size)));
}

long listen_on_socket(int number, unsigned backlog) {
    // Linux queues one connection more than the backlog.
    return TRY(socket_of(number))->listen(std::min(backlog, socket::backlog_max) + 1);
}

long connect_socket(int number, user<char> address, int size) {
    socket* const target = TRY(socket_of(number));
    const long outcome = target->connect(TRY(read_socket_address(address, size)));
    const bool is_pending = outcome == -EINPROGRESS || outcome == -EALREADY ||
                            (outcome == -EAGAIN && target->family == AF_UNIX);
    if (!is_pending || !target->may_block()) return outcome;
    const long waited = or_wait(*target, -EAGAIN, POLLOUT);
    if (waited != -EAGAIN) return waited;
    return outcome == -EALREADY && this_thread().call.is_retry ? -EINPROGRESS : outcome;
}

long accept_connection(int number, user<char> address, user<int> size, int flags) {
    if (has(flags, ~socket_flags)) return -EINVAL;
    socket* const listener = TRY(socket_of(number));
    TRY(check_free_descriptors());
    result<std::shared_ptr<socket>> server = listener->accept();
    if (!server.ok()) return or_wait(*listener, server.error(), POLLIN);
    if (!address.is_null())
        TRY(write_socket_address(TRY((*server)->peer_name(true)), address, size));
    count_activity();
    return add_descriptor(std::move(*server), flags);
}

long shut_socket_down(int number, int direction) {
    socket* const target = TRY(socket_of(number));
    return direction < SHUT_RD || direction > SHUT_RDWR ? -EINVAL : target->shutdown(direction);
}

long enter_option_row(option_name key) {
    return enter_row(row_family::socket_option, protocol::option_key(key.level, key.number),
                     -ENOPROTOOPT);
}

long set_socket_option(int number, int level, int option, user<char> value, int size) {
    constexpr int value_bytes_max = 256;  // no option reads more
    if (size < 0) return -EINVAL;
    socket* const target = TRY(socket_of(number));
    TRY(target->check_level(level));
    TRY(enter_option_row({level, option}));
    const auto bytes = as<std::size_t>(std::min(size, value_bytes_max));
    return target->set_option({level, option}, TRY(read_bytes(value, bytes)));
}

long read_socket_option(int number, int level, int option, user<char> value, user<int> size) {
    socket* const target = TRY(socket_of(number));
    if (const long error = target->check_level(level); error != 0) {
        return target->family == AF_INET ? -EOPNOTSUPP : error;
    }
    const int capacity = TRY(size.read());
    if (capacity < 0) return -EINVAL;
    TRY(enter_option_row({level, option}));
    const std::string bytes = TRY(target->option({level, option}));
    const std::size_t count = std::min(bytes.size(), as<std::size_t>(capacity));
    TRY(copy_to_user(value.address, bytes.data(), count));
    return size.write(as<int>(count));
}

}  // namespace

result<socket*> socket_of(int number) { return description_of<socket>(number, -ENOTSOCK); }

result<socket_address> read_socket_address(user<char> address, int size) {
    if (as<unsigned>(size) > socket_address::bytes_max) return -EINVAL;
    return socket_address(TRY(read_bytes(address, as<std::size_t>(size))));
}

long write_socket_address(const socket_address& source, user<char> address, user<int> size) {
    const int capacity = TRY(size.read());
    if (capacity < 0) return -EINVAL;
    const std::string_view bytes = source.bytes().substr(0, as<std::size_t>(capacity));
    TRY(copy_to_user(address.address, bytes.data(), bytes.size()));
    return size.write(as<int>(source.size()));
}

void add_socket_calls() {
    on(SYS_socket, open_socket);
    on(SYS_socketpair, open_socket_pair);
    on(SYS_bind, bind_socket);
    on(SYS_listen, listen_on_socket);
    on(SYS_connect, connect_socket);
    on(SYS_accept4, accept_connection);
    on(SYS_accept, [](int number, user<char> address, user<int> size) {
        return accept_connection(number, address, size, 0);
    });
    on(SYS_shutdown, shut_socket_down);
    on(SYS_getsockname, [](int number, user<char> address, user<int> size) -> long {
        return write_socket_address(TRY(socket_of(number))->name(), address, size);
    });
    on(SYS_getpeername, [](int number, user<char> address, user<int> size) -> long {
        const socket* const target = TRY(socket_of(number));
        return write_socket_address(TRY(target->peer_name(false)), address, size);
    });
    on(SYS_setsockopt, set_socket_option);
    on(SYS_getsockopt, read_socket_option);
    add_message_calls();
}

}  // namespace partita::guest
