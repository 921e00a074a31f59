#pragma once

#include <optional>
#include <string>

#include <partita/runtime/context.hpp>
#include <partita/text/json.hpp>

/// Maelstrom's messages on the simulated network.
namespace partita::maelstrom {

/// The name of the one actor of each node and service.
inline constexpr std::string_view actor_name = "program";

/// The error codes that clients and services interpret or return.
enum error_number : std::uint8_t {
    not_supported = 10,
    temporarily_unavailable = 11,
    malformed_request = 12,
    key_does_not_exist = 20,
    precondition_failed = 22,
};

/// A note: the program broke the protocol, or ended.
struct protocol_error {
    std::string kind;
    std::string text;
};
PARTITA_MESSAGE(protocol_error, kind, text)

/// The addresses are those that programs see. A proxy may keep the client as the source.
struct message {
    std::string source;
    std::string destination;
    json_value body;
};

[[nodiscard]] const json_bounds& message_bounds();
/// Requires: `text` is JSON.
[[nodiscard]] json_value json_of(std::string_view text);
enum class key_order : std::uint8_t { original, sorted };
[[nodiscard]] std::string json_text(const json_value&, key_order = key_order::original);
/// The keys of objects stay strings.
[[nodiscard]] std::string edn_text(const json_value&);
[[nodiscard]] json_object body_of_type(std::string_view type);

/// Sends with the `type` of the body as the message type. Throws json_refusal if there is none.
void send_message(context&, node_id target, message);
/// Returns nullopt if a fault has made the payload unreadable.
[[nodiscard]] std::optional<message> message_in(const envelope&);

}  // namespace partita::maelstrom
