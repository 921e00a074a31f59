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

/// Helpers for the Partita programs of the socket benchmarks. Nodes discover each other through
/// full-mesh membership, as in an application.
namespace partita::bench {

/// Returns options without channels, and with limits that no benchmark payload reaches. Contacts
/// are `host:port`.
inline socket_node_options make_node_options(const command& arguments, const std::string& name,
                                             const std::string& listen,
                                             const std::vector<std::string>& contacts) {
    socket_node_options options;
    options.name = name;
    options.listen = listen;
    options.threads = arguments.option("--threads", 1);
    options.limits.turn_bytes = arguments.option("--turn", options.limits.turn_bytes);
    options.limits.frame_bytes_max = std::size_t{512} << 20;
    options.limits.queue_bytes_max = std::size_t{4} << 30;
    // As in Distributed Erlang, so that other load on the machine does not close a connection.
    options.timing.silence_max = std::chrono::seconds(60);
    if (arguments.option("--spin", 0) != 0) options.busy_poll = std::chrono::seconds(1);
    if (arguments.option("--sleep", 0) != 0) options.busy_poll = duration{0};
    std::vector<peer_spec> contact_specs;
    for (const std::string& contact : contacts) contact_specs.push_back(contact_at(contact));
    options.overlay_with = [contact_specs](const peer_spec& self, std::uint64_t incarnation) {
        return make_overlay({.contacts = contact_specs}, self, incarnation);
    };
    return options;
}

inline std::unique_ptr<socket_node> open_node(const socket_node_options& options,
                                              socket_node::start_function start) {
    auto result = socket_node::open(options, std::move(start));
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

/// Returns the local address at which the first server can connect to this machine.
inline std::string local_address(const command& arguments) {
    sockaddr_in server{};
    server.sin_family = AF_INET;
    server.sin_port = htons(arguments.port);
    inet_pton(AF_INET, arguments.address.c_str(), &server.sin_addr);
    const int probe = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    sockaddr_in local{};
    socklen_t size = sizeof local;
    const bool found = connect(probe, reinterpret_cast<sockaddr*>(&server), sizeof server) == 0 &&
                       getsockname(probe, reinterpret_cast<sockaddr*>(&local), &size) == 0;
    close(probe);
    if (!found) throw std::runtime_error("no route to " + arguments.address);
    char text[INET_ADDRSTRLEN] = {};
    inet_ntop(AF_INET, &local.sin_addr, text, sizeof text);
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
