#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace partita::detail {

/// Blanks separate words: spaces and tabs, in labels as in the text form.
[[nodiscard]] constexpr bool is_blank(char byte) { return byte == ' ' || byte == '\t'; }

/// Takes the next word off the front of `rest`; empty when there is none.
[[nodiscard]] std::string_view take_word(std::string_view& rest);
[[nodiscard]] std::vector<std::string> label_words(std::string_view label);

/// Whether a word names a node: n1, n2, ...
[[nodiscard]] bool is_node_name(std::string_view word);

/// The number of an ordinal word: `#` and 1 to 2^64 - 1, without leading zeros.
[[nodiscard]] std::optional<std::uint64_t> ordinal_of(std::string_view word);

/// Returns an error message for an invalid ordinal, or an empty string. Requires: a leading `#`.
[[nodiscard]] std::string ordinal_problem(std::string_view word);

/// Returns an error message unless `text` is a canonical site label, or an empty string.
[[nodiscard]] std::string label_problem(std::string_view text);

}  // namespace partita::detail
