// Sockets and pipes. Two ends on one node are joined directly. Other traffic goes to the simulator
// as packets, which it delivers reliably and in order for each connection.

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <deque>
#include <utility>

#include <partita/text/hash.hpp>

#include "kernel.hpp"

namespace partita::guest {

struct socket_end final : description {
    static constexpr category own_kind = category::socket;
    enum class phase { unconnected, listening, connecting, connected, closed };
    struct chunk {
        std::string bytes;
        guest::route sender;
    };

    socket_end(int socket_family, int socket_type) : family(socket_family), type(socket_type) {
        kind = own_kind;
        mode |= S_IFSOCK;
        state().sockets.push_back(this);
    }
    ~socket_end() override;
    long read(std::span<char> buffer) override { return take(buffer, 0); }
    long write(std::string_view) override;
    unsigned events() override;

    long take(std::span<char>, int options);
    void transmit(record_kind, std::string_view data = {});
    void accept_packet(const record&, std::string_view data);
    [[nodiscard]] bool is_udp() const { return family == AF_INET && type == SOCK_DGRAM; }
    [[nodiscard]] bool is_pipe() const { return S_ISFIFO(mode); }
    /// Only the buffers between local ends are limited.
    [[nodiscard]] bool is_full() const {
        return peer != nullptr && peer->input_bytes >= peer->capacity &&
               this != state().input.get();
    }

