#pragma once

#include <cstddef>
#include <string>

#include <engine/wording/json_report.hpp>
#include <partita/sim/trace_table.hpp>

namespace partita::cli {

/// Prints to standard output, which is for results only; see finish_output. Like complain(), it
/// applies legible_lines(), so no caller can pass a program's control sequences to the terminal.
void print(const std::string& text);
/// Like print(), but on a terminal it keeps the colours of a trace table.
void print_with_table(const std::string& text);
/// Flushes standard output. Throws failure on a write error, such as a full disk.
void finish_output();
/// Prints a line to standard error in one write. Thread-safe.
void complain(const std::string& line);
/// The clock of sockets and timers: the same for all processes of a machine.
[[nodiscard]] time_point steady_now();

/// Uses the terminal's width or, without one, enough for five nodes.
[[nodiscard]] table_options table_for_output(bool no_colour);
[[nodiscard]] bool output_on_terminal();
[[nodiscard]] bool errors_on_terminal();
/// Returns the width of the descriptor's terminal, or `usual`.
[[nodiscard]] std::size_t columns_of(int descriptor, std::size_t usual);

void print_json(const auto& report) { print(as_json(report) + "\n"); }

}  // namespace partita::cli
