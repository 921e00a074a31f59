#include "line_pattern.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>

#include <partita/text/quote.hpp>

namespace partita::detail {

namespace {

/// Replaces `\d`, which POSIX lacks, and refuses what would be misread or would compile to an
/// automaton of exponential size.
result<std::string> as_posix(const std::string& text) {
    constexpr int repetitions_max = 2;  // each multiplies the size of the automaton
    constexpr int repeated_groups_max = 6;
    const auto refuse = [](const std::string& reason) {
        return fail(error_code::bad_input, reason);
    };
    std::string posix;
    int repetitions = 0;
    int repeated_groups = 0;
    char previous = ' ';
    bool is_in_brackets = false;
    for (std::size_t index = 0; index < text.size(); ++index) {
        const char each = text[index];
        if (each == '\\') {
            const char escaped = text[++index];
            if (escaped == 'd') {
                posix += is_in_brackets ? "0-9" : "[0-9]";
            } else if (std::isalnum(static_cast<unsigned char>(escaped)) != 0 &&
                       (is_in_brackets || std::strchr("bBsSwW", escaped) == nullptr)) {
                return refuse(std::string("found \\") + escaped +
                              ", expected \\d or, outside brackets, \\b, \\s or \\w");
            } else {
                posix += text.substr(index - 1, 2);
            }
            previous = ' ';
            continue;
        }
        posix += each;
        if (each == '[' || each == ']') is_in_brackets = each == '[';
        const bool is_repeat = !is_in_brackets && std::strchr("+*?{", each) != nullptr;
        if (is_repeat && std::strchr("+*?}", previous) != nullptr)
            return refuse("expected no repetition directly after another");
        if (each == '+' && previous == ')' && ++repeated_groups > repeated_groups_max)
            return refuse("expected at most six groups with +");
        previous = is_in_brackets ? ' ' : each;
        if (!is_repeat || each != '{') continue;
        const std::string bounds = text.substr(index + 1, text.find('}', index) - index - 1);
        const bool is_large = bounds.substr(bounds.rfind(',') + 1).size() > 2 ||
                              bounds.substr(0, bounds.find(',')).size() > 2;
        if (is_large || ++repetitions > repetitions_max)
            return refuse("expected at most two repetitions in braces, each below 100");
    }
    return posix;
}

}  // namespace

result<line_pattern> line_pattern::parse(const std::string& text) {
    constexpr std::size_t pattern_bytes_max = 1'000;
    const auto refuse = [&](const std::string& reason) {
        return fail(error_code::bad_input, "the pattern " + shown(text) + ": " + reason);
    };
    if (text.empty() || text.size() > pattern_bytes_max) return refuse("expected 1 to 1,000 bytes");
    const result<std::string> posix = as_posix(text);
    if (!posix) return refuse(posix.error().message);
    auto compiled = std::make_unique<regex_t>();
    if (const int status = regcomp(compiled.get(), posix->c_str(), REG_EXTENDED | REG_NOSUB)) {
        std::array<char, 128> reason{};
        regerror(status, compiled.get(), reason.data(), reason.size());
        return refuse(reason.data());
    }
    line_pattern pattern;
    pattern.text_ = text;
    pattern.compiled_.reset(compiled.release(), [](regex_t* it) {
        regfree(it);
        delete it;
    });
    return pattern;
}

bool line_pattern::matches(std::string_view line) const {
    // The library needs quadratic time for some patterns, so a long line is read in windows.
    constexpr std::size_t window_bytes = 4 << 10;
    for (std::size_t start = 0;; start += window_bytes / 2) {
        std::string text(line.substr(start, window_bytes));
        std::ranges::replace(text, '\0', ' ');
        const bool is_last = start + window_bytes >= line.size();
        const int flags = (start == 0 ? 0 : REG_NOTBOL) | (is_last ? 0 : REG_NOTEOL);
        if (regexec(compiled_.get(), text.c_str(), 0, nullptr, flags) == 0) return true;
        if (is_last) return false;
    }
}

}  // namespace partita::detail
