#include <optional>

#include <partita/schedules/codec.hpp>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "lexer.hpp"
#include "site_words.hpp"

namespace partita {
namespace detail {
namespace {

/// Keywords of site labels. A command without a node must quote them, or it would parse as a
/// deviation with a missing ordinal.
constexpr std::string_view arrow = "->";
constexpr std::string_view at_event = "at";

/// Bare at the end of a command: the next step does not wait for it. As an argument it is written
/// in quotes.
constexpr std::string_view background_mark = "&";

// ---- writing -----------------------------------------------------------------------------------

/// Whether a bare word at the start of a line is a keyword or a node.
bool is_reserved(std::string_view first_word) {
    return first_word == "partita" || first_word == "app" || first_word == "wait" ||
           first_word == "await" || first_word == "check" || first_word == "fault" ||
           first_word == arrow || names_node(first_word);
}

/// Whether the braces among the words pair up from left to right; only then are they written bare.
bool braces_pair(const std::vector<std::string>& words) {
    std::size_t depth = 0;
    for (const auto& word : words) {
        if (word == "}" && depth == 0) {
            return false;
        }
        depth += word == "{" ? 1U : 0U;
        depth -= word == "}" ? 1U : 0U;
    }
    return depth == 0;
}

/// The special words that an argument list may leave unquoted.
struct bare_words {
    bool arrows = true;
    bool ordinals = false;
};

void append_arguments(std::string& line, const std::vector<std::string>& words, bare_words bare) {
    const bool paired = braces_pair(words);
    for (const auto& word : words) {
        const bool brace = paired && (word == "{" || word == "}");
        const bool ordinal = bare.ordinals && ordinal_of(word);
        line += ' ';
        const bool is_special =
            (!bare.arrows && (word == arrow || word == at_event)) || word == background_mark;
        line += brace || ordinal ? word : is_special ? in_quotes(word) : written(word);
    }
}

/// Formats the first word of a line, quoting it if it is reserved.
std::string written_first(std::string_view name) {
    const bool needs_quotes = is_reserved(name) || name.starts_with('@');
    return needs_quotes ? in_quotes(name) : written(name);
}

std::string line_of(const command& input) {
    std::string line;
    if (input.node.empty()) {
        line = written_first(input.name);
    } else {
        const auto node = written(input.node);
        line = (names_node(input.node) ? node : '@' + node) + ' ' + written(input.name);
    }
    append_arguments(line, input.arguments, {.arrows = !input.node.empty()});
    if (input.background) line.append(" ").append(background_mark);
    return line;
}

std::string line_of(const fault_step& input) {
    auto line = "fault " + written(input.name);
    append_arguments(line, input.arguments, {});
    return line;
}

std::string line_of(const wait_step& input) { return "wait " + partita::to_text(input.duration); }
std::string line_of(const await_step&) { return "await"; }
std::string line_of(const check_step& input) { return "check " + written(input.property); }

/// Only the first `=` is a separator, so a bare value may contain `=` but a key may not.
std::string line_of(const application_reference& input) {
    const auto written_before_equals = [](const std::string& word) {
        return word.find('=') == std::string::npos ? written(word) : in_quotes(word);
    };
    auto line = "app " + written_before_equals(input.name);
    for (const auto& [key, value] : input.parameters) {
        line += ' ' + written_before_equals(key) + '=' + written(value);
    }
    return line;
}

// ---- reading -----------------------------------------------------------------------------------

bool is_bare(const word& token, std::string_view text) {
    return token.kind == word_kind::bare && token.text == text;
}

/// Reads a text line by line. Every read_ function takes the words of one line, adds to the
/// schedule and returns true, or notes the first error and returns false.
class text_parser {
   public:
    text_parser(std::string_view text, std::string_view source, const parse_bounds& bounds)
        : rest_(text), place_{source, 0}, bounds_(bounds) {}

