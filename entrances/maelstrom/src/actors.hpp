#pragma once

#include <array>

#include <partita/applications/maelstrom.hpp>
#include <partita/processes/process_actor.hpp>

#include "protocol.hpp"

namespace partita::maelstrom {

inline constexpr std::array service_nodes{node_id("lin-kv"), node_id("seq-kv"), node_id("lww-kv"),
                                          node_id("lin-tso")};
/// Carries a reply, free of faults, to a client that had sent its request to another node.
inline constexpr node_id client_relay("clients");

/// The body of a request, from a command to the actor of its node, and that of the reply.
struct client_message {
    std::string body;
};
PARTITA_MESSAGE(client_message, body)

/// A note: the program has acknowledged `init` and `topology`.
struct initialised {};
PARTITA_MESSAGE(initialised)

/// A note: a line of standard error.
struct logged {
    std::string line;
};
PARTITA_MESSAGE(logged, line)

/// A note: the program sent a message to n0, which does not exist.
struct addressed_n0 {};
PARTITA_MESSAGE(addressed_n0)

/// A note, made each time that the program has sent `period` more messages.
struct heavy_traffic {
    static constexpr std::uint64_t period = 5'000;
    std::string type;  ///< the most frequent among them
};
PARTITA_MESSAGE(heavy_traffic, type)

/// Client cK sends its requests to node K modulo the number of nodes, counted from 1.
[[nodiscard]] std::optional<node_id> node_of_client(const std::string& client,
                                                    const std::vector<node_id>& nodes);

struct node_setup {
    partita::program program;
    std::vector<node_id> nodes;
    std::size_t index = 0;  ///< of this node
    std::uint64_t incarnation = 1;
    std::size_t first_id = 1;  ///< the number by which programs know n1
    std::string topology;      ///< empty: no `topology` request
    bool logs_stderr = false;
    bool is_loaded = false;  ///< the trial has many more requests than those of a search
};
[[nodiscard]] std::unique_ptr<behaviour> make_node(node_setup);
/// Requires: the first argument is one of service_nodes, or client_relay.
[[nodiscard]] std::unique_ptr<behaviour> make_service(node_id, std::vector<node_id> nodes);

}  // namespace partita::maelstrom

/// Traces show the body as JSON, not as a quoted string.
template <>
inline std::string partita::detail::print_message<partita::maelstrom::client_message>(
    std::span<const std::byte> bytes) {
    maelstrom::client_message content;
    return decode(bytes, content) ? "client " + content.body : undecodable("client", bytes.size());
}
