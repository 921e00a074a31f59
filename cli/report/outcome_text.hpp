#pragma once

#include <string>
#include <string_view>

#include <partita/sim/trace_table.hpp>
#include <partita/trials/run.hpp>

namespace partita::cli {

/// Formats a trial: verdict, violation, history and unmet deviations.
[[nodiscard]] std::string in_words(const application&, const outcome&, const schedule&);
/// Formats commands and responses. Interleaves faults and notes if the application uses
/// application_builder::tells().
[[nodiscard]] std::string account_of(const application&, const outcome&);
/// Formats the verdict and violation, one field per line.
[[nodiscard]] std::string in_words(verdict, const std::optional<violation>&);
/// Whether a drop with this `reason` means that no actor accepts the message, which is reported. A
/// message to the address of a stopped actor is normal: a late reply.
[[nodiscard]] bool is_refusal(const message_type&, const actor_id& destination,
                              std::string_view reason);
/// The schedule in its text form, indented.
[[nodiscard]] std::string indented(const schedule&);

/// `null`, or the violation as an object.
[[nodiscard]] std::string json_of(const std::optional<violation>&);
[[nodiscard]] std::string json_of(const history&);
/// The events of a trace as an array.
[[nodiscard]] std::string json_of(const trace&);

/// Formats the trace as a table and marks the events that explain the verdict. Unless `all` is set,
/// the table ends where the verdict became certain.
[[nodiscard]] std::string table_of(const application&, const schedule&, const outcome&,
                                   table_options);

/// The exit code that a verdict gives.
[[nodiscard]] int exit_code_of(verdict);

}  // namespace partita::cli
