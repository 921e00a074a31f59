#include "sockets.hpp"

namespace partita::guest {
namespace {

constexpr std::size_t packet_bytes_max = 65'507;

socket_end* find_socket(auto matches) {
    const auto it = std::ranges::find_if(state().sockets, [&](auto* end) { return matches(*end); });
    return it == state().sockets.end() ? nullptr : *it;
}

void deliver_datagram(std::uint32_t address, const route& path, std::string_view data) {
    socket_end* const end = find_receiver(SOCK_DGRAM, address, path.port);
    if (end != nullptr && (end->stage != phase::connected || end->route == path))
        end->accept_packet({.kind = record_kind::data, .route = path}, data);
}

}  // namespace

socket_end* find_receiver(int type, std::uint32_t address, std::uint32_t port) {
    return find_socket([&](const socket_end& end) {
        return end.type == type && (end.is_udp() || end.stage == phase::listening) &&
               end.route.port == port &&
               (end.address == INADDR_ANY || address == INADDR_ANY || end.address == address);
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

socket_end::~socket_end() {
    std::erase(state().sockets, this);
    const auto lingering = setting<linger>(SO_LINGER);
    const bool resets = (lingering.l_onoff != 0 && lingering.l_linger == 0) || input_bytes != 0 ||
                        stage == phase::connecting;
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

long deadline_of(const description& source, int event) {
    if (source.kind != socket_end::own_kind) return never;
    const auto time = static_cast<const socket_end&>(source).setting<timeval>(
        event == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO);
    const long timeout = nanoseconds({time.tv_sec, time.tv_usec * 1000});
    return timeout == 0 ? never : state().now + timeout;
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

}  // namespace partita::guest
