#pragma once

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "error_formats.hpp"

/// What the rows of the table of formats share. All of it accepts any text.
namespace partita::detail::report_text {

using marks = std::initializer_list<std::string_view>;

[[nodiscard]] inline bool contains(std::string_view text, std::string_view mark) {
    return text.find(mark) != text.npos;
}
[[nodiscard]] inline bool contains_any(std::string_view text, marks all) {
    return std::ranges::any_of(all, [&](std::string_view it) { return contains(text, it); });
}
[[nodiscard]] inline bool starts_with_any(std::string_view text, marks all) {
    return std::ranges::any_of(all, [&](std::string_view it) { return text.starts_with(it); });
}

/// The text before the first mark, or all of it.
[[nodiscard]] inline std::string_view before(std::string_view text, std::string_view mark) {
    return text.substr(0, text.find(mark));
}
/// The text before the last mark, or all of it.
[[nodiscard]] inline std::string_view before_last(std::string_view text, std::string_view mark) {
    return text.substr(0, text.rfind(mark));
}
/// The text after the first mark; empty without one.
[[nodiscard]] inline std::string_view after(std::string_view text, std::string_view mark) {
    const std::size_t start = text.find(mark);
    return start == text.npos ? std::string_view{} : text.substr(start + mark.size());
}

/// The number of leading blanks.
[[nodiscard]] inline std::size_t indent_of(std::string_view line) {
    return std::min(line.find_first_not_of(" \t"), line.size());
}
[[nodiscard]] inline std::string_view stripped(std::string_view text) {
    text.remove_prefix(indent_of(text));
    return text.substr(0, text.find_last_not_of(" \t") + 1);
}
[[nodiscard]] inline bool is_empty_line(std::string_view line) { return stripped(line).empty(); }

/// For error_format::begins, if no earlier line belongs to the report.
[[nodiscard]] inline std::optional<std::size_t> here_if(bool condition) {
    return condition ? std::optional<std::size_t>(0) : std::nullopt;
}
/// How many lines there are from the last one that matches to the end.
[[nodiscard]] std::optional<std::size_t> count_from_last(report_lines lines, const auto& matches) {
    const auto match = std::find_if(lines.rbegin(), lines.rend(), matches);
    if (match == lines.rend()) return std::nullopt;
    return static_cast<std::size_t>(match - lines.rbegin()) + 1;
}
[[nodiscard]] inline line_role inside_if(bool condition) {
    return condition ? line_role::inside : line_role::outside;
}
/// For error_format::continues: empty lines, and those indented further than the first.
[[nodiscard]] line_role while_indented(std::string_view line, report_lines report);

/// Reads `FILE:LINE`, and ignores what follows. The line is 0 if the text has no such form.
[[nodiscard]] source_place place_in(std::string_view text);
/// Whether the text begins with `FILE:LINE`, and the file's name has no blank.
[[nodiscard]] bool begins_with_place(std::string_view text);

/// Reads `TYPE: MESSAGE` or `TYPE`. Any other text is a message.
[[nodiscard]] reported_error exception_in(std::string_view text);
/// Adds a line to the details, unless they are long already.
void add_detail(reported_error&, std::string_view line);

/// Selects reported_error::frames from a stack whose innermost frame is first.
[[nodiscard]] std::vector<source_place> own_frames(const std::vector<source_place>& stack,
                                                   bool (*is_library)(const source_place&));

/// Of a chain of exceptions, the outermost first, keeps that one and the root cause.
[[nodiscard]] error_list with_root_cause(error_list chain);

}  // namespace partita::detail::report_text
