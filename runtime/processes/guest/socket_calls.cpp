// The system calls for sockets.

#include <netinet/tcp.h>
#include <sys/un.h>

#include <partita/text/hash.hpp>

#include "files.hpp"
#include "sockets.hpp"

namespace partita::guest {

namespace {

socket_end& socket_of(int number) {
    auto& end = description_of<socket_end>(number, ENOTSOCK);
    if (end.is_pipe()) fail_call(ENOTSOCK);
    return end;
}

/// An absolute path, or an abstract name that begins with a null byte.
std::string unix_path(const sockaddr* name, unsigned size) {
    if (size <= sizeof name->sa_family || size > sizeof(sockaddr_un)) fail_call(EINVAL);
    const std::string path(as<const sockaddr_un*>(name)->sun_path, size - sizeof name->sa_family);
    return path[0] == '\0' ? path : resolve(AT_FDCWD, path.c_str());
}

bool has_path(const socket_end& end, const sockaddr* name, unsigned size) {
    return end.family == AF_UNIX && unix_path(name, size)[0] != '\0';
}

bool is_in_use(const socket_end& end, std::uint32_t address, std::uint32_t port) {
    const socket_end* const other = port == 0 ? nullptr : find_receiver(end.type, address, port);
    return other != nullptr && other != &end &&
           (end.setting<int>(SO_REUSEPORT) == 0 || other->setting<int>(SO_REUSEPORT) == 0);
}

/// Returns the address and the port.
std::pair<std::uint32_t, std::uint32_t> parse_address(const socket_end& end, const sockaddr* name,
                                                      unsigned size) {
    if (name->sa_family != end.family) fail_call(EAFNOSUPPORT);
    if (end.family == AF_INET) {
        if (size < sizeof(sockaddr_in)) fail_call(EINVAL);
        const auto* const internet = as<const sockaddr_in*>(name);
        return {__builtin_bswap32(internet->sin_addr.s_addr),
                __builtin_bswap16(internet->sin_port)};
    }
    return {0, as<std::uint32_t>(name_hash(unix_path(name, size))) | 1U << 31};
}

long store_address(int family, std::uint32_t address, std::uint32_t port, void* name,
                   unsigned* size) {
    if (name == nullptr) return 0;
    sockaddr_in value{};
    value.sin_family = as<sa_family_t>(family);
    value.sin_port = __builtin_bswap16(as<std::uint16_t>(port));
    value.sin_addr.s_addr = __builtin_bswap32(address);
    const unsigned length = family == AF_INET ? sizeof value : sizeof value.sin_family;
    std::memcpy(name, &value, std::min(std::exchange(*size, length), length));
    return 0;
}

long store_peer(const socket_end& end, void* name, unsigned* size) {
    return store_address(end.family, end.route.peer_address, end.route.peer_port, name, size);
}

long open_socket(int family, int type) {
    const int kind = type & ~(SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (family == AF_INET6) report_limit("opens an IPv6 socket, which fails");
    if (family != AF_INET && family != AF_UNIX) return -EAFNOSUPPORT;
    if (kind != SOCK_STREAM && kind != SOCK_DGRAM && (kind != SOCK_SEQPACKET || family != AF_UNIX))
        return -EPROTONOSUPPORT;
    return add_descriptor(std::make_shared<socket_end>(family, kind), type);
}

long open_pair(int family, int type, int, int* numbers) {
    if (family != AF_UNIX) return -EOPNOTSUPP;
    numbers[0] = numbers[1] = -1;
    for (int& number : std::span(numbers, 2)) number = as<int>(open_socket(family, type));
    if (numbers[0] < 0) return numbers[0];
    join(socket_of(numbers[0]), socket_of(numbers[1]));
    return 0;
}

long bind_socket(int number, const sockaddr* name, unsigned size) {
    socket_end& end = socket_of(number);
    const auto [address, port] = parse_address(end, name, size);
    if (end.family == AF_UNIX && end.type == SOCK_DGRAM)
        refuse("is not simulated for Unix datagram sockets", SYS_bind);
    if (end.route.port != 0) return -EINVAL;
    if (!is_local(address)) return -EADDRNOTAVAIL;
    if (has_path(end, name, size)) {
        const long result = create_path(unix_path(name, size), S_IFSOCK | 0777);
        if (result < 0) return result == -EEXIST ? -EADDRINUSE : result;
        // A socket whose path was removed can no longer be reached.
        if (socket_end* const previous = find_receiver(end.type, address, port))
            previous->route.port = 1U << 30;
    }
    if (is_in_use(end, address, port)) return -EADDRINUSE;
    end.address = address;
    end.route.port = port;
    choose_port(end);
    return 0;
}

long listen_on(int number) {
    socket_end& end = socket_of(number);
    if (end.type == SOCK_DGRAM || end.stage > phase::listening) return -EINVAL;
    if (is_in_use(end, end.address, end.route.port)) return -EADDRINUSE;
    choose_port(end);
    end.stage = phase::listening;
    return 0;
}

long accept_connection(int number, sockaddr* name, unsigned* size, int flags) {
    socket_end& listener = socket_of(number);
    if (listener.stage != phase::listening) return -EINVAL;
    if (listener.backlog.empty()) return or_wait(listener, -EAGAIN);
    store_peer(*listener.backlog.front(), name, size);
    const long result = add_descriptor(listener.backlog.front(), flags);
    listener.backlog.erase(listener.backlog.begin());
    return result;
}

long start_connection(socket_end& end, const sockaddr* name, unsigned size) {
    auto [address, port] = parse_address(end, name, size);
    if (address == INADDR_ANY) address = INADDR_LOOPBACK;
    if (!is_reachable(address)) return -ENETUNREACH;
    struct stat status {};
    if (has_path(end, name, size) && status_of(unix_path(name, size), status) < 0) return -ENOENT;
    socket_end* const listener = find_receiver(end.type, address, port);
    if (is_local(address) && !end.is_udp() && listener == nullptr) return -ECONNREFUSED;
    choose_port(end);
    end.route = {address, port, end.route.port};
    end.address = is_local(address) ? address : state().address;
    end.input_ended = end.output_ended = false;
    end.is_confirmed = is_local(address);
    if (end.is_udp()) {
        end.stage = phase::connected;
    } else if (is_local(address)) {
        join(end, add_connection(*listener, address, {address, end.route.port, port}));
    } else {
        end.is_remote = true;
        end.stage = phase::connecting;
        end.transmit(record_kind::connect);
        return (end.flags & O_NONBLOCK) != 0 ? -EINPROGRESS
                                             : watch_until(deadline_of(end, POLLOUT), -EINPROGRESS);
    }
    end.notify();
    return 0;
}

long connect_socket(int number, const sockaddr* name, unsigned size) {
    socket_end& end = socket_of(number);
    if (end.error != 0) return -std::exchange(end.error, 0);
    if (end.is_udp() && name->sa_family == AF_UNSPEC) {
        end.stage = phase::unconnected;
        return 0;
    }
    if (end.is_udp() || end.stage == phase::unconnected || end.stage == phase::closed)
        return start_connection(end, name, size);
    if (end.stage != phase::connecting) return std::exchange(end.is_confirmed, true) ? -EISCONN : 0;
    return (end.flags & O_NONBLOCK) != 0 ? wait_until(0, -EALREADY)
                                         : watch_until(deadline_of(end, POLLOUT), -EINPROGRESS);
}

long shut_down(int number, int direction) {
    socket_end& end = socket_of(number);
    if (end.stage == phase::listening) {
        end.stage = phase::unconnected;
    } else if (end.stage != phase::connected) {
        return -ENOTCONN;
    }
    if (direction != SHUT_WR) end.input_ended = true;
    if (direction != SHUT_RD && !std::exchange(end.output_ended, true))
        end.transmit(record_kind::finish);
    end.notify();
    return 0;
}

long send_to(int number, const char* bytes, unsigned size, int flags, const sockaddr* name,
             unsigned name_size) {
    socket_end& end = socket_of(number);
    if (end.is_udp() && name != nullptr) {
        const auto [address, port] = parse_address(end, name, name_size);
        return traced(bytes, send_datagram(end, address, port, {bytes, size}));
    }
    const long result = traced(bytes, end.write({bytes, size}));
    if (result == -EPIPE && (flags & MSG_NOSIGNAL) == 0) raise_in(this_thread(), SIGPIPE);
    return or_wait(end, result, POLLOUT, (flags & MSG_DONTWAIT) != 0);
}

long receive_from(int number, char* buffer, unsigned size, int flags, void* name,
                  unsigned* name_size) {
    socket_end& end = socket_of(number);
    if (!end.input.empty()) {
        const route& sender = end.is_udp() ? end.input.front().sender : end.route;
        store_address(end.family, sender.peer_address, sender.peer_port, name, name_size);
    }
    return or_wait(end, traced(buffer, end.take({buffer, size}, flags)), POLLIN,
                   (flags & MSG_DONTWAIT) != 0);
}

long send_message(int number, const msghdr* message, int flags) {
    if (socket_of(number).family == AF_UNIX && message->msg_controllen != 0)
        refuse("is not simulated with descriptors or credentials", SYS_sendmsg);
    const std::string bytes = gather(message->msg_iov, message->msg_iovlen);
    return send_to(number, bytes.data(), as<unsigned>(bytes.size()), flags,
                   as<const sockaddr*>(message->msg_name), message->msg_namelen);
}

long receive_message(int number, msghdr* message, int flags) {
    socket_of(number);
    std::string buffer = buffer_for(message->msg_iov, message->msg_iovlen);
    const long result = receive_from(number, buffer.data(), as<unsigned>(buffer.size()), flags,
                                     message->msg_name, &message->msg_namelen);
    message->msg_controllen = 0;
    message->msg_flags = 0;
    return scatter(buffer, result, message->msg_iov);
}

/// Only the timeouts, SO_LINGER and SO_REUSEPORT have an effect.
long set_option(int number, int level, int option, const char* value, unsigned size) {
    if (size > 256) return -EINVAL;
    if (level == IPPROTO_IP && option == IP_ADD_MEMBERSHIP)
        report_limit("joins a multicast group, which receives nothing");
    const bool detects_silence = (level == SOL_SOCKET && option == SO_KEEPALIVE) ||
                                 (level == IPPROTO_TCP && option == TCP_USER_TIMEOUT);
    if (detects_silence && size >= sizeof(int) && *as<const int*>(value) != 0)
        report_limit("sets SO_KEEPALIVE or TCP_USER_TIMEOUT, which have no effect");
    socket_of(number).settings[{level, option}] = std::string(value, size);
    return 0;
}

long read_option(int number, int level, int option, char* value, unsigned* size) {
    socket_end& end = socket_of(number);
    std::memset(value, 0, *size);
    if (end.settings.contains({level, option}))
        *size = as<unsigned>(end.settings[{level, option}].copy(value, *size));
    if (level != SOL_SOCKET || *size < sizeof(int)) return 0;
    int& result = *as<int*>(value);
    if (option == SO_ERROR) result = std::exchange(end.error, 0);
    if (option == SO_PEERCRED && *size >= sizeof(ucred)) *as<ucred*>(value) = {0, user_id, user_id};
    if (option == SO_TYPE) result = end.type;
    if (option == SO_DOMAIN) result = end.family;
    if (option == SO_ACCEPTCONN) result = end.stage == phase::listening ? 1 : 0;
    if (option == SO_SNDBUF || option == SO_RCVBUF) result = 1 << 16;
    return 0;
}

}  // namespace

void add_socket_calls() {
    on(SYS_socket, open_socket);
    on(SYS_socketpair, open_pair);
    on(SYS_bind, bind_socket);
    on(SYS_listen, listen_on);
    on(SYS_accept4, accept_connection);
    on(SYS_accept, [](int number, sockaddr* name, unsigned* size) {
        return accept_connection(number, name, size, 0);
    });
    on(SYS_connect, connect_socket);
    on(SYS_shutdown, shut_down);
    on(SYS_sendto, send_to);
    on(SYS_recvfrom, receive_from);
    on(SYS_sendmsg, send_message);
    on(SYS_recvmsg, receive_message);
    on(SYS_setsockopt, set_option);
    on(SYS_getsockopt, read_option);
    on(SYS_getsockname, [](int number, sockaddr* name, unsigned* size) {
        const socket_end& end = socket_of(number);
        return store_address(end.family, end.address, end.route.port, name, size);
    });
    on(SYS_getpeername, [](int number, sockaddr* name, unsigned* size) {
        const socket_end& end = socket_of(number);
        return end.stage == phase::connected ? store_peer(end, name, size) : -ENOTCONN;
    });
}

}  // namespace partita::guest