    result<located_schedule> read() {
        if (rest_.size() > bounds_.bytes_max) {
            return fail_at({place_.source, 1}, 1,
                           "more than " + std::to_string(bounds_.bytes_max) + " bytes");
        }
        rest_ = without_mark(rest_);
        while (!rest_.empty()) {
            if (!read_line(take_line())) {
                return tl::unexpected(*error_);
            }
        }
        if (output_.app_line == 0) {
            ++place_.line;
            refuse(1, "expected `app NAME`, found the end of the text");
            return tl::unexpected(*error_);
        }
        return std::move(output_);
    }

   private:
    using words = std::vector<word>;

    bool refuse(std::size_t column, const std::string& message,
                error_code code = error_code::bad_input) {
        error_ = fail_at(place_, column, message, code).value();
        return false;
    }

    std::string_view take_line() {
        ++place_.line;
        const auto end = rest_.find('\n');
        auto line = rest_.substr(0, end);
        rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + 1);
        if (line.ends_with('\r')) {
            line.remove_suffix(1);
        }
        return line;
    }

    bool read_line(std::string_view line) {
        const auto tokens = words_of(line, place_, bounds_.words_max);
        if (!tokens) {
            error_ = tokens.error();
            return false;
        }
        end_column_ = line.size() + 1;
        if (tokens->empty()) {
            return true;
        }
        if (!check_braces(*tokens) || !read_directive(*tokens)) {
            return false;
        }
        output_.step_lines.resize(output_.schedule.steps.size(), place_.line);
        output_.deviation_lines.resize(output_.schedule.deviations.size(), place_.line);
        return true;
    }

    bool check_braces(const words& tokens) {
        std::vector<std::size_t> open;
        for (const auto& each : tokens) {
            if (each.kind == word_kind::open_brace) {
                open.push_back(each.column);
            } else if (each.kind == word_kind::close_brace) {
                if (open.empty()) {
                    return refuse(each.column,
                                  "a } that no { opens (as a plain word it must be quoted)");
                }
                open.pop_back();
            }
        }
        return open.empty() ||
               refuse(open.back(),
                      "a { that no } closes on this line (as a plain word it must be quoted)");
    }

    bool read_directive(const words& tokens) {
        const auto& first = tokens[0];
        if (is_bare(first, "partita")) {
            return read_version(tokens);
        }
        version_allowed_ = false;
        if (is_bare(first, "app")) {
            return read_app(tokens);
        }
        if (output_.app_line == 0) {
            return refuse(first.column,
                          "expected `app NAME` before all other lines, found " + shown(first.text));
        }
        return read_step_or_deviation(tokens);
    }

    bool read_step_or_deviation(const words& tokens) {
        const bool is_wait = is_bare(tokens[0], "wait");
        const bool is_fault = is_bare(tokens[0], "fault");
        for (std::size_t index = 0; index < tokens.size(); ++index) {
            if (tokens[index].kind != word_kind::ordinal) {
                continue;
            }
            return is_wait || is_fault ? refuse_ordinal(tokens[index])
                                       : read_deviation(tokens, index);
        }
        if (output_.schedule.steps.size() == bounds_.steps_max) {
            return refuse(tokens[0].column,
                          "more than " + std::to_string(bounds_.steps_max) + " steps");
        }
        return is_wait                       ? read_wait(tokens)
               : is_fault                    ? read_fault(tokens)
               : is_bare(tokens[0], "await") ? read_await(tokens)
               : is_bare(tokens[0], "check") ? read_check(tokens)
                                             : read_command(tokens);
    }

    bool refuse_ordinal(const word& ordinal) {
        return refuse(ordinal.column, "only a deviation has an ordinal; write \"" + ordinal.text +
                                          "\" in quotes, or a blank after # for a comment");
    }

    bool read_version(const words& tokens) {
        if (!version_allowed_) {
            return refuse(tokens[0].column,
                          "expected the version line before all others, and once");
        }
        version_allowed_ = false;
        if (tokens.size() != 3 || tokens[1].text != "schedule") {
            return refuse(tokens[0].column,
                          "expected `partita schedule " + std::to_string(schedule_version) + '`');
        }
        return check_version(tokens[2]);
    }

