#include "cluster_lines.hpp"

#include <algorithm>

#include <partita/compose/compose.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>

#include "cluster_keywords.hpp"

namespace partita::detail {
namespace {

/// Quotes each pattern, whose backslashes, quotes and blanks are its own. `spellings` receives them
/// as they were written, by line.
std::string with_quoted_patterns(std::string_view text,
                                 std::map<std::size_t, std::string>& spellings) {
    constexpr std::string_view blanks = " \t\r\n";
    std::string quoted;
    bool is_continued = false;
    for (std::size_t number = 1; !text.empty(); ++number) {
        const std::string_view line =
            text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
        text.remove_prefix(line.size());
        const std::size_t colon = line.find(':');
        const word_list label = words_in(lower_case(std::string(line.substr(0, colon))));
        const std::size_t start = line.find_first_not_of(blanks, colon + 1);
        const std::size_t last = line.find_last_not_of(blanks);
        const cluster_keyword* const keyword = label.empty() ? nullptr : find_keyword(label[0]);
        if (is_continued || colon == line.npos || start == line.npos || keyword == nullptr ||
            keyword->syntax != value_syntax::pattern) {
            quoted += line;
            is_continued = last != line.npos && line[last] == '\\' &&
                           !line.substr(line.find_first_not_of(blanks)).starts_with('#');
            continue;
        }
        std::string_view pattern = line.substr(start, last + 1 - start);
        spellings[number] = pattern;
        if (pattern.size() > 2 && pattern.front() == '\'' && pattern.back() == '\'')
            pattern = pattern.substr(1, pattern.size() - 2);
        quoted +=
            std::string(line.substr(0, colon)) + ": " + shell_line({std::string(pattern)}) + "\n";
    }
    return quoted;
}

word_list texts_of(const std::vector<spelled_word>& words) {
    word_list texts;
    texts.reserve(words.size());
    for (const spelled_word& each : words) texts.push_back(each.text);
    return texts;
}

/// A label ends with its colon. Lines that list `NAME=value` need none, and their values may end
/// in one.
result<cluster_line> labelled(const std::vector<spelled_word>& source) {
    const word_list words = texts_of(source);
    const auto ends_label = [](const std::string& it) {
        return it.ends_with(':') || it.find('=') != std::string::npos;
    };
    const auto last = std::ranges::find_if(words, ends_label);
    const bool has_colon = last != words.end() && last->find('=') == std::string::npos;
    const auto rest = has_colon ? last + 1 : words.begin() + 1;
    word_list label(words.begin(), rest);
    if (has_colon) label.back().pop_back();
    std::erase(label, "");
    const cluster_keyword* const keyword =
        label.empty() ? nullptr : find_keyword(lower_case(label[0]));
    const std::string found = "found " + shown(shell_line(words));
    if (keyword == nullptr) {
        return fail(error_code::bad_input,
                    found + ", expected `KEYWORD [NAME]: ...` with one of " +
                        joined_names(cluster_keywords(), &cluster_keyword::word));
    }
    const std::size_t label_words_max = keyword->takes_name ? 2 : 1;
    const bool needs_name = keyword->takes_name && keyword->name == "NAME";
    if (label.size() > label_words_max || (needs_name && label.size() == 1) ||
        (rest == words.end() && !keyword->may_be_empty) ||
        (!has_colon && keyword->syntax != value_syntax::assignments))
        return fail(error_code::bad_input, found + ", expected `" + keyword->usage() + "`");
    return cluster_line{.number = source.front().line,
                        .keyword = keyword,
                        .name = label.size() == 2 ? lower_case(label[1]) : "",
                        .words = {rest, words.end()},
                        .spelled = {source.begin() + (rest - words.begin()), source.end()}};
}

}  // namespace

result<std::vector<cluster_line>> read_cluster_lines(std::string_view text,
                                                     const std::string& path) {
    std::map<std::size_t, std::string> patterns;
    const auto sources = spelled_words(with_quoted_patterns(text, patterns), path);
    if (!sources) return tl::unexpected(sources.error());
    if (sources->empty() || lower_case(shell_line(texts_of(sources->front()))) != "app processes")
        return fail(error_code::bad_input, path + ": expected `app processes` as the first line");
    std::vector<cluster_line> lines;
    for (auto source = sources->begin() + 1; source != sources->end(); ++source) {
        result<cluster_line> line = labelled(*source);
        if (!line) {
            // Without `cluster=`, a schedule has the first line of a cluster file.
            const char* const hint =
                lines.empty() ? "; a schedule begins with `app processes cluster=FILE`" : "";
            return fail_at_line(path, source->front().line, line.error().message + hint);
        }
        if (const auto pattern = patterns.find(line->number); pattern != patterns.end()) {
            line->spelled.front().spelling = pattern->second;
        } else if (line->keyword->syntax == value_syntax::pattern) {
            line->spelled.clear();
        }
        lines.push_back(std::move(*line));
    }
    return lines;
}

void unmask_words(std::vector<cluster_line>& lines, const secret_values& values) {
    for (cluster_line& line : lines) {
        for (std::string& each : line.words) each = unmasked(each, values);
        for (spelled_word& each : line.spelled) {
            each.text = unmasked(each.text, values);
            each.spelling = unmasked(each.spelling, values);
        }
    }
}

std::string unset_secret_text(const std::string& name) {
    return "found " + mark_of(name) + ", but the variable " + name + " is not set";
}

tl::unexpected<error> fail_at_line(const std::string& path, std::size_t line,
                                   const std::string& message) {
    if (compose::has_compose_name(path)) {
        return fail(error_code::bad_input, path + ": " + message + " (line " +
                                               std::to_string(line) +
                                               " of `partita doctor --print`)");
    }
    return fail(error_code::bad_input,
                path.empty() ? message : path + ":" + std::to_string(line) + ": " + message);
}

std::string_view leading_variable(std::string_view text) {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    if (text.empty() || is_digit(text.front())) return {};
    return text.substr(0, text.find_first_not_of(letters));
}

std::string substituted(std::string_view word, const std::map<std::string, std::string>& values) {
    std::string text;
    while (!word.empty()) {
        const std::string name(word.starts_with("${") ? leading_variable(word.substr(2)) : "");
        const auto value = values.find(name);
        const bool is_parameter = value != values.end() && word.starts_with("${" + name + "}");
        text += is_parameter ? std::string_view(value->second) : word.substr(0, 1);
        word.remove_prefix(is_parameter ? name.size() + std::string_view("${}").size() : 1);
    }
    return text;
}

}  // namespace partita::detail
