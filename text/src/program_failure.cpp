#include <partita/text/program_failure.hpp>

#include <algorithm>
#include <array>
#include <cctype>
#include <set>

#include <partita/text/encoding.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace {

// ---- words ----

/// Bytes above ASCII are letters of some language.
bool is_word_byte(char byte) {
    constexpr unsigned char ascii_max = 127;
    const auto code = static_cast<unsigned char>(byte);
    return code > ascii_max || std::isalnum(code) != 0 || byte == '_';
}

bool is_hex_byte(char byte) { return std::isxdigit(static_cast<unsigned char>(byte)) != 0; }

std::size_t span_of(std::string_view text, const auto& belongs) {
    return static_cast<std::size_t>(std::ranges::find_if_not(text, belongs) - text.begin());
}

/// The length of the UUID or temporary name with which the text begins, or 0.
std::size_t random_name_size(std::string_view text) {
    constexpr std::string_view uuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    const auto fits = [](char form, char byte) {
        return form == '-' ? byte == '-' : is_hex_byte(byte);
    };
    if (std::ranges::equal(uuid, text.substr(0, uuid.size()), fits)) return uuid.size();
    // `/tmp/NAME`, and the names of mktemp and Python in any directory.
    if (!text.starts_with("tmp")) return 0;
    const std::size_t start = text.starts_with("tmp/") ? std::string_view("tmp/").size() : 0;
    return start + span_of(text.substr(start),
                           [](char it) { return is_word_byte(it) || it == '.' || it == '-'; });
}

/// `key17` becomes `key`. Nothing remains of a number, an address or a random id.
std::string_view stable_part(std::string_view word) {
    constexpr std::size_t digest_size_min = 8;
    if (lower_case(word).starts_with("test")) return word;  // test_1 is not test_2
    const std::size_t letters = span_of(word, [](char it) { return !is_digit(it); });
    if (std::ranges::all_of(word, is_hex_byte) &&
        (letters < word.size() || word.size() >= digest_size_min))
        return {};
    const bool is_numbered = std::ranges::all_of(word.substr(letters),
                                                 [](char it) { return is_digit(it) || it == '_'; });
    return is_numbered ? word.substr(0, letters) : std::string_view{};
}

bool is_comparison(char byte) { return byte == '<' || byte == '>' || byte == '=' || byte == '!'; }

/// Source text without its layout and its comment. Its string literals are messages. A number
/// elsewhere is part of a condition (`assert x == 1`) only if `keeps_numbers`.
std::string stable_code(std::string_view code, bool keeps_numbers) {
    std::string text;
    while (!code.empty() && !code.starts_with(" //") && !code.starts_with(" # ")) {
        const char first = code.front();
        const std::size_t closing = first == '"' || first == '\'' ? code.find(first, 1) : code.npos;
        std::size_t size = std::max<std::size_t>(1, span_of(code, is_word_byte));
        if (closing != code.npos) {
            size = closing + 1;
            text += '"' + stable_words(code.substr(1, closing - 1)) + '"';
        } else if (first != ' ' && first != '\t' && (keeps_numbers || !is_digit(first))) {
            text += code.substr(0, size);
        }
        code.remove_prefix(size);
    }
    return text;
}

std::string stable_statement(const source_place& place) {
    constexpr std::array marks{"assert", "expect", "require", "check"};
    const std::string text = lower_case(place.statement);
    return stable_code(place.statement, std::ranges::any_of(marks, [&](const char* it) {
                           return text.find(it) != text.npos;
                       }));
}

// ---- errors ----

std::string_view base_name_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

std::string joined_parts(std::vector<std::string> parts, std::string_view separator) {
    std::erase(parts, "");
    return joined(parts, separator);
}

std::string stable_text(const reported_error& error) {
    if (error.format == backtrace_format) return error.format;
    const auto place_text = [](const source_place& it) {
        return joined_parts({it.function, stable_words(base_name_of(it.file))}, " in ");
    };
    return joined_parts(
        {error.test, error.type, stable_words(error.message), stable_code(error.assertion, true),
         joined_names(error.frames, place_text)},
        " | ");
}

std::string frame_in_words(const source_place& place) {
    std::string position(base_name_of(place.file));
    if (place.line != 0) position += ":" + std::to_string(place.line);
    if (place.function.empty()) return position;
    return position.empty() ? place.function : place.function + " (" + position + ")";
}

