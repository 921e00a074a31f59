#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_layout.hpp"

/// The options of a line, which have the form and mostly the names of Docker's: `--read-only`,
/// `--interval=5s`.
namespace partita::detail {

struct line_option {
    std::string_view name;   ///< with its hyphens
    std::string_view value;  ///< its form, for messages; empty if it takes none
    /// Returns false if the value does not have that form.
    std::function<bool(const std::string& value)> apply;
};

/// Applies the options among the words, and returns the other words. With `ends_at_word`, all after
/// the first of those are other words too, as the arguments of a command are.
[[nodiscard]] result<word_list> apply_options(const word_list& words,
                                              const std::vector<line_option>&,
                                              bool ends_at_word = false);

// The options that set one variable, which must outlive them.
[[nodiscard]] line_option flag_option(std::string_view name, bool& target);
[[nodiscard]] line_option text_option(std::string_view name, std::string_view form,
                                      std::string& target);
[[nodiscard]] line_option number_option(std::string_view name, std::uint32_t& target);
/// At most 24 hours.
[[nodiscard]] line_option duration_option(std::string_view name, duration& target);

}  // namespace partita::detail
