#pragma once

#include <string>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/sim/trace.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/violation_kinds.hpp>

/// The history of clients that are programs, which is in the notes of a trace.
namespace partita {

/// A note: one event, in a form that read_history() accepts.
struct history_line {
    std::string line;
};
PARTITA_MESSAGE(history_line, line)

/// A note: the history_checker that judges the lines. Empty unless one alone judges all of them.
struct history_check {
    std::string model;
    std::string consistency;
};
PARTITA_MESSAGE(history_check, model, consistency)

/// A note: the node's lines from this one on, counted from 1, had no effect and are ignored.
struct history_withdrawal {
    std::uint64_t first_line = 0;
};
PARTITA_MESSAGE(history_withdrawal, first_line)

/// Line N of the history is the Nth history_line. An error quotes the line that it concerns.
[[nodiscard]] result<client_history> printed_history(const trace&);
/// The same with application::host_names.
[[nodiscard]] result<client_history> printed_history(const trace&, const name_map& hosts);

/// The same for the lines of some nodes. The others count as empty.
[[nodiscard]] result<client_history> printed_history(const trace&, const name_map& hosts,
                                                     const std::vector<node_id>& clients);
/// The lines of these nodes, or of all if there are none.
[[nodiscard]] std::string printed_history_text(const trace&, const std::vector<node_id>& clients);

/// Sorted by function. Empty if no history was printed, or if it cannot be read.
[[nodiscard]] std::vector<function_outcomes> printed_operations(const trace&);
/// Only those that began at this time or later.
[[nodiscard]] std::vector<function_outcomes> printed_operations_since(const trace&, time_point);
/// Adds the counts to a total. Both are sorted by function.
void add_operations(std::vector<function_outcomes>& total, const std::vector<function_outcomes>&);

}  // namespace partita
