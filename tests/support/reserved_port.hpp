#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <stdexcept>
#include <string>

namespace partita::testing {

/// A port that refuses connections until a node listens on it. While this object exists, the kernel
/// assigns the port to no other socket.
class reserved_port {
   public:
    reserved_port() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        socklen_t size = sizeof address;
        auto* const generic = reinterpret_cast<sockaddr*>(&address);
        const int enabled = 1;
        if (::bind(socket_, generic, size) != 0 || ::getsockname(socket_, generic, &size) != 0 ||
            ::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled) != 0)
            throw std::runtime_error("no free port");
        port_ = ntohs(address.sin_port);
    }
    reserved_port(const reserved_port&) = delete;
    reserved_port& operator=(const reserved_port&) = delete;
    ~reserved_port() { ::close(socket_); }

    [[nodiscard]] std::string address(const std::string& host = "127.0.0.1") const {
        return host + ":" + std::to_string(port_);
    }

   private:
    int socket_;
    int port_ = 0;
};

}  // namespace partita::testing
