#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>

namespace partita {

/// The words of a line and its line number.
struct word_line {
    std::size_t number = 0;  ///< from 1
    std::vector<std::string> words;
    bool operator==(const word_line&) const = default;
};

/// Splits lines like a shell without expansion. Whitespace separates words unless quoted or
/// escaped, `#` at the start of a word begins a comment, and a trailing backslash continues the
/// line. Lines without words are skipped. Inverts shell_line() for words without line breaks.
/// Errors name the line: `nightly.campaign:3: ...`. The schedule lexer has no single quotes, and
/// CLI11's splitter misreads `--with='a b'`, so neither can replace this function.
[[nodiscard]] result<std::vector<word_line>> shell_words(std::string_view text,
                                                         std::string_view source);

/// Like shell_line(), but a word with a line break or a control character has a shell's escapes,
/// which shell_words() accepts at the start of a word. Requires: no word has a null byte.
[[nodiscard]] std::string one_line_of(const std::vector<std::string>& words);

/// A word, and how it was written.
struct spelled_word {
    std::size_t line = 0;    ///< on which it begins
    std::string text{};      ///< as from shell_words()
    std::string spelling{};  ///< with its quotes and backslashes
    std::string unquoted{};  ///< `text` with a blank for each quoted or escaped character
};

/// Like shell_words(), for a reader to which quotes matter. No line is empty.
[[nodiscard]] result<std::vector<std::vector<spelled_word>>> spelled_words(std::string_view text,
                                                                           std::string_view source);

}  // namespace partita
