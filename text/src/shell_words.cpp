#include <partita/text/shell_words.hpp>

#include <algorithm>
#include <optional>
#include <utility>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace {

char take_character(std::string_view& text) {
    const char character = text.front();
    text.remove_prefix(1);
    return character;
}

/// Consumes a quoted string after its opening quote. Returns nullopt unless it ends on this line.
std::optional<std::string> take_quoted(std::string_view& text, char quote) {
    std::string content;
    while (!text.empty() && text.front() != '\n' && text.front() != '\0') {
        const bool is_escape =
            quote == '"' && (text.starts_with("\\\"") || text.starts_with("\\\\"));
        const char character = take_character(text);
        if (character == quote) return content;
        content += is_escape ? take_character(text) : character;
    }
    return std::nullopt;
}

/// Without a backslash in its quotes, `$'a'` is `$a`, as in the files of earlier releases.
bool has_quoted_escape(std::string_view text) {
    const std::size_t end = text.find_first_of("\\'\n", 1);
    return text.starts_with('\'') && end != text.npos && text[end] == '\\';
}

/// The same for `$'...'`, in which a backslash begins an escape.
std::optional<std::string> take_escaped(std::string_view& text) {
    std::string content;
    while (!text.empty() && text.front() != '\n' && text.front() != '\0') {
        if (text.starts_with("\\'")) {
            text.remove_prefix(1);
            content += take_character(text);
        } else if (const std::size_t size =
                       text.starts_with('\\') ? take_escape(text, content) : 0) {
            text.remove_prefix(size);
        } else if (const char character = take_character(text); character != '\'') {
            content += character;
        } else {
            return content;
        }
    }
    return std::nullopt;
}

}  // namespace

std::string one_line_of(const std::vector<std::string>& words) {
    const auto spelling = [](const std::string& word) {
        if (legible(word) == word && word.find('\n') == std::string::npos)
            return shell_line({word});
        std::string text = "$'";
        for (const char each : escaped(word)) text += each == '\'' ? "\\'" : std::string{each};
        return text + "'";
    };
    return joined_names(words, spelling, " ");
}

result<std::vector<std::vector<spelled_word>>> spelled_words(std::string_view text,
                                                             std::string_view source) {
    std::vector<std::vector<spelled_word>> lines;
    std::size_t number = 1;
    bool in_line = false;             // lines.back() is unfinished
    bool in_word = false;             // and so is its last word
    const char* piece = text.data();  // where the present character or quoted string begins
    const auto append = [&](std::string_view content, bool is_quoted) {
        if (!std::exchange(in_line, true)) lines.emplace_back();
        if (!std::exchange(in_word, true)) lines.back().push_back({number});
        spelled_word& word = lines.back().back();
        word.text += content;
        word.spelling.append(piece, text.data());
        word.unquoted += is_quoted ? std::string(content.size(), ' ') : std::string(content);
    };
    const auto expected = [&](const std::string& expectation) {
        return fail(error_code::bad_input, std::string(source) + ":" + std::to_string(number) +
                                               ": expected " + expectation);
    };
    while (!text.empty()) {
        piece = text.data();
        char character = take_character(text);
        const bool is_escaped = character == '\\';
        if (is_escaped) {
            if (text.starts_with('\r')) text.remove_prefix(1);
            if (text.empty()) return expected("a character after the backslash");
            character = take_character(text);
        }
        if (character == '\0') return expected("text, found a null byte");
        if (character == '\n') ++number;
        if (is_escaped) {
            if (character != '\n') append({&character, 1}, true);
        } else if (character == '\n') {
            in_line = in_word = false;
        } else if (character == ' ' || character == '\t' || character == '\r') {
            in_word = false;
        } else if (character == '#' && !in_word) {
            text.remove_prefix(std::min(text.find('\n'), text.size()));
        } else if (character == '$' && !in_word && has_quoted_escape(text)) {
            text.remove_prefix(1);
            const auto content = take_escaped(text);
            if (!content) return expected("a closing ' on this line");
            if (content->find('\0') != std::string::npos)
                return expected("text, found a null byte");
            append(*content, true);
        } else if (character == '\'' || character == '"') {
            const auto content = take_quoted(text, character);
            if (!content) return expected(std::string("a closing ") + character + " on this line");
            append(*content, true);
        } else {
            append({&character, 1}, false);
        }
    }
    return lines;
}

result<std::vector<word_line>> shell_words(std::string_view text, std::string_view source) {
    const auto spelled = spelled_words(text, source);
    if (!spelled) return tl::unexpected(spelled.error());
    std::vector<word_line> lines;
    for (const std::vector<spelled_word>& words : *spelled) {
        lines.push_back({words.front().line, {}});
        for (const spelled_word& each : words) lines.back().words.push_back(each.text);
    }
    return lines;
}

}  // namespace partita
