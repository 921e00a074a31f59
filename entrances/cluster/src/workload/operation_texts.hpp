#pragma once

#include <string>
#include <string_view>

#include <partita/text/result.hpp>
#include <partita/workloads/call.hpp>

#include "cluster_layout.hpp"

/// What commands and adapters receive for a call, and what their output means.
namespace partita::detail {

/// The placeholders that every `op` line may use in addition to the arguments of its function.
inline constexpr const char* server_placeholder = "server";
inline constexpr const char* client_placeholder = "client";
inline constexpr const char* size_placeholder = "size";
inline constexpr const char* padding_placeholder = "padding";

[[nodiscard]] word_list placeholders_of(const workloads::operation&);

// These two require that call::server is not empty.

/// The command of an `op` line with its placeholders replaced.
[[nodiscard]] word_list command_for(const workloads::call&, word_list command);
/// `{"f":"add","value":7,"client":1,"server":"db","size":0}`
[[nodiscard]] std::string request_for(const workloads::call&);

/// `add 7`
[[nodiscard]] std::string call_text(const workloads::call&);
/// The start of a program's output, in quotes.
[[nodiscard]] std::string quoted_output(std::string_view);

/// Describes an adapter_mistake.
[[nodiscard]] std::string unrequested_line(const std::string& host, std::string_view line);

/// How a command or an adapter has ended an operation.
struct operation_answer {
    /// `unknown` is any error; the caller knows whether the operation can have had an effect.
    response_kind outcome = response_kind::ok;
    json_value value{};
    std::string reason{};  ///< unless it is ok
};

/// One JSON value, or else the list of the lines that are not blank, each of which is JSON or text.
/// Null if there is no such line.
[[nodiscard]] json_value value_of_output(std::string_view output);
/// The error says what was expected.
[[nodiscard]] result<operation_answer> parse_answer(const workloads::call&, std::string_view line);

/// The error says what was expected. A checker would report such a result as a value that no client
/// wrote, or not notice what it lacks.
[[nodiscard]] result<void> check_result(const workloads::workload&, const workloads::call&,
                                        const history_value& value);

}  // namespace partita::detail
