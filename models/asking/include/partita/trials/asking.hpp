#pragma once

#include <string>
#include <string_view>

#include <partita/runtime/client.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/command_wire.hpp>
#include <partita/trials/history.hpp>

/// Sends an application command to a running `partita node`, as `partita ask` does:
///
///     const auto node = partita::client::open({.address = "127.0.0.1:9001"});
///     const auto answer = partita::ask(**node, "write x 1", 5s);
///     if (answer && answer->kind == partita::response_kind::ok) ...
namespace partita {

/// A node's reply to a command.
struct asked_response {
    std::string refused;  ///< if not empty, why the command was not run
    partita::response response;
    bool is_ending = false;  ///< not run: the node is stopping; its successor will accept it
};
PARTITA_MESSAGE(asked_response, refused, response, is_ending)

/// Parses a schedule command without a node: `write x 1`. The error names the expected form.
[[nodiscard]] tl::expected<command, std::string> parse_command(std::string_view line);

/// Returns the response. If none arrives, its kind is `unknown`, because the command may have run.
/// Returns a one-line error if the command was rejected and did not run.
[[nodiscard]] tl::expected<response, std::string> ask(client& node, std::string_view line,
                                                      duration timeout);

}  // namespace partita
