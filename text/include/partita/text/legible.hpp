#pragma once

#include <string>
#include <string_view>
#include <vector>

/// The one rule for text that a person sees, in a terminal or in a report. A program, a file or a
/// peer may have written the text, so it must not move the cursor, reorder a line or hide in it.
namespace partita {

/// False for control, line separator, bidirectional and zero-width characters ("Trojan Source",
/// Boucher and Anderson, 2021), and for those that XML forbids.
[[nodiscard]] bool is_legible(char32_t code);

/// Returns one line of UTF-8, with `\n`, `\t` and `\xHH` for the bytes of all other characters and
/// of malformed UTF-8. Unlike escaped(), it keeps backslashes, so a second call changes nothing.
[[nodiscard]] std::string legible(std::string_view bytes);

/// Like legible(), but keeps line feeds and tabs.
[[nodiscard]] std::string legible_lines(std::string_view bytes);

/// A command line for a person to copy. Like shell_line(), but a word with characters that are not
/// legible has the form `$'...'`, which bash, zsh and POSIX.1-2024 read.
[[nodiscard]] std::string legible_command(const std::vector<std::string>& words);

}  // namespace partita
