#include "line_pattern.hpp"

#include <algorithm>
#include <array>

#include <partita/text/quote.hpp>

namespace partita::detail {

result<line_pattern> line_pattern::parse(const std::string& text) {
    constexpr std::size_t pattern_bytes_max = 1'000;
    constexpr std::ptrdiff_t repetitions_max = 2;  // each multiplies the size of the automaton
    const auto refuse = [&](const std::string& reason) {
        return fail(error_code::bad_input, "the pattern " + shown(text) + ": " + reason);
    };
    if (text.empty() || text.size() > pattern_bytes_max) return refuse("expected 1 to 1,000 bytes");
    std::ptrdiff_t repetitions = 0;
    for (std::size_t index = 0; index < text.size(); ++index) {
        const bool is_escape = text[index] == '\\';
        if (is_escape && text[++index] >= '1' && text[index] <= '9')
            return refuse("expected no back-reference");
        if (is_escape || text[index] != '{') continue;
        const std::string bounds = text.substr(index + 1, text.find('}', index) - index - 1);
        const bool is_large = bounds.substr(bounds.rfind(',') + 1).size() > 2 ||
                              bounds.substr(0, bounds.find(',')).size() > 2;
        if (is_large || ++repetitions > repetitions_max)
            return refuse("expected at most two repetitions in braces, each below 100");
    }
    auto compiled = std::make_unique<regex_t>();
    if (const int status = regcomp(compiled.get(), text.c_str(), REG_EXTENDED | REG_NOSUB)) {
        std::array<char, 128> reason{};
        regerror(status, compiled.get(), reason.data(), reason.size());
        return refuse(reason.data());
    }
    line_pattern pattern;
    pattern.compiled_.reset(compiled.release(), [](regex_t* it) {
        regfree(it);
        delete it;
    });
    return pattern;
}

bool line_pattern::matches(std::string_view line) const {
    constexpr std::size_t line_bytes_max = 4 << 10;
    std::string text(line.substr(0, line_bytes_max));
    std::ranges::replace(text, '\0', ' ');
    return regexec(compiled_.get(), text.c_str(), 0, nullptr, 0) == 0;
}

}  // namespace partita::detail
