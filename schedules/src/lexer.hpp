#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>

namespace partita::detail {

/// Ends the parsing of a text; locate_schedule() adds source and line and returns it as an error.
struct syntax_error {
    std::size_t column = 1;  ///< in bytes, from 1
    std::string message;
    error_code code = error_code::bad_input;
};

enum class word_kind {
    bare,         ///< as written
    quoted,       ///< was in double quotes: never a keyword, a node, an ordinal or a brace
    node,         ///< was written @NODE, at the start of the line
    ordinal,      ///< a bare, valid ordinal such as #1
    open_brace,   ///< a bare {
    close_brace,  ///< a bare }
};

struct word {
    word_kind kind = word_kind::bare;
    std::string text;  ///< without quotes, escapes resolved
    std::size_t column = 1;
};

/// Splits a line, without its line end, into words; a comment ends it. In a line that begins with
/// `app`, each word from the third on is a parameter and gives two: key and value.
/// Throws syntax_error.
[[nodiscard]] std::vector<word> tokenize(std::string_view line, std::size_t words_max);

/// Quotes the word unless it is non-empty, printable UTF-8 without blanks, quotes, `#` or braces.
[[nodiscard]] std::string quote_if_needed(std::string_view word);

[[nodiscard]] std::string newer_version_message(const std::string& version);

}  // namespace partita::detail
