#pragma once

#include <string>
#include <string_view>

#include <partita/text/quote.hpp>

namespace partita {

/// The name of a file as one word of a site's label.
[[nodiscard]] inline std::string label_word(std::string_view name) {
    std::string word;
    for (const char each : name) {
        const bool needs_escape = each == ' ' || each == '\t' || each == '\\';
        word += needs_escape ? hex_escape(each) : std::string(1, each);
    }
    return word;
}

}  // namespace partita
