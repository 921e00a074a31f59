#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>

namespace partita {

/// Applies `name`, a member pointer or function, to each value and joins them: `a, b, c`.
template <typename Values, typename Name>
[[nodiscard]] std::string joined_names(const Values& values, const Name& name,
                                       std::string_view separator = ", ") {
    std::string line;
    bool first = true;
    for (const auto& each : values) {
        if (!first) line += separator;
        line += std::invoke(name, each);
        first = false;
    }
    return line;
}

/// Joins the words: `a, b, c`.
template <typename Words = std::vector<std::string>>
[[nodiscard]] std::string joined(const Words& words, std::string_view separator = ", ") {
    return joined_names(
        words, [](const auto& word) -> const auto& { return word; }, separator);
}

/// Splits `text` at spaces, tabs and newlines.
[[nodiscard]] inline std::vector<std::string> words_in(std::string_view text) {
    std::vector<std::string> words;
    for (std::size_t start = 0; (start = text.find_first_not_of(" \t\n", start)) != text.npos;) {
        const std::size_t end = std::min(text.find_first_of(" \t\n", start), text.size());
        words.emplace_back(text.substr(start, end - start));
        start = end;
    }
    return words;
}

/// Returns the error for an undeclared name: `unknown property 'x': expected one of a, b`.
template <typename Words = std::vector<std::string>>
[[nodiscard]] tl::unexpected<error> fail_unknown(const std::string& message, const Words& names) {
    return fail(error_code::unknown_name, message + ": expected one of " + joined(names));
}

}  // namespace partita
