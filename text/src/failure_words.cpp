#include <partita/text/failure_words.hpp>

#include <algorithm>
#include <array>
#include <string>

#include <partita/text/encoding.hpp>

namespace partita {

bool speaks_of_failure(std::string_view text) {
    constexpr std::array words{"error",  "fail",      "fatal",   "panic",
                               "assert", "exception", "expected"};
    const std::string line = lower_case(text);
    return std::ranges::any_of(words, [&](const char* it) { return line.find(it) != line.npos; });
}

}  // namespace partita
