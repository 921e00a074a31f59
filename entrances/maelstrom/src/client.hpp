#pragma once

#include <partita/trials/clients.hpp>

#include "protocol.hpp"

namespace partita::maelstrom {

/// Ends a command whose request got an error or no reply.
struct request_error {
    response outcome;
    std::int64_t code = 0;
};

/// Sends the requests of one command to the program of its node.
class client {
   public:
    client(fiber_context& self, duration pace) : self_(self), pace_(pace) {}

    /// Returns the body of the `TYPE_ok` reply, valid until the next call. Repeats a request for
    /// five seconds while the node is temporarily unavailable. Throws request_error.
    json_reader call(const std::string& type, json_object members = {});

   private:
    fiber_context& self_;
    duration pace_;
    json_value reply_;
};

/// `body` returns the result as JSON, or an empty string. A json_refusal is a protocol_error.
[[nodiscard]] command_function with_client(
    std::function<std::string(client&, const command&)> body);

/// Throws json_refusal for other values.
[[nodiscard]] std::int64_t integer_in(const json_reader&);
[[nodiscard]] history_value history_value_of(const json_value&);
/// Like clients_of(), for results in JSON.
[[nodiscard]] client_history operations_of(const history&);

}  // namespace partita::maelstrom