    bool check_version(const word& token) {
        const auto& text = token.text;
        if (text.find_first_not_of("0123456789") != std::string::npos ||
            text.find_first_not_of('0') == std::string::npos) {
            return refuse(token.column, "expected a version number from 1, found " + shown(text));
        }
        if (!parse_number<int>(text, 1, schedule_version)) {
            return refuse(token.column,
                          "version " + text.substr(0, 20) + " is newer than " +
                              std::to_string(schedule_version) +
                              ", the newest that this build reads",
                          error_code::unsupported);
        }
        return true;
    }

    bool read_app(const words& tokens) {
        if (output_.app_line != 0) {
            return refuse(tokens[0].column, "a second `app` line; the first is line " +
                                                std::to_string(output_.app_line));
        }
        if (tokens.size() < 2) {
            return refuse(end_column_, "expected the name of an application after `app`");
        }
        if (tokens[1].kind == word_kind::bare && tokens[1].text.find('=') != std::string::npos) {
            return refuse(tokens[1].column,
                          "expected the name of an application before the parameter " +
                              shown(tokens[1].text));
        }
        if (!check_name(tokens[1], "the name of an application")) {
            return false;
        }
        output_.app_line = place_.line;
        output_.schedule.application.name = tokens[1].text;
        return read_parameters(tokens);
    }

    bool read_parameters(const words& tokens) {
        for (std::size_t index = 2; index < tokens.size(); index += 3) {
            const auto& key = tokens[index];
            const auto& value = tokens[index + 2];  // after the `=`
            if (!output_.schedule.application.parameters.emplace(key.text, value.text).second) {
                return refuse(key.column, "the parameter " + shown(key.text) + " is given twice");
            }
        }
        return true;
    }

    /// A name must be a bare or quoted word, not an ordinal or a brace.
    bool check_name(const word& token, const std::string& expectation) {
        return token.kind == word_kind::bare || token.kind == word_kind::quoted ||
               refuse(token.column, "expected " + expectation + ", found " + shown(token.text));
    }

    bool read_wait(const words& tokens) {
        if (tokens.size() != 2) {
            const auto column = tokens.size() < 2 ? end_column_ : tokens[2].column;
            return refuse(column, "expected `wait` and one duration such as 1500ms");
        }
        const auto duration = parse_duration(tokens[1].text);
        if (!duration) {
            return refuse(tokens[1].column, duration.error().message);
        }
        output_.schedule.steps.emplace_back(wait_step{*duration});
        return true;
    }

    bool read_await(const words& tokens) {
        if (tokens.size() != 1) {
            return refuse(tokens[1].column, "expected nothing after `await`");
        }
        output_.schedule.steps.emplace_back(await_step{});
        return true;
    }

    bool read_check(const words& tokens) {
        if (tokens.size() != 2) {
            const auto column = tokens.size() < 2 ? end_column_ : tokens[2].column;
            return refuse(column, "expected `check` and the name of one property");
        }
        if (!check_name(tokens[1], "the name of a property")) {
            return false;
        }
        output_.schedule.steps.emplace_back(check_step{tokens[1].text});
        return true;
    }

    bool read_fault(const words& tokens) {
        if (tokens.size() < 2) {
            return refuse(end_column_, "expected the name of a fault after `fault`");
        }
        if (!check_name(tokens[1], "the name of a fault")) {
            return false;
        }
        output_.schedule.steps.emplace_back(
            fault_step{tokens[1].text, texts(tokens, 2, tokens.size())});
        return true;
    }

    bool read_command(const words& tokens) {
        const auto& first = tokens[0];
        const bool has_node = first.kind == word_kind::node ||
                              (first.kind == word_kind::bare && names_node(first.text));
        if (has_node && tokens.size() < 2) {
            return refuse(end_column_, "expected a command after the node " + shown(first.text));
        }
        if (!check_name(tokens[has_node ? 1 : 0], "a command") ||
            (!has_node && !check_arrows(tokens))) {
            return false;
        }
        const auto node = has_node ? first.text : std::string{};
        const std::size_t name = has_node ? 1 : 0;
        const bool background = tokens.size() > name + 1 && is_bare(tokens.back(), background_mark);
        const std::size_t end = tokens.size() - (background ? 1 : 0);
        output_.schedule.steps.emplace_back(
            command{node, tokens[name].text, texts(tokens, name + 1, end), background});
        return true;
    }

