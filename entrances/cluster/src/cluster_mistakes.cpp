#include "cluster_mistakes.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"

namespace partita::detail {
namespace {

/// What was found and what was expected.
using mistake = std::optional<std::string>;
using parameter_names = std::set<std::string, std::less<>>;

std::string in_backquotes(std::string_view text) {
    constexpr std::size_t bytes_max = 400;
    const std::string start = without_controls(text, bytes_max);
    return "`" + start + (start.size() < text.size() ? "...`" : "`");
}

// ---- commands ----------------------------------------------------------------------------------

/// The words of the line that are a command. May be empty.
std::span<const spelled_word> command_in(const cluster_line& line) {
    if (line.keyword->syntax == value_syntax::command) return line.spelled;
    if (line.keyword->syntax != value_syntax::run_command) return {};
    const auto run = std::ranges::find_if(
        line.spelled, [](const spelled_word& it) { return lower_case(it.text) == "run"; });
    if (run == line.spelled.end()) return {};
    return {run + 1, line.spelled.end()};
}

/// Returns `$(`, a backquote, or an empty text.
std::string_view substitution_in(const spelled_word& word) {
    for (const std::string_view each : {"$(", "`"}) {
        if (word.unquoted.find(each) != std::string::npos) return each;
    }
    return {};
}

/// Returns an empty text if the word has none.
std::string_view operator_in(const spelled_word& word) {
    constexpr std::string_view characters = "&|;<>";
    const std::string_view text = word.unquoted;
    const std::size_t start = text.find_first_of(characters);
    if (start == text.npos) return substitution_in(word);
    return text.substr(start, text.find_first_not_of(characters, start) - start);
}

mistake shell_operator_in(const cluster_line& line) {
    const std::span<const spelled_word> command = command_in(line);
    for (const spelled_word& each : command) {
        const std::string_view found = operator_in(each);
        if (found.empty()) continue;
        const std::string script = joined_names(command, &spelled_word::spelling, " ");
        return "found " + shown(found) + " outside quotes, but no shell runs this command: write " +
               in_backquotes(shell_line({"sh", "-c", script})) + ", or quote it as an argument";
    }
    return std::nullopt;
}

/// A `$` is passed on as it is, unless it begins `${NAME}` of an earlier `param` line.
/// `has_placeholders`: the keyword checks such names itself.
mistake expansion_in(const spelled_word& word, const parameter_names& parameters,
                     bool has_placeholders) {
    const std::string_view text = word.unquoted;
    const auto found = [&] { return "found " + shown(word.spelling); };
    if (!substitution_in(word).empty())
        return found() + ", which only a shell expands: use `sh -c '...'`, or quote it";
    for (auto sign = text.find('$'); sign != text.npos; sign = text.find('$', sign + 1)) {
        const std::string_view rest = text.substr(sign + 1);
        const bool has_brace = rest.starts_with('{');
        const std::string name(leading_variable(rest.substr(has_brace ? 1 : 0)));
        if (!has_brace && parameters.contains(name))
            return found() + ": write `${" + name + "}` for the parameter, or quote it";
        const bool is_declared = has_placeholders || parameters.contains(name);
        if (has_brace && !(is_declared && rest.starts_with("{" + name + "}"))) {
            return found() +
                   ", expected `${NAME}` of a `param` line above; use `sh -c '...'` for a " +
                   "variable of the shell, or quote it";
        }
    }
    return std::nullopt;
}

/// A stray backslash turns the next line into arguments.
mistake swallowed_line_in(const cluster_line& line) {
    const std::vector<spelled_word>& words = line.spelled;
    for (std::size_t index = 1; index < words.size(); ++index) {
        if (words[index].line == words[index - 1].line) continue;
        std::string first = lower_case(words[index].spelling);
        const bool has_colon = first.ends_with(':');
        if (has_colon) first.pop_back();
        const bool has_name = index + 1 < words.size() && words[index + 1].spelling.ends_with(':');
        if (find_keyword(first) != nullptr && (has_colon || has_name)) {
            return "a backslash makes the `" + first + "` of line " +
                   std::to_string(words[index].line) +
                   " an argument: remove the backslash, or quote that word";
        }
    }
    return std::nullopt;
}

// ---- patterns ----------------------------------------------------------------------------------

constexpr std::string_view pattern_blanks = " \t";

/// Returns the position of the `#` of a comment, or npos. One that a number or a class follows, as
/// in `issue #4` or `issue #\d+`, is meant as a character, unless a closing quote precedes it.
std::size_t comment_in(std::string_view pattern) {
    constexpr std::string_view after_number_sign = "0123456789\\[(.";
    const bool is_in_single_quotes = pattern.starts_with('\'') && pattern.ends_with('\'');
    for (auto sign = pattern.find('#'); sign != pattern.npos; sign = pattern.find('#', sign + 1)) {
        if (sign == 0 && pattern.find_first_of(after_number_sign) != 1) return sign;
        if (sign == 0 || pattern_blanks.find(pattern[sign - 1]) == pattern.npos) continue;
        const std::size_t last = pattern.find_last_not_of(pattern_blanks, sign - 1);
        const bool follows_quote = last != 0 && pattern[last] == pattern.front() &&
                                   (pattern[last] == '\'' || pattern[last] == '"');
        const bool is_character = is_in_single_quotes ||
                                  pattern.substr(sign + 1, 1).find_first_of(after_number_sign) == 0;
        if (follows_quote || !is_character) return sign;
    }
    return pattern.npos;
}

/// Returns the contents if the pattern is only quoted strings, as `"ERROR"` and `'A'|'B'` are, but
/// `"level":"error"` is not. Otherwise returns none.
word_list quoted_parts_of(std::string_view pattern) {
    // Word processors replace the plain quotes by the last two pairs.
    constexpr std::array<std::pair<std::string_view, std::string_view>, 4> quotes{
        {{"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}}};
    word_list parts;
    while (!pattern.empty()) {
        const auto* const quote = std::ranges::find_if(
            quotes, [&](const auto& it) { return pattern.starts_with(it.first); });
        if (quote == quotes.end()) return {};
        pattern.remove_prefix(quote->first.size());
        std::size_t end = pattern.find(quote->second);
        while (end != 0 && end != pattern.npos && pattern[end - 1] == '\\' &&
               end + quote->second.size() < pattern.size())
            end = pattern.find(quote->second, end + 1);
        if (end == pattern.npos) return {};
        parts.emplace_back(pattern.substr(0, end));
        pattern.remove_prefix(end + quote->second.size());
        pattern.remove_prefix(std::min(pattern.find_first_not_of(" \t|,"), pattern.size()));
    }
    return parts;
}

mistake pattern_mistake_in(const cluster_line& line) {
    if (line.spelled.empty())
        return "expected `" + line.keyword->usage() +
               "` on one line, with no backslash at the end of the line above";
    const auto line_with = [&](const std::string& pattern) {
        return in_backquotes(std::string(line.keyword->word) + (line.name.empty() ? "" : " ") +
                             line.name + ": " + (pattern.empty() ? "PATTERN" : pattern));
    };
    const std::string& written = line.spelled.front().spelling;
    const std::size_t comment = comment_in(written);
    std::string pattern = written.substr(0, comment);
    pattern.erase(pattern.find_last_not_of(pattern_blanks) + 1);
    const word_list parts = quoted_parts_of(pattern);
    const std::string meant = line_with(parts.empty() ? pattern : joined(parts, "|"));
    if (comment != std::string::npos) {
        return "found the comment " + shown(written.substr(comment)) +
               ", which would be a part of the pattern: write " + meant +
               " and the comment on a line of its own, or `[#]` to match that character";
    }
    // One pair of single quotes is not a part of the pattern.
    const bool has_single_quotes = written.starts_with('\'');
    if (parts.empty() || (has_single_quotes && parts.size() == 1 && !parts.front().empty()))
        return std::nullopt;
    return "found quotes that would be a part of the pattern: write " + meant + ", or " +
           line_with(has_single_quotes ? "(" + written + ")" : "'" + written + "'") +
           " to match them";
}

// ---- lines -------------------------------------------------------------------------------------

mistake mistake_in(const cluster_line& line, const parameter_names& parameters) {
    if (line.keyword->syntax == value_syntax::pattern) return pattern_mistake_in(line);
    if (mistake found = swallowed_line_in(line)) return found;
    if (mistake found = shell_operator_in(line)) return found;
    // The value of a parameter may be meant for a shell, as in `sh -c '${SCRIPT}'`.
    if (line.keyword->stage == keyword_stage::defaults) return std::nullopt;
    const bool has_placeholders = line.keyword->stage == keyword_stage::operations;
    for (const spelled_word& each : line.spelled) {
        if (mistake found = expansion_in(each, parameters, has_placeholders)) return found;
    }
    return std::nullopt;
}

}  // namespace

result<void> refuse_mistakes(const std::vector<cluster_line>& lines,
                             const cluster_defaults& defaults, const std::string& path) {
    parameter_names parameters;
    std::map<std::pair<std::string_view, std::string>, std::size_t> single_lines;  // their indices
    for (std::size_t index = 0; index < lines.size(); ++index) {
        const cluster_line& line = lines[index];
        while (parameters.size() < defaults.parameters.size() &&
               defaults.parameter_lines[parameters.size()] < line.number)
            parameters.insert(defaults.parameters[parameters.size()].name);
        if (const mistake found = mistake_in(line, parameters))
            return fail_at_line(path, line.number, *found);
        if (!line.keyword->is_single) continue;
        const cluster_line& first =
            lines[single_lines.try_emplace({line.keyword->word, line.name}, index).first->second];
        if (first.words != line.words) {
            return fail_at_line(path, line.number,
                                "a second `" + std::string(line.keyword->word) +
                                    (line.name.empty() ? "" : " " + line.name) +
                                    "` line would replace line " + std::to_string(first.number) +
                                    ": expected one");
        }
    }
    return {};
}

}  // namespace partita::detail
