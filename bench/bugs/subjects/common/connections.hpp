#pragma once

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <optional>
#include <string>

/// The connections of an adapter: one to each server, which stays open until an error.
class connections {
   public:
    explicit connections(const char* port) : port_(port) {}

    /// Returns false if the server has certainly not received all of the text.
    [[nodiscard]] bool send(const std::string& server, const std::string& text) {
        peer& other = peers_[server];
        char byte = 0;
        // An idle connection is readable only if the server has closed it.
        if (other.socket >= 0 &&
            (recv(other.socket, &byte, 1, MSG_DONTWAIT) >= 0 || errno != EAGAIN))
            drop(other);
        if (other.socket < 0) connect_to(server, other);
        const ssize_t size = ::send(other.socket, text.data(), text.size(), MSG_NOSIGNAL);
        if (size != static_cast<ssize_t>(text.size())) drop(other);
        return other.socket >= 0;
    }

    /// Returns the next line without its line feed, or nothing after an error or the timeout.
    [[nodiscard]] std::optional<std::string> read_line(const std::string& server) {
        peer& other = peers_[server];
        while (other.input.find('\n') == std::string::npos) {
            std::array<char, 16384> bytes{};
            const ssize_t size = read(other.socket, bytes.data(), bytes.size());
            if (size <= 0) {
                drop(other);
                return std::nullopt;
            }
            other.input.append(bytes.data(), static_cast<std::size_t>(size));
        }
        std::string line = other.input.substr(0, other.input.find('\n'));
        other.input.erase(0, line.size() + 1);
        return line;
    }

   private:
    struct peer {
        int socket = -1;
        std::string input;
    };

    static void drop(peer& other) {
        close(other.socket);
        other = {};
    }

    void connect_to(const std::string& server, peer& other) const {
        constexpr timeval timeout{2, 0};
        addrinfo hints{};
        hints.ai_family = AF_INET;
        hints.ai_socktype = SOCK_STREAM;
        addrinfo* address = nullptr;
        if (getaddrinfo(server.c_str(), port_, &hints, &address) != 0) return;
        other.socket = socket(AF_INET, SOCK_STREAM, 0);
        for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
            setsockopt(other.socket, SOL_SOCKET, option, &timeout, sizeof timeout);
        if (connect(other.socket, address->ai_addr, address->ai_addrlen) != 0) drop(other);
        freeaddrinfo(address);
    }

    const char* port_;
    std::map<std::string, peer> peers_;
};
