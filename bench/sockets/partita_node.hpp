#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <partita/runtime/socket_node.hpp>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "peers/command.hpp"

/// What the programs of Partita in the socket benchmarks have in common: nodes that find each other
/// through the membership of a full mesh, as an application would have them.
namespace partita::bench {

/// With limits that no payload meets; without channels. Contacts are `host:port`.
inline socket_node_options options_for(const command& asked, const std::string& name,
                                       const std::string& listen,
                                       const std::vector<std::string>& contacts) {
    socket_node_options options;
    options.name = name;
    options.listen = listen;
    options.threads = asked.option("--threads", 1);
    options.limits.turn_bytes = asked.option("--turn", options.limits.turn_bytes);
    options.limits.frame_bytes_max = std::size_t{512} << 20;
    options.limits.queue_bytes_max = std::size_t{4} << 30;
    // As in Distributed Erlang: a machine that is busy with others must not cost a connection.
    options.timing.silence_max = std::chrono::seconds(60);
    if (asked.option("--spin", 0) != 0) options.busy_poll = std::chrono::seconds(1);
    if (asked.option("--sleep", 0) != 0) options.busy_poll = duration{0};
    std::vector<peer_spec> known;
    for (const std::string& each : contacts) known.push_back(contact_at(each));
    options.overlay_with = [known](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({.contacts = known}, self, incarnation);
    };
    return options;
}

inline std::unique_ptr<socket_node> opened(const socket_node_options& options,
                                           socket_node::start_function start) {
    auto made = socket_node::open(options, std::move(start));
    if (!made) throw std::runtime_error(made.error());
    return std::move(*made);
}

/// This machine as the (first) server sees it: where the server can dial back.
inline std::string own_address(const command& asked) {
    sockaddr_in server{};
    server.sin_family = AF_INET;
    server.sin_port = htons(asked.port);
    inet_pton(AF_INET, asked.address.c_str(), &server.sin_addr);
    const int probe = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    sockaddr_in own{};
    socklen_t size = sizeof own;
    const bool found = connect(probe, reinterpret_cast<sockaddr*>(&server), sizeof server) == 0 &&
                       getsockname(probe, reinterpret_cast<sockaddr*>(&own), &size) == 0;
    close(probe);
    if (!found) throw std::runtime_error("no way to " + asked.address);
    char text[INET_ADDRSTRLEN] = {};
    inet_ntop(AF_INET, &own.sin_addr, text, sizeof text);
    return text;
}

/// Reports that the server is ready, and waits for the request to stop.
inline void serve_until_stdin_closes() {
    std::puts("ready");
    std::fflush(stdout);
    char ignored[256];
    while (read(STDIN_FILENO, ignored, sizeof ignored) > 0) {
    }
}

}  // namespace partita::bench
