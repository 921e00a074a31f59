#include "socket_support.hpp"

namespace conformance {

int address::port() const { return ntohs(reinterpret_cast<const sockaddr_in&>(storage).sin_port); }

std::string address::host() const {
    if (storage.ss_family == AF_UNIX)
        return {reinterpret_cast<const sockaddr_un&>(storage).sun_path, size - sizeof(sa_family_t)};
    const void* bytes = &reinterpret_cast<const sockaddr_in&>(storage).sin_addr;
    if (storage.ss_family == AF_INET6)
        bytes = &reinterpret_cast<const sockaddr_in6&>(storage).sin6_addr;
    char name[INET6_ADDRSTRLEN] = "none";
    inet_ntop(storage.ss_family, bytes, name, sizeof name);
    return name;
}

std::string address::text() const { return host() + " " + std::to_string(port()); }

address ip_address(const std::string& host, int port) {
    address result;
    auto& four = reinterpret_cast<sockaddr_in&>(result.storage);
    auto& six = reinterpret_cast<sockaddr_in6&>(result.storage);
    const bool is_six = contains(host, ":");
    four.sin_family = is_six ? AF_INET6 : AF_INET;
    four.sin_port = htons(static_cast<std::uint16_t>(port));
    EQ(inet_pton(four.sin_family, host.c_str(),
                 is_six ? static_cast<void*>(&six.sin6_addr) : &four.sin_addr),
       1);
    result.size = is_six ? sizeof six : sizeof four;
    return result;
}

address unix_address(const std::string& path) {
    address result;
    result.storage.ss_family = AF_UNIX;
    path.copy(reinterpret_cast<sockaddr_un&>(result.storage).sun_path, path.size());
    result.size = static_cast<socklen_t>(sizeof(sa_family_t) + path.size());
    return result;
}

address local_address(int socket) {
    address result;
    OK(getsockname(socket, result.data(), &result.size));
    return result;
}

address peer_address(int socket) {
    address result;
    OK(getpeername(socket, result.data(), &result.size));
    return result;
}

int bind_to(int socket, const address& name) { return bind(socket, name.data(), name.size); }

int connect_to(int socket, const address& name) { return connect(socket, name.data(), name.size); }

int tcp_socket(int flags) { return OK(socket(AF_INET, SOCK_STREAM | flags, 0)); }

int bound_socket(int type, const address& name) {
    const int end = OK(socket(name.storage.ss_family, type, 0));
    OK(bind_to(end, name));
    return end;
}

int listening_socket(const address& name) {
    const int listener = bound_socket(SOCK_STREAM, name);
    OK(listen(listener, SOMAXCONN));
    return listener;
}

int client_of(int server) {
    const address name = local_address(server);
    const int client = OK(socket(name.storage.ss_family, option(server, SOL_SOCKET, SO_TYPE), 0));
    OK(connect_to(client, name));
    return client;
}

socket_ends connection_to(int listener) {
    const int client = client_of(listener);
    await(listener);
    return {client, OK(SYS(accept, listener, nullptr, nullptr))};
}

socket_ends tcp_pair() {
    const int listener = listening_socket();
    const socket_ends ends = connection_to(listener);
    close(listener);
    return ends;
}

socket_ends unix_pair(int type) {
    int ends[2];
    OK(socketpair(AF_UNIX, type, 0, ends));
    return {ends[0], ends[1]};
}

void abort_connection(int socket) {
    const linger immediately{1, 0};
    OK(setsockopt(socket, SOL_SOCKET, SO_LINGER, &immediately, sizeof immediately));
    OK(close(socket));
}

long send_to(int socket, const std::string& text, const address& name) {
    return sendto(socket, text.data(), text.size(), 0, name.data(), name.size);
}

std::string receive(int socket, std::size_t size_max, int flags) {
    std::string text(size_max, '\0');
    const long size = recv(socket, text.data(), size_max, flags);
    return size < 0 ? strerrorname_np(errno) : text.substr(0, static_cast<std::size_t>(size));
}

std::string message::control_data(int level, int type) const {
    msghdr header{};
    header.msg_control = buffer_of(control).iov_base;
    header.msg_controllen = control.size();
    for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr;
         part = CMSG_NXTHDR(&header, part)) {
        if (part->cmsg_level != level || part->cmsg_type != type) continue;
        return {reinterpret_cast<const char*>(CMSG_DATA(part)), part->cmsg_len - CMSG_LEN(0)};
    }
    return "";
}

message receive_message(int socket, const message_limits& limits) {
    message result;
    result.data.resize(limits.data);
    result.control.resize(limits.control);
    iovec part = buffer_of(result.data);
    msghdr header{.msg_name = result.source.data(),
                  .msg_namelen = result.source.size,
                  .msg_iov = &part,
                  .msg_iovlen = 1,
                  .msg_control = result.control.data(),
                  .msg_controllen = limits.control,
                  .msg_flags = 0};
    result.data.resize(static_cast<std::size_t>(OK(recvmsg(socket, &header, limits.flags))));
    result.control.resize(header.msg_controllen);
    result.source.size = header.msg_namelen;
    result.flags = header.msg_flags;
    return result;
}

int option(int socket, int level, int name) {
    int value = -1;
    socklen_t size = sizeof value;
    EQ(getsockopt(socket, level, name, &value, &size), 0);
    return value;
}

int set_option(int socket, int level, int name, int value) {
    return setsockopt(socket, level, name, &value, sizeof value);
}

void set_timeout(int socket, int name) {
    const timeval time{0, 20'000};
    OK(setsockopt(socket, SOL_SOCKET, name, &time, sizeof time));
}

}  // namespace conformance
