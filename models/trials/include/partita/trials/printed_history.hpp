#pragma once

#include <string>

#include <partita/checkers/client_history.hpp>
#include <partita/runtime/describe.hpp>
#include <partita/sim/trace.hpp>
#include <partita/text/result.hpp>

/// The history of clients that are programs, which is in the notes of a trace.
namespace partita {

/// A note: one event, in a form that read_history() accepts.
struct history_line {
    std::string line;
};
PARTITA_MESSAGE(history_line, line)

/// A note: the history_checker that judges the lines.
struct history_check {
    std::string model;
    std::string consistency;
};
PARTITA_MESSAGE(history_check, model, consistency)

/// Line N of the history is the Nth history_line. An error quotes the line that it concerns.
[[nodiscard]] result<client_history> printed_history(const trace&);

}  // namespace partita
