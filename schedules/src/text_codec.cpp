#include <algorithm>
#include <span>
#include <utility>

#include <partita/schedules/codec.hpp>

#include <partita/text/list.hpp>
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
           first_word == arrow || is_node_name(first_word);
}

/// Whether the braces among the words pair up from left to right; only then are they written bare.
bool braces_balanced(const std::vector<std::string>& words) {
    std::size_t depth = 0;
    for (const auto& word : words) {
        if (word == "}" && depth == 0) return false;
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
    const bool paired = braces_balanced(words);
    for (const auto& word : words) {
        const bool brace = paired && (word == "{" || word == "}");
        const bool ordinal = bare.ordinals && ordinal_of(word);
        line += ' ';
        const bool is_special =
            (!bare.arrows && (word == arrow || word == at_event)) || word == background_mark;
        line += brace || ordinal ? word : is_special ? in_quotes(word) : quote_if_needed(word);
    }
}

/// Formats the first word of a line, quoting it if it is reserved.
std::string quote_first_word(std::string_view name) {
    const bool needs_quotes = is_reserved(name) || name.starts_with('@');
    return needs_quotes ? in_quotes(name) : quote_if_needed(name);
}

std::string line_of(const command& input) {
    std::string line;
    if (input.node.empty()) {
        line = quote_first_word(input.name);
    } else {
        const auto node = quote_if_needed(input.node);
        line = (is_node_name(input.node) ? node : '@' + node) + ' ' + quote_if_needed(input.name);
    }
    append_arguments(line, input.arguments, {.arrows = !input.node.empty()});
    if (input.background) line.append(" ").append(background_mark);
    return line;
}

std::string line_of(const fault_step& input) {
    auto line = "fault " + quote_if_needed(input.name);
    append_arguments(line, input.arguments, {});
    return line;
}

std::string line_of(const wait_step& input) { return "wait " + partita::to_text(input.duration); }
std::string line_of(const await_step&) { return "await"; }
std::string line_of(const check_step& input) { return "check " + quote_if_needed(input.property); }

/// Only the first `=` is a separator, so a bare value may contain `=` but a key may not.
std::string line_of(const application_reference& input) {
    const auto quote_key = [](const std::string& word) {
        return word.find('=') == std::string::npos ? quote_if_needed(word) : in_quotes(word);
    };
    auto line = "app " + quote_key(input.name);
    for (const auto& [key, value] : input.parameters)
        line += ' ' + quote_key(key) + '=' + quote_if_needed(value);
    return line;
}

// ---- reading -----------------------------------------------------------------------------------

bool is_bare(const word& token, std::string_view text) {
    return token.kind == word_kind::bare && token.text == text;
}

bool is_node(const word& token) {
    return token.kind == word_kind::node ||
           (token.kind == word_kind::bare && is_node_name(token.text));
}

[[noreturn]] void refuse(const word& token, const std::string& message) {
    throw syntax_error{token.column, message};
}
[[noreturn]] void refuse_word(const word& token, const std::string& expectation) {
    refuse(token, "expected " + expectation + ", found " + shown(token.text));
}

/// A name must be a bare or quoted word, not an ordinal or a brace.
std::string read_name(const word& token, const std::string& expectation) {
    if (token.kind != word_kind::bare && token.kind != word_kind::quoted)
        refuse_word(token, expectation);
    return token.text;
}

using token_list = std::span<const word>;

std::vector<std::string> texts_of(token_list tokens) {
    std::vector<std::string> texts;
    texts.reserve(tokens.size());
    for (const word& each : tokens) texts.push_back(each.text);
    return texts;
}

void check_braces(token_list tokens) {
    std::vector<const word*> open;
    for (const word& each : tokens) {
        if (each.kind == word_kind::open_brace) open.push_back(&each);
        if (each.kind != word_kind::close_brace) continue;
        if (open.empty()) refuse(each, "unmatched } (quote it to use it as a word)");
        open.pop_back();
    }
    if (!open.empty())
        refuse(*open.back(), "unmatched { on this line (quote it to use it as a word)");
}

void check_version_line(token_list tokens) {
    if (tokens.size() != 3 || tokens[1].text != "schedule")
        refuse(tokens[0], "expected `partita schedule " + std::to_string(schedule_version) + '`');
    const std::string& text = tokens[2].text;
    if (!std::ranges::all_of(text, is_digit) || text.find_first_not_of('0') == std::string::npos)
        refuse_word(tokens[2], "a version number from 1");
    if (!parse_number<int>(text, 1, schedule_version))
        throw syntax_error{tokens[2].column, newer_version_message(text), error_code::unsupported};
}

/// Reads a text line by line. Every read_ function takes the words of one line, and may throw
/// syntax_error.
class text_parser {
   public:
    explicit text_parser(const parse_bounds& bounds) : bounds_(bounds) {}

    [[nodiscard]] std::size_t line() const { return line_; }

    located_schedule parse(std::string_view text) {
        if (text.size() > bounds_.bytes_max)
            throw syntax_error{1, "more than " + std::to_string(bounds_.bytes_max) + " bytes"};
        for (text = without_mark(text); !text.empty(); ++line_) {
            std::string_view content = text.substr(0, text.find('\n'));
            text.remove_prefix(std::min(content.size() + 1, text.size()));
            if (content.ends_with('\r')) content.remove_suffix(1);
            line_end_.column = content.size() + 1;
            read_line(tokenize(content, bounds_.words_max));
        }
        if (output_.app_line == 0)
            throw syntax_error{1, "expected `app NAME`, found the end of the text"};
        return std::move(output_);
    }

   private:
    void read_line(token_list tokens) {
        if (tokens.empty()) return;
        check_braces(tokens);
        const bool version_allowed = std::exchange(version_allowed_, false);
        if (is_bare(tokens[0], "partita")) {
            if (!version_allowed)
                refuse(tokens[0], "the version line must come first and appear only once");
            return check_version_line(tokens);
        }
        if (is_bare(tokens[0], "app")) return read_app(tokens);
        if (output_.app_line == 0) refuse_word(tokens[0], "`app NAME` before all other lines");
        const auto ordinal = std::ranges::find(tokens, word_kind::ordinal, &word::kind);
        if (ordinal == tokens.end()) {
            output_.schedule.steps.push_back(read_step(tokens));
            output_.step_lines.push_back(line_);
        } else {
            const auto index = static_cast<std::size_t>(ordinal - tokens.begin());
            output_.schedule.deviations.push_back(read_deviation(tokens, index));
            output_.deviation_lines.push_back(line_);
        }
    }

    void read_app(token_list tokens) {
        if (output_.app_line != 0)
            refuse(tokens[0],
                   "a second `app` line; the first is line " + std::to_string(output_.app_line));
        if (tokens.size() < 2) refuse(line_end_, "expected the name of an application after `app`");
        if (tokens[1].kind == word_kind::bare && tokens[1].text.find('=') != std::string::npos)
            refuse(tokens[1], "expected the name of an application before the parameter " +
                                  shown(tokens[1].text));
        output_.app_line = line_;
        application_reference& application = output_.schedule.application;
        application.name = read_name(tokens[1], "the name of an application");
        for (std::size_t index = 2; index < tokens.size(); index += 2) {
            const word& key = tokens[index];
            if (!application.parameters.emplace(key.text, tokens[index + 1].text).second)
                refuse(key, "the parameter " + shown(key.text) + " is given twice");
        }
    }

    [[nodiscard]] step read_step(token_list tokens) const {
        const auto require_size = [&](std::size_t size, const char* message) {
            if (tokens.size() < size) refuse(line_end_, message);
            if (tokens.size() > size) refuse(tokens[size], message);
        };
        if (output_.schedule.steps.size() == bounds_.steps_max)
            refuse(tokens[0], "more than " + std::to_string(bounds_.steps_max) + " steps");
        if (is_bare(tokens[0], "wait")) {
            require_size(2, "expected `wait` and one duration such as 1500ms");
            const auto duration = parse_duration(tokens[1].text);
            if (!duration) refuse(tokens[1], duration.error().message);
            return wait_step{*duration};
        }
        if (is_bare(tokens[0], "await")) {
            require_size(1, "expected nothing after `await`");
            return await_step{};
        }
        if (is_bare(tokens[0], "check")) {
            require_size(2, "expected `check` and the name of one property");
            return check_step{read_name(tokens[1], "the name of a property")};
        }
        if (is_bare(tokens[0], "fault")) {
            if (tokens.size() < 2) refuse(line_end_, "expected the name of a fault after `fault`");
            return fault_step{read_name(tokens[1], "the name of a fault"),
                              texts_of(tokens.subspan(2))};
        }
        return read_command(tokens);
    }

    [[nodiscard]] command read_command(token_list tokens) const {
        command output;
        const bool has_node = is_node(tokens[0]);
        if (has_node) {
            output.node = tokens[0].text;
            tokens = tokens.subspan(1);
            if (tokens.empty())
                refuse(line_end_, "expected a command after the node " + shown(output.node));
        }
        output.name = read_name(tokens[0], "a command");
        if (!has_node) check_arrows(tokens);
        output.arguments = texts_of(tokens.subspan(1));
        output.background = tokens.size() > 1 && is_bare(tokens.back(), background_mark);
        if (output.background) output.arguments.pop_back();
        return output;
    }

    /// An arrow in a line without a node, or `crash n1 at`, almost always means a deviation with a
    /// missing ordinal.
    void check_arrows(token_list tokens) const {
        const bool at_node =
            tokens.size() > 2 && is_node_name(tokens[1].text) && is_bare(tokens[2], at_event);
        for (const word& each : tokens) {
            if (is_bare(each, arrow) || (at_node && is_bare(each, at_event)))
                refuse(line_end_, "expected an ordinal such as #1 after the site (in a command " +
                                      each.text + " must be quoted)");
        }
    }

    [[nodiscard]] deviation read_deviation(token_list tokens, std::size_t ordinal) const {
        if (is_bare(tokens[0], "wait") || is_bare(tokens[0], "fault"))
            refuse(tokens[ordinal], "only a deviation has an ordinal; write \"" +
                                        tokens[ordinal].text +
                                        "\" in quotes, or a blank after # for a comment");
        if (output_.schedule.deviations.size() == bounds_.deviations_max)
            refuse(tokens[0],
                   "more than " + std::to_string(bounds_.deviations_max) + " deviations");
        if (is_node(tokens[0]) || ordinal == 0)
            refuse(tokens[0], "expected an action such as omit before the site, found " +
                                  shown(tokens[0].text) + " (in a command #1 must be quoted)");
        std::string action = read_name(tokens[0], "an action such as omit");
        const token_list site = tokens.subspan(1, ordinal);
        std::vector<std::string> words;
        for (const word& each : site) {
            const bool has_blank = std::ranges::any_of(each.text, is_blank);
            // Only the name of a request may have blanks.
            const bool is_name = words.size() + 2 == site.size() && words.size() >= 3 &&
                                 words[words.size() - 2] == arrow &&
                                 each.text.find_first_of("\"\\\t#") == std::string::npos &&
                                 joined(words_in(each.text), " ") == each.text;
            if (each.text.empty() || (has_blank && !is_name))
                refuse_word(each, "a non-empty site word without blanks");
            words.push_back(has_blank ? '"' + each.text + '"' : each.text);
        }
        return {std::move(action), site_label(joined(words, " ")),
                texts_of(tokens.subspan(ordinal + 1))};
    }

    parse_bounds bounds_;
    std::size_t line_ = 1;
    word line_end_;  // the position for errors about a missing word
    bool version_allowed_ = true;
    located_schedule output_;
};

}  // namespace