    /// An arrow in a line without a node, or `crash n1 at`, almost always means a deviation with a
    /// missing ordinal.
    bool check_arrows(const words& tokens) {
        const bool at_node =
            tokens.size() > 2 && names_node(tokens[1].text) && is_bare(tokens[2], at_event);
        for (const auto& each : tokens) {
            if (is_bare(each, arrow) || (at_node && is_bare(each, at_event))) {
                return refuse(end_column_,
                              "expected an ordinal such as #1 after the site (in a command " +
                                  each.text + " must be quoted)");
            }
        }
        return true;
    }

    bool read_deviation(const words& tokens, std::size_t ordinal) {
        if (output_.schedule.deviations.size() == bounds_.deviations_max) {
            return refuse(tokens[0].column,
                          "more than " + std::to_string(bounds_.deviations_max) + " deviations");
        }
        if (!check_action(tokens[0])) {
            return false;
        }
        std::string site;
        for (std::size_t index = 1; index <= ordinal; ++index) {
            if (!append_site_word(site, tokens[index])) {
                return false;
            }
        }
        output_.schedule.deviations.push_back(
            {tokens[0].text, site_label(site), texts(tokens, ordinal + 1, tokens.size())});
        return true;
    }

    bool check_action(const word& token) {
        const bool is_node = token.kind == word_kind::node ||
                             (token.kind == word_kind::bare && names_node(token.text));
        if (is_node || token.kind == word_kind::ordinal) {
            return refuse(token.column, "expected an action such as omit before the site, found " +
                                            shown(token.text) +
                                            " (in a command #1 must be quoted)");
        }
        return check_name(token, "an action such as omit");
    }

    bool append_site_word(std::string& site, const word& token) {
        if (token.text.empty() || token.text.find_first_of(" \t") != std::string::npos) {
            return refuse(token.column,
                          "expected a word of a site, without blanks and not empty, found " +
                              shown(token.text));
        }
        site.append(site.empty() ? "" : " ").append(token.text);
        return true;
    }

    static std::vector<std::string> texts(const words& tokens, std::size_t begin, std::size_t end) {
        std::vector<std::string> list;
        list.reserve(end - begin);
        for (auto index = begin; index < end; ++index) {
            list.push_back(tokens[index].text);
        }
        return list;
    }

    std::string_view rest_;
    line_place place_;
    parse_bounds bounds_;
    std::size_t end_column_ = 1;
    bool version_allowed_ = true;
    located_schedule output_;
    std::optional<error> error_;
};

}  // namespace
}  // namespace detail

std::string to_text(const step& input) {
    return std::visit([](const auto& each) { return detail::line_of(each); }, input);
}

std::string to_text(const command& input) { return detail::line_of(input); }

std::string to_text(const deviation& input) {
    auto line = detail::written_first(input.action);
    std::string_view rest = input.site.text();
    for (auto word = detail::take_word(rest); !word.empty(); word = detail::take_word(rest)) {
        const bool is_ordinal = rest.empty() && detail::ordinal_of(word);
        line += ' ';
        line += is_ordinal ? std::string(word) : detail::written(word);
    }
    detail::append_arguments(line, input.arguments, {.ordinals = true});
    return line;
}

std::string to_text(const schedule& input) {
    auto text = "partita schedule " + std::to_string(schedule_version) + '\n' +
                detail::line_of(input.application) + '\n';
    for (const auto& each : input.steps) {
        text.append(to_text(each)).append(1, '\n');
    }
    for (const auto& each : input.deviations) {
        text.append(to_text(each)).append(1, '\n');
    }
    return text;
}

result<schedule> parse_schedule(std::string_view text, std::string_view source,
                                const parse_bounds& bounds) {
    return locate_schedule(text, source, bounds).map([](located_schedule&& output) {
        return std::move(output.schedule);
    });
}

result<located_schedule> locate_schedule(std::string_view text, std::string_view source,
                                         const parse_bounds& bounds) {
    return detail::text_parser(text, source, bounds).read();
}

}  // namespace partita
