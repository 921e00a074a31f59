#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/un.h>

#include "support.hpp"

// Helpers for sockets. The tests send only to their own sockets, on loopback.
namespace conformance {

struct address {
    sockaddr_storage storage{};
    socklen_t size = sizeof storage;

    sockaddr* data() { return reinterpret_cast<sockaddr*>(&storage); }
    [[nodiscard]] const sockaddr* data() const {
        return reinterpret_cast<const sockaddr*>(&storage);
    }
    [[nodiscard]] int port() const;
    /// The numeric host, or the bytes of the path of a Unix socket.
    [[nodiscard]] std::string host() const;
    [[nodiscard]] std::string text() const;
};
/// IPv4 or IPv6, by the form of the host.
address ip_address(const std::string& host = "127.0.0.1", int port = 0);
address unix_address(const std::string& path);
address local_address(int socket);
address peer_address(int socket);

int bind_to(int socket, const address&);
int connect_to(int socket, const address&);
int tcp_socket(int flags = 0);
int bound_socket(int type, const address& = ip_address());
int listening_socket(const address& = ip_address());
/// A new socket of the same family and type, connected to this one.
int client_of(int socket);

struct socket_ends {
    int one;    ///< the side that connected
    int other;  ///< the side that accepted
};
socket_ends connection_to(int listener);
socket_ends tcp_pair();
socket_ends unix_pair(int type = SOCK_STREAM);
/// Closes a TCP socket with a reset.
void abort_connection(int socket);

long send_to(int socket, const std::string& text, const address&);
/// Returns the name of the error if the call fails.
std::string receive(int socket, std::size_t size_max, int flags);

struct message {
    std::string data;
    int flags = 0;
    address source;
    std::string control;

    /// The data of a control message; empty if there is none.
    [[nodiscard]] std::string control_data(int level, int type) const;
    template <class Value>
    [[nodiscard]] Value control_value(int level, int type) const {
        const std::string bytes = control_data(level, type);
        EQ(bytes.size(), sizeof(Value));
        Value value{};
        std::memcpy(&value, bytes.data(), std::min(bytes.size(), sizeof value));
        return value;
    }
};
struct message_limits {
    std::size_t data = page;
    std::size_t control = page;
    int flags = 0;
};
message receive_message(int socket, const message_limits& = {});

int option(int socket, int level, int name);
int set_option(int socket, int level, int name, int value);
/// Sets SO_RCVTIMEO or SO_SNDTIMEO to a short time.
void set_timeout(int socket, int name);

}  // namespace conformance
