#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>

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

/// Like ordinal_of(), but returns an error for an invalid word.
[[nodiscard]] result<std::uint64_t> parse_ordinal(std::string_view word);

/// A label split into its event and its ordinal.
struct label_parts {
    std::string_view stem;      ///< without the blank before the ordinal
    std::uint64_t ordinal = 0;  ///< 0 when the last word is no ordinal
};
[[nodiscard]] label_parts parts_of(std::string_view label);

/// Returns an error unless `text` is a canonical site label.
[[nodiscard]] result<void> check_label(std::string_view text);

}  // namespace partita::detail
