#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <partita/workers/cli_names.hpp>

/// Text layout for a terminal of 80 columns.
namespace partita::engine {

/// Appends spaces up to `columns`, at least one.
[[nodiscard]] std::string padded(std::string_view text, std::size_t columns);
[[nodiscard]] std::string with_decimals(double value, int decimals);
/// Breaks long lines at spaces, indents their continuations and appends a newline.
[[nodiscard]] std::string wrapped(std::string_view text, std::size_t indent = 4);
/// Formats a label and wrapped text that starts at column `indent`.
[[nodiscard]] std::string hanging(const std::string& label, const std::string& text,
                                  std::size_t indent);
/// Formats lines of a search summary and labels the first. Skips empty lines.
[[nodiscard]] std::string fields(const std::string& label, const std::vector<std::string>& lines);
/// Puts a message on one line, without a final full stop.
[[nodiscard]] std::string one_line(std::string text);
/// Replaces all characters except ASCII letters, digits and `allowed` with underscores.
[[nodiscard]] std::string as_identifier(std::string text, char allowed = '_');

}  // namespace partita::engine
