#include <partita/text/quote.hpp>

#include <algorithm>

#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/text/utf8.hpp>

namespace partita {
namespace {

constexpr std::size_t shown_bytes_max = 40;

// Escape characters and their values, at matching indexes.
constexpr std::string_view escape_letters = "\"\\nt";
constexpr std::string_view escape_meanings = "\"\\\n\t";

/// Escapes each byte of malformed UTF-8 and of characters that `is_allowed` rejects.
std::string with_escapes(std::string_view bytes, bool (*is_allowed)(char32_t)) {
    std::string text;
    text.reserve(bytes.size() + 2);
    while (!bytes.empty()) {
        const utf8_letter character = first_letter(bytes);
        const bool is_literal = character.size > 0 && is_allowed(character.code);
        const std::size_t size = is_literal ? character.size : 1;
        const std::size_t index = escape_meanings.find(bytes.front());
        if (is_literal) {
            text += bytes.substr(0, size);
        } else if (index != std::string_view::npos) {
            text += {'\\', escape_letters[index]};
        } else {
            text += hex_escape(bytes.front());
        }
        bytes.remove_prefix(size);
    }
    return text;
}

bool is_literal_in_quotes(char32_t code) { return is_legible(code) && code != '"' && code != '\\'; }

bool is_legible_in_lines(char32_t code) { return is_legible(code) || code == '\n' || code == '\t'; }

std::string shell_word(const std::string& word) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_=./:,+@%";
    if (!word.empty() && word.find_first_not_of(plain) == std::string::npos) return word;
    std::string text = "'";
    for (const char character : word) text += character == '\'' ? "'\\''" : std::string{character};
    return text + "'";
}

std::string legible_shell_word(const std::string& word) {
    if (legible_lines(word) == word) return shell_word(word);
    const auto is_literal = [](char32_t code) {
        return is_legible(code) && code != '\\' && code != '\'';
    };
    return "$'" + with_escapes(word, is_literal) + "'";
}

}  // namespace

bool is_legible(char32_t code) {
    if (code < 0xa0) return code >= 0x20 && code < 0x7f;
    const bool invisible = (code >= 0x200b && code <= 0x200f) || code == 0xfeff;
    const bool directional =
        code == 0x061c || (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
    return !invisible && !directional && code != 0xfffe && code != 0xffff;
}

std::string legible(std::string_view bytes) { return with_escapes(bytes, is_legible); }

std::string legible_lines(std::string_view bytes) {
    return with_escapes(bytes, is_legible_in_lines);
}

std::string legible_command(const std::vector<std::string>& words) {
    return joined_names(words, legible_shell_word, " ");
}

std::string in_quotes(std::string_view word) {
    return '"' + with_escapes(word, is_literal_in_quotes) + '"';
}

std::string shown(std::string_view word) {
    const std::string safe = masked_output(word);
    word = safe;
    if (word.size() <= shown_bytes_max) return in_quotes(word);
    // Cutting inside a character would show its first bytes as escapes.
    std::size_t end = 0;
    for (std::size_t next = 0; next <= shown_bytes_max;) {
        end = next;
        next += std::max<std::size_t>(first_letter(word.substr(next)).size, 1);
    }
    std::string text = in_quotes(word.substr(0, end));
    return text.insert(text.size() - 1, "...");
}

std::string escaped(std::string_view bytes) {
    std::string text =
        with_escapes(bytes, [](char32_t code) { return is_legible(code) && code != '\\'; });
    if (text.ends_with(' ')) text.replace(text.size() - 1, 1, hex_escape(' '));
    if (text.starts_with(' ')) text.replace(0, 1, hex_escape(' '));
    return text;
}

tl::expected<std::string, std::size_t> unescaped(std::string_view text) {
    std::string bytes;
    bytes.reserve(text.size());
    for (std::size_t offset = 0; offset < text.size();) {
        if (text[offset] != '\\') {
            bytes += text[offset++];
            continue;
        }
        const std::size_t size = take_escape(text.substr(offset), bytes);
        if (size == 0) return tl::unexpected<std::size_t>(offset);
        offset += size;
    }
    return bytes;
}

std::size_t take_escape(std::string_view text, std::string& bytes) {
    if (text.size() < 2 || text[0] != '\\') return 0;
    const std::size_t index = escape_letters.find(text[1]);
    if (index != std::string_view::npos) {
        bytes += escape_meanings[index];
        return 2;
    }
    const auto byte =
        text[1] == 'x' && text.size() >= 4 ? parse_hex(text.substr(2, 2)) : std::nullopt;
    if (!byte) return 0;
    bytes += static_cast<char>(*byte);
    return 4;
}

std::string hex_escape(char character) {
    const auto byte = static_cast<unsigned char>(character);
    return {'\\', 'x', hex_digits[byte >> 4U], hex_digits[byte & 15U]};
}

std::string without_controls(std::string_view text, std::size_t bytes_max) {
    std::string line;
    while (!text.empty()) {
        const std::size_t size = std::max<std::size_t>(first_letter(text).size, 1);
        const std::string character = legible(text.substr(0, size));
        if (line.size() + character.size() > bytes_max) break;
        line += character;
        text.remove_prefix(size);
    }
    return line;
}

std::string shell_line(const std::vector<std::string>& words) {
    return joined_names(words, shell_word, " ");
}

}  // namespace partita