std::string newer_version_message(const std::string& version) {
    return "version " + version.substr(0, 20) + " is newer than " +
           std::to_string(schedule_version) + ", the newest that this build reads";
}

}  // namespace detail

std::string to_text(const step& input) {
    return std::visit([](const auto& each) { return detail::line_of(each); }, input);
}

std::string to_text(const command& input) { return detail::line_of(input); }

std::string to_text(const deviation& input) {
    auto line = detail::quote_first_word(input.action);
    std::string_view rest = input.site.text();
    const auto message = input.site.parts().message();
    for (auto word = detail::take_word(rest); !word.empty(); word = detail::take_word(rest)) {
        if (message && message->is_quoted && word.data() + 1 == message->name.data()) {
            line += ' ' + in_quotes(message->name);
            rest.remove_prefix(message->name.size() + 2 - word.size());
            continue;
        }
        const bool is_ordinal = rest.empty() && detail::ordinal_of(word);
        line += ' ';
        line += is_ordinal ? std::string(word) : detail::quote_if_needed(word);
    }
    detail::append_arguments(line, input.arguments, {.ordinals = true});
    return line;
}

std::string to_text(const schedule& input) {
    auto text = "partita schedule " + std::to_string(schedule_version) + '\n' +
                detail::line_of(input.application) + '\n';
    for (const auto& each : input.steps) text.append(to_text(each)).append(1, '\n');
    for (const auto& each : input.deviations) text.append(to_text(each)).append(1, '\n');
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
    detail::text_parser parser(bounds);
    try {
        return parser.parse(text);
    } catch (const detail::syntax_error& failure) {
        return fail(failure.code, std::string(source) + ':' + std::to_string(parser.line()) + ':' +
                                      std::to_string(failure.column) + ": " + failure.message);
    }
}

}  // namespace partita
