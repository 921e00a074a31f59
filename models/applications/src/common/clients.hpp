#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/fiber_context.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/application.hpp>

/// Client helpers shared by several applications.
namespace partita::common {

/// The result of reading a key that was never written or was deleted.
inline constexpr std::string_view not_found = "NOT FOUND";

/// The timeout for calls to an actor on the client's node, which may be paused or down.
inline constexpr duration local_timeout = std::chrono::seconds(20);

// Replies of an actor to a client on its node, and the responses that they result in.
struct client_done {};
PARTITA_MESSAGE(client_done)
struct client_value {
    std::string value;
};
PARTITA_MESSAGE(client_value, value)
struct client_values {
    std::vector<std::string> values;
};
PARTITA_MESSAGE(client_values, values)

inline response response_of(const client_done&) { return response::ok(); }
inline response response_of(const client_value& reply) { return response::ok(reply.value); }
inline response response_of(const client_values& reply) {
    return response::ok("{" + joined(reply.values, " ") + "}");
}

/// Calls the named actor on the client's node. Returns unknown ("timeout") if it does not reply.
template <described Reply = client_done, described Request>
[[nodiscard]] response call_local(fiber_context& self, std::string_view actor,
                                  const Request& request, duration timeout = local_timeout) {
    const auto reply = self.call<Reply>(self.local(actor), request, timeout);
    return reply ? response_of(*reply) : response::unknown("timeout");
}

/// Returns ok if there is a reply, otherwise unknown ("timeout").
template <typename Reply>
[[nodiscard]] response ok_or_timeout(const Reply& reply) {
    return reply ? response::ok() : response::unknown("timeout");
}

/// Keys for random workloads. Mostly `x`, so that operations conflict.
[[nodiscard]] inline argument_generator few_keys() { return one_of({"x", "x", "x", "x", "y"}); }

/// Model state for applications that need unique values: the values written so far.
using used_values = std::set<std::string>;
/// Adds the precondition that the argument at index `argument` was not used before.
[[nodiscard]] inline command_definition with_new_value(std::size_t argument,
                                                       command_definition definition) {
    definition.precondition =
        when<used_values>([argument](const used_values& values, const command& request) {
            return !values.contains(request.arguments[argument]);
        });
    definition.next_state =
        then<used_values>([argument](used_values& values, const command& request, const response&) {
            values.insert(request.arguments[argument]);
        });
    return definition;
}

/// `NODE idle DURATION`: the client waits, so that updates can spread.
[[nodiscard]] command_definition idle_command(std::vector<std::string> durations);

/// Replaces a number by its decimal text. Leaves other values unchanged.
inline void number_to_text(history_value& value) {
    if (const auto* number = value.number()) value = {std::to_string(*number)};
}

/// Extracts `write`, `append` and `read` operations by key for the register checkers. A delete
/// writes the empty value, and NOT FOUND reads it. Unanswered reads are omitted.
[[nodiscard]] client_history register_history(const history&);

}  // namespace partita::common
