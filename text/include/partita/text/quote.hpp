#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

namespace partita {

/// The word in double quotes: `\" \\ \n \t`, and `\xHH` for other controls and for bytes that are
/// not UTF-8.
[[nodiscard]] std::string in_quotes(std::string_view word);

/// Quotes a word for an error message, on one line and truncated if long.
[[nodiscard]] std::string shown(std::string_view word);

/// Formats bytes as one printable line of UTF-8. Uses `\\ \n \t`, and `\xHH` for other bytes that
/// are invisible or that an editor might strip (control and bidirectional characters, malformed
/// UTF-8, leading and trailing blanks).
[[nodiscard]] std::string escaped(std::string_view bytes);

/// Reverses escaped(). The error is the offset of an invalid escape.
[[nodiscard]] tl::expected<std::string, std::size_t> unescaped(std::string_view text);

/// Decodes a leading escape, one of `\" \\ \n \t \xHH`, and appends it to `bytes`. Returns its
/// length, or 0 if there is none.
[[nodiscard]] std::size_t take_escape(std::string_view text, std::string& bytes);

/// `\x1b`.
[[nodiscard]] std::string hex_escape(char character);

/// Sanitises untrusted text for a log: at most `bytes_max` bytes of legible(text).
[[nodiscard]] std::string without_controls(std::string_view text, std::size_t bytes_max);

/// A command line that a shell reads back as these words.
[[nodiscard]] std::string shell_line(const std::vector<std::string>& words);

}  // namespace partita