std::string error_in_words(const reported_error& error) {
    const std::string condition = error.assertion.empty() ? "" : "`" + error.assertion + "`";
    std::string text = joined_parts(
        {error.type, condition, joined_parts({error.message, error.details}, " ")}, ": ");
    if (!error.frames.empty()) {
        text = joined_parts({text, error.frames.front().function.empty() ? "at" : "in",
                             joined_names(error.frames, frame_in_words, ", called by ")},
                            " ");
    }
    if (error.is_cause) return "caused by " + text;
    return error.test.empty() ? text : joined_parts({error.test + " fails", text}, ": ");
}

}  // namespace

std::string stable_words(std::string_view message) {
    std::vector<std::string_view> words;
    bool follows_number = false;
    while (!message.empty()) {
        std::size_t size = random_name_size(message);
        if (size == 0 && is_word_byte(message.front())) {
            size = span_of(message, is_word_byte);
            std::string_view word = stable_part(message.substr(0, size));
            if (follows_number && word.ends_with('s')) word.remove_suffix(1);  // 1 item, 2 items
            follows_number = is_digit(message.front());
            // A list of values may have any length.
            if (!word.empty() && (words.empty() || words.back() != word)) words.push_back(word);
        } else if (size == 0 && is_comparison(message.front())) {
            size = span_of(message, is_comparison);
            words.push_back(message.substr(0, size));
        }
        message.remove_prefix(std::max<std::size_t>(size, 1));
    }
    return joined(words, " ");
}

std::uint64_t digest_of_error(const reported_error& error) {
    return name_hash(stable_text(error) + joined_names(error.frames, stable_statement));
}

failure_identity identity_of(const program_failure& failure) {
    // Sets, because tests run in any order, and a loop repeats its failure any number of times.
    std::set<std::string> texts;
    std::set<std::string> statements;
    std::set<std::string> lines;
    bool has_test = false;
    for (const reported_error& each : failure.errors) {
        texts.insert(stable_text(each));
        has_test = has_test || !each.test.empty();
        for (const source_place& place : each.frames) {
            statements.insert(each.format == backtrace_format ? place.function
                                                              : stable_statement(place));
            if (place.line != 0) lines.insert(std::to_string(place.line));
        }
    }
    for (const std::string& each : failure.lines) texts.insert(stable_words(each));
    if (failure.omitted_digest != 0) texts.insert(to_hex(failure.omitted_digest));
    texts.erase("");
    statements.erase("");
    // Some test runners exit with the number of failed assertions.
    const std::string code =
        failure.exit_code && !has_test ? "code " + std::to_string(*failure.exit_code) : "";
    // If a program has given no reason, only its name sets it apart from others.
    // A backtrace is no reason, because it may lack symbols.
    const bool has_reason =
        std::ranges::any_of(texts, [](const std::string& it) { return it != backtrace_format; });
    const std::string name = has_reason ? "" : stable_words(failure.program);
    return {joined_parts({failure.signal, code, name, joined(texts, "\n")}, "\n"),
            joined(statements, "\n"), joined(lines, "\n")};
}

bool same_identity(const failure_identity& left, const failure_identity& right) {
    const auto agree = [](const std::string& one, const std::string& other) {
        return one.empty() || other.empty() || one == other;
    };
    return left.text == right.text && agree(left.statements, right.statements) &&
           agree(left.lines, right.lines);
}

std::string_view to_text(program_defect defect) {
    constexpr std::array<std::string_view, 5> names{"none", "heap", "stack", "sanitizer",
                                                    "runtime"};
    return names.at(static_cast<std::size_t>(defect));
}

std::string errors_text(const std::vector<reported_error>& errors) {
    constexpr std::size_t named_max = 3;
    constexpr std::size_t bytes_max = 600;
    std::string text;
    for (std::size_t index = 0; index < std::min(errors.size(), named_max); ++index) {
        // A backtrace is only the place of what precedes it.
        if (index != 0) text += errors[index].format == backtrace_format ? " " : "; ";
        text += without_controls(error_in_words(errors[index]), bytes_max);
    }
    if (errors.size() <= named_max) return text;
    return text + "; and " + counted(errors.size() - named_max, "other error");
}

}  // namespace partita
