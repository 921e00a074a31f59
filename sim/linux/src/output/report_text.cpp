#include "report_text.hpp"

#include <cctype>

#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

namespace partita::detail::report_text {
namespace {

/// All failures of a function like `assert_equal` have the same first frame. A wrong guess only
/// separates failures that have different callers.
bool is_assertion_helper(const source_place& frame) {
    const std::string name = lower_case(frame.function);
    const std::string_view last = std::string_view(name).substr(name.find_last_of(".:") + 1);
    return !last.starts_with("test") &&
           (last == "die" || last == "eq" ||
            contains_any(last, {"assert", "check", "expect", "verify", "ensure", "require", "must",
                                "equal", "fail", "fatal", "panic", "abort"}));
}

}  // namespace

line_role while_indented(std::string_view line, report_lines report) {
    return inside_if(is_empty_line(line) || indent_of(line) > indent_of(report.front()));
}

source_place place_in(std::string_view text) {
    for (std::size_t colon = text.find(':'); colon != text.npos;
         colon = text.find(':', colon + 1)) {
        const std::string_view rest = text.substr(colon + 1);
        const auto line =
            parse_number<std::uint32_t>(rest.substr(0, rest.find_first_not_of("0123456789")));
        if (line) return {.file = std::string(text.substr(0, colon)), .line = *line};
    }
    return {.file = std::string(text)};
}

bool begins_with_place(std::string_view text) {
    const std::string_view word = before(text, " ");
    return contains(word, ":") && place_in(word).line != 0;
}

reported_error exception_in(std::string_view text) {
    text = stripped(text);
    std::string_view type = before(text, ": ");
    if (type.ends_with(':')) type.remove_suffix(1);
    // Node.js adds a code: `AssertionError [ERR_ASSERTION]`.
    const std::string_view name = type.ends_with(']') ? before(type, " [") : type;
    const auto is_in_name = [](char it) {
        return std::isalnum(static_cast<unsigned char>(it)) != 0 || contains("_.$<>", {&it, 1});
    };
    if (!std::ranges::all_of(name, is_in_name)) return {.message = std::string(text)};
    return {.type = std::string(type), .message = std::string(stripped(after(text, ": ")))};
}

void add_detail(reported_error& error, std::string_view line) {
    constexpr std::size_t bytes_max = 160;
    line = stripped(line).substr(0, bytes_max);
    if (line.empty() || error.details.size() + line.size() > bytes_max) return;
    error.details.append(error.details.empty() ? "" : " ").append(line);
}

std::vector<source_place> own_frames(const std::vector<source_place>& stack,
                                     bool (*is_library)(const source_place&)) {
    constexpr std::size_t frames_max = 3;
    std::vector<source_place> frames;
    for (const source_place& each : stack) {
        if (is_library(each)) continue;
        frames.push_back(each);
        if (frames.size() == frames_max || !is_assertion_helper(each)) break;
    }
    // An installed program lies among the libraries, but never inside Node.js itself.
    if (frames.empty() && !stack.empty() && !stack.front().file.starts_with("node:"))
        frames.push_back(stack.front());
    return frames;
}

error_list with_root_cause(error_list chain) {
    if (chain.size() < 2) return chain;
    chain.erase(chain.begin() + 1, chain.end() - 1);
    chain.back().is_cause = true;
    return chain;
}

}  // namespace partita::detail::report_text