    int family;
    int type;
    phase stage = phase::unconnected;
    std::uint32_t address = INADDR_ANY;
    guest::route route;  ///< for a Unix socket, a port is the hash of a path
    bool is_remote = false;
    socket_end* peer = nullptr;
    std::deque<chunk> input;
    std::size_t input_offset = 0;  ///< in the first chunk
    std::size_t input_bytes = 0;
    std::size_t capacity = 1 << 16;
    std::vector<std::shared_ptr<socket_end>> backlog;
    bool input_ended = false;
    bool output_ended = false;
    bool resets_on_close = false;
    int error = 0;
    long timeout = 0;
};

namespace {

using phase = socket_end::phase;
constexpr std::size_t packet_bytes_max = 65'507;

socket_end& socket_of(int number) {
    auto& end = description_of<socket_end>(number, ENOTSOCK);
    if (end.is_pipe()) fail_call(ENOTSOCK);
    return end;
}

socket_end* find_socket(auto matches) {
    const auto it = std::ranges::find_if(state().sockets, [&](auto* end) { return matches(*end); });
    return it == state().sockets.end() ? nullptr : *it;
}

socket_end* find_receiver(int type, std::uint32_t address, std::uint32_t port) {
    return find_socket([&](const socket_end& end) {
        return end.type == type && (end.is_udp() || end.stage == phase::listening) &&
               end.route.port == port && (end.address == INADDR_ANY || end.address == address);
    });
}

bool is_local(std::uint32_t address) {
    return address >> 24 == IN_LOOPBACKNET || address == INADDR_ANY || address == state().address;
}
bool is_reachable(std::uint32_t address) {
    return is_local(address) || address - first_address < state().hosts.size();
}

/// Ports ascend from a random start, so that neither this nor the next incarnation reuses one soon.
void choose_port(socket_end& end) {
    if (state().last_port == 0) state().last_port = as<std::uint32_t>(next_random());
    while (end.route.port == 0) {
        const std::uint32_t port = 32768 + ++state().last_port % 28'000;
        if (!find_socket([&](const socket_end& it) { return it.route.port == port; }))
            end.route.port = port;
    }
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
    if (size <= sizeof name->sa_family || size > sizeof(sockaddr_un)) fail_call(EINVAL);
    const std::string_view path(as<const sockaddr_un*>(name)->sun_path,
                                size - sizeof name->sa_family);
    return {0, as<std::uint32_t>(name_hash(path.substr(0, path.find('\0', 1)))) | 1U << 31};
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

void join(socket_end& one, socket_end& other) {
    one.peer = &other;
    other.peer = &one;
    one.stage = other.stage = phase::connected;
}

socket_end& add_connection(socket_end& listener, std::uint32_t address, const route& path) {
    auto& end = *listener.backlog.emplace_back(
        std::make_shared<socket_end>(listener.family, listener.type));
    end.address = address;
    end.route = path;
    end.stage = phase::connected;
    listener.notify();
    return end;
}

void deliver_datagram(std::uint32_t address, const route& path, std::string_view data) {
    socket_end* const end = find_receiver(SOCK_DGRAM, address, path.port);
    if (end != nullptr && (end->stage != phase::connected || end->route == path))
        end->accept_packet({.kind = record_kind::data, .route = path}, data);
}

long send_datagram(socket_end& end, std::uint32_t address, std::uint32_t port,
                   std::string_view bytes) {
    if (bytes.size() > packet_bytes_max) return -EMSGSIZE;
    if (!is_reachable(address)) return -ENETUNREACH;
    choose_port(end);
    const std::string copy(bytes);
    if (is_local(address)) {
        deliver_datagram(address, {address, end.route.port, port}, copy);
    } else {
        send({.kind = record_kind::datagram, .route = {address, port, end.route.port}}, copy);
    }
    return std::ssize(bytes);
}

long open_socket(int family, int type) {
    const int kind = type & ~(SOCK_CLOEXEC | SOCK_NONBLOCK);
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
    if (port != 0 && find_receiver(end.type, address, port) != nullptr) return -EADDRINUSE;
    end.address = address;
    end.route.port = port;
    choose_port(end);
    return 0;
}

long listen_on(int number) {
    socket_end& end = socket_of(number);
    if (end.type == SOCK_DGRAM || end.stage > phase::listening) return -EINVAL;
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
    socket_end* const listener = find_receiver(end.type, address, port);
    if (is_local(address) && !end.is_udp() && listener == nullptr) return -ECONNREFUSED;
    choose_port(end);
    end.route = {address, port, end.route.port};
    end.address = is_local(address) ? address : state().address;
    end.input_ended = end.output_ended = false;
    if (end.is_udp()) {
        end.stage = phase::connected;
    } else if (is_local(address)) {
        join(end, add_connection(*listener, address, {address, end.route.port, port}));
    } else {
        end.is_remote = true;
        end.stage = phase::connecting;
        end.transmit(record_kind::connect);
        return (end.flags & O_NONBLOCK) != 0 ? -EINPROGRESS : watch_until(never, 0);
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
    if (end.stage != phase::connecting) return this_thread().is_retry ? 0 : -EISCONN;
    return (end.flags & O_NONBLOCK) != 0 ? wait_until(0, -EALREADY) : watch_until(never, 0);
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
    return or_wait(end, result, (flags & MSG_DONTWAIT) != 0);
}

long receive_from(int number, char* buffer, unsigned size, int flags, void* name,
                  unsigned* name_size) {
    socket_end& end = socket_of(number);
    if (!end.input.empty()) {
        const route& sender = end.is_udp() ? end.input.front().sender : end.route;
        store_address(end.family, sender.peer_address, sender.peer_port, name, name_size);
    }
    return or_wait(end, traced(buffer, end.take({buffer, size}, flags)),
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

/// Other options tune performance, or keepalive, which is not simulated.
long set_option(int number, int level, int option, const void* value) {
    socket_end& end = socket_of(number);
    if (level == SOL_SOCKET && option == SO_RCVTIMEO) {
        const auto& time = *as<const timeval*>(value);
        end.timeout = nanoseconds({time.tv_sec, time.tv_usec * 1000});
    } else if (level == SOL_SOCKET && option == SO_LINGER) {
        const auto& setting = *as<const linger*>(value);
        end.resets_on_close = setting.l_onoff != 0 && setting.l_linger == 0;
    }
    return 0;
}

long read_option(int number, int level, int option, char* value, unsigned* size) {
    socket_end& end = socket_of(number);
    std::memset(value, 0, *size);
    if (level != SOL_SOCKET || *size < sizeof(int)) return 0;
    int& result = *as<int*>(value);
    if (option == SO_ERROR) result = std::exchange(end.error, 0);
    if (option == SO_TYPE) result = end.type;
    if (option == SO_DOMAIN) result = end.family;
    if (option == SO_ACCEPTCONN) result = end.stage == phase::listening ? 1 : 0;
    if (option == SO_SNDBUF || option == SO_RCVBUF) result = 1 << 16;
    return 0;
}

}  // namespace

socket_end::~socket_end() {
    std::erase(state().sockets, this);
    const bool resets = resets_on_close || input_bytes != 0 || stage == phase::connecting;
    if (stage == phase::connected || stage == phase::connecting) {
        if (resets && family == AF_INET) {
            transmit(record_kind::reset);
        } else if (!output_ended) {
            transmit(record_kind::finish);
        }
    }
    if (peer == nullptr) return;
    peer->peer = nullptr;
    peer->output_ended = true;
    peer->notify();
}

void socket_end::transmit(record_kind packet, std::string_view data) {
    const record header{.kind = packet, .number = ECONNRESET, .route = route};
    if (peer != nullptr) peer->accept_packet(header, data);
    if (is_remote) send(header, data);
}

void socket_end::accept_packet(const record& header, std::string_view data) {
    if (header.kind == record_kind::accept) stage = phase::connected;
    if (header.kind == record_kind::finish) input_ended = true;
    if (header.kind == record_kind::data) {
        input.push_back({std::string(data), header.route});
        input_bytes += data.size();
    }
    if (header.kind == record_kind::reset) {
        error = as<int>(header.number);
        if (error == ECONNRESET && stage == phase::connecting) error = ECONNREFUSED;
        if (error == ECONNRESET && input_ended) error = 0;
        stage = phase::closed;
        is_remote = false;
        input_ended = output_ended = true;
    }
    notify();
}

long socket_end::take(std::span<char> buffer, int options) {
    if ((flags & O_ACCMODE) == O_WRONLY) return -EBADF;
    if (input.empty()) {
        if (error != 0) return -std::exchange(error, 0);
        if (input_ended || buffer.empty()) return 0;
        return stage < phase::connecting && !is_udp() ? -ENOTCONN : -EAGAIN;
    }
    const bool is_stream = type == SOCK_STREAM;
    const bool was_full = peer != nullptr && peer->is_full();
    if ((options & MSG_WAITALL) != 0 && is_stream && input_bytes < buffer.size() && !input_ended &&
        (flags & O_NONBLOCK) == 0) {
        capacity = std::max(capacity, buffer.size());
        if (was_full) peer->notify();
        return -EAGAIN;
    }
    std::size_t count = 0;
    std::size_t offset = input_offset;
    for (const chunk& each : input) {
        count +=
            each.bytes.copy(buffer.data() + count, buffer.size() - count, std::exchange(offset, 0));
        if (count == buffer.size() || !is_stream) break;
    }
    if ((options & MSG_PEEK) != 0) return as<long>(count);
    if (is_stream) {
        input_bytes -= count;
        input_offset += count;
        for (; !input.empty() && input_offset >= input.front().bytes.size(); input.pop_front())
            input_offset -= input.front().bytes.size();
    } else {
        input_bytes -= input.front().bytes.size();
        input.pop_front();
    }
    if (was_full) peer->notify();
    return as<long>(count);
}

long socket_end::write(std::string_view bytes) {
    if ((flags & O_ACCMODE) == O_RDONLY) return -EBADF;
    if (error != 0) return -std::exchange(error, 0);
    if (output_ended) return -EPIPE;
    if (stage == phase::connecting || is_full()) return -EAGAIN;
    if (stage != phase::connected) return -ENOTCONN;
    if (is_udp()) return send_datagram(*this, route.peer_address, route.peer_port, bytes);
    if (type != SOCK_STREAM && bytes.size() > packet_bytes_max) return -EMSGSIZE;
    for (std::size_t done = 0; done < bytes.size(); done += packet_bytes_max)
        transmit(record_kind::data, std::string(bytes.substr(done, packet_bytes_max)));
    return std::ssize(bytes);
}

unsigned socket_end::events() {
    unsigned bits = error != 0 ? POLLERR : 0;
    if (!input.empty() || !backlog.empty()) bits |= POLLIN;
    if (input_ended && !is_pipe()) bits |= POLLIN | POLLRDHUP;
    if (input_ended && output_ended) bits |= POLLHUP;
    if ((stage >= phase::connected || is_udp()) && !is_full() && (flags & O_ACCMODE) != O_RDONLY)
        bits |= POLLOUT;
    return bits;
}

std::array<std::shared_ptr<description>, 2> make_pipe() {
    const auto reader = std::make_shared<socket_end>(AF_UNIX, SOCK_STREAM);
    const auto writer = std::make_shared<socket_end>(AF_UNIX, SOCK_STREAM);
    join(*reader, *writer);
    reader->mode = writer->mode = S_IFIFO | 0600;
    reader->flags = O_RDONLY;
    writer->flags = O_WRONLY;
    return {reader, writer};
}

long readable_bytes(description& source) {
    return as<long>(static_cast<socket_end&>(source).input_bytes);
}

long receive_timeout(const description& source) {
    return source.kind == socket_end::own_kind ? static_cast<const socket_end&>(source).timeout : 0;
}

void receive_packet(const record& header, std::string_view data) {
    if (header.kind == record_kind::datagram)
        return deliver_datagram(state().address, header.route, data);
    if (socket_end* const end = find_socket(
            [&](const socket_end& it) { return it.is_remote && it.route == header.route; }))
        return end->accept_packet(header, data);
    socket_end* const listener = find_receiver(SOCK_STREAM, state().address, header.route.port);
    if (header.kind == record_kind::connect && listener != nullptr) {
        socket_end& end = add_connection(*listener, state().address, header.route);
        end.is_remote = true;
        end.transmit(record_kind::accept);
    } else if (header.kind != record_kind::reset && header.kind != record_kind::finish) {
        send({.kind = record_kind::reset, .route = header.route});
    }
}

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
