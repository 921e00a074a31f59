#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <deque>
#include <utility>

#include "kernel.hpp"

// Sockets and pipes. Two ends on one node are joined directly. Other traffic goes to the simulator
// as packets, which it delivers reliably and in order for each connection.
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
    template <typename Value>
    [[nodiscard]] Value setting(int option) const {
        Value value{};
        const auto it = settings.find({SOL_SOCKET, option});
        if (it != settings.end()) it->second.copy(as<char*>(&value), sizeof value);
        return value;
    }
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
    bool is_confirmed = false;  ///< connect() has returned 0
    int error = 0;
    std::map<std::pair<int, int>, std::string> settings;  ///< by level and option
};

using phase = socket_end::phase;

/// Returns the listening or UDP socket of an address, or null.
socket_end* find_receiver(int type, std::uint32_t address, std::uint32_t port);
bool is_local(std::uint32_t address);
bool is_reachable(std::uint32_t address);
/// Assigns a free port unless the socket has one.
void choose_port(socket_end&);
void join(socket_end&, socket_end&);
/// Adds an established connection to the listener's backlog.
socket_end& add_connection(socket_end& listener, std::uint32_t address, const route&);
long send_datagram(socket_end&, std::uint32_t address, std::uint32_t port, std::string_view);

}  // namespace partita::guest
