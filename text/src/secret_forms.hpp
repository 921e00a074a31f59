#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>

/// What the sources on secrets share: the forms of a value, and the syntax of marks.
namespace partita::detail {

[[nodiscard]] bool is_small_letter(char);
[[nodiscard]] bool is_letter_or_digit(char);

struct secret_form {
    std::string_view suffix;  ///< in a mark
    std::string (*of)(std::string_view value);
    /// A declared value is masked in this form if that has this many bytes.
    std::size_t declared_bytes_min = 1;
};
/// The first is the value itself.
[[nodiscard]] std::span<const secret_form> secret_forms();

/// The size of the mark with which the text begins, or 0.
[[nodiscard]] std::size_t mark_size_in(std::string_view text);

/// Gets a string of JSON, and the keys that lead to it, the outermost first.
using string_change = std::function<std::string(std::string_view, std::span<const std::string>)>;
/// Changes the content of each string if the text is JSON, and otherwise the text. What lies
/// between the strings is changed too if JSON cannot have it, so a wrong guess hides nothing.
[[nodiscard]] std::string with_changed_strings(std::string_view text, const string_change&);

}  // namespace partita::detail
