#include <partita/text/secrets.hpp>

#include <algorithm>
#include <array>
#include <set>

#include <partita/text/hash.hpp>
#include <partita/text/json.hpp>
#include <partita/text/label_word.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

#include "secret_forms.hpp"

namespace partita {
namespace {

using detail::is_letter_or_digit;
using detail::is_small_letter;
using detail::secret_form;

constexpr std::string_view mark_start = "{secret:";
constexpr std::size_t mark_bytes_max = 256;

// ---- forms ----

std::string url_encoded(std::string_view value) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string text;
    for (const char each : value) {
        const auto byte = static_cast<unsigned char>(each);
        if (is_letter_or_digit(each) || std::string_view("_-.~").find(each) != std::string::npos) {
            text += each;
        } else {
            text += {'%', digits[byte / digits.size()], digits[byte % digits.size()]};
        }
    }
    return text;
}

/// The letters of base64 that depend only on the value, if `shift` bytes of a group precede it.
std::string base64_within(std::string_view value, std::size_t shift) {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    constexpr std::size_t letter_bits = 6;
    constexpr std::size_t byte_bits = 8;
    std::string text;
    const std::size_t first = (letter_bits - shift * byte_bits % letter_bits) % letter_bits;
    for (std::size_t bit = first; bit + letter_bits <= value.size() * byte_bits;) {
        std::size_t index = 0;
        for (const std::size_t end = bit + letter_bits; bit < end; ++bit) {
            const auto byte = static_cast<unsigned char>(value[bit / byte_bits]);
            index = 2 * index + ((byte >> (byte_bits - 1 - bit % byte_bits)) & 1U);
        }
        text += letters[index];
    }
    return text;
}

/// The password of `postgres://user:password@host`, which a client sends by itself.
std::string password_in(std::string_view value) {
    const std::size_t host = value.find("://");
    const std::size_t end = value.rfind('@');
    const std::size_t colon = host == value.npos ? host : value.find(':', host + 1);
    return std::string(end != value.npos && colon < end ? value.substr(colon + 1, end - colon - 1)
                                                        : "");
}

std::string json_escaped(std::string_view value) {
    const std::string quoted = json_quoted(value);
    return quoted.substr(1, quoted.size() - 2);
}

std::string xml_escaped(std::string_view value) {
    const std::map<char, std::string_view> entities{
        {'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'"', "&quot;"}};
    std::string text;
    for (const char& each : value)
        text += entities.contains(each) ? entities.at(each) : std::string_view(&each, 1);
    return text;
}

/// As Python shows a text that has both kinds of quotes.
std::string python_escaped(std::string_view value) {
    std::string text;
    for (const char each : escaped(value)) text += each == '\'' ? "\\'" : std::string(1, each);
    return text;
}

/// As pytest has a parameter in the name of a test.
std::string ascii_escaped(std::string_view value) {
    std::string text;
    while (!value.empty()) {
        const utf8_letter character = first_letter(value);
        if (character.size <= 1) {
            text += value.front() == ' ' ? " " : escaped(value.substr(0, 1));
        } else {
            const std::size_t digits = character.code <= 0xff     ? 2
                                       : character.code <= 0xffff ? 4
                                                                  : 8;
            const std::string hex = to_hex(character.code);
            text += (digits == 2   ? "\\x"
                     : digits == 4 ? "\\u"
                                   : "\\U") +
                    hex.substr(hex.size() - digits);
        }
        value.remove_prefix(std::max<std::size_t>(character.size, 1));
    }
    return text;
}

std::string in_capitals(std::string_view value) {
    std::string text(value);
    for (char& each : text) {
        if (is_small_letter(each)) each = static_cast<char>(each - 'a' + 'A');
    }
    return text;
}

/// Shorter encodings occur by chance, and the others are not the value.
constexpr std::size_t encoding_bytes_min = 4;
constexpr std::size_t variant_bytes_min = 8;
constexpr std::array all_forms{
    secret_form{"", [](std::string_view it) { return std::string(it); }},
    secret_form{"~password", password_in}, secret_form{"~url", url_encoded},
    secret_form{"~json", json_escaped}, secret_form{"~xml", xml_escaped},
    secret_form{"~label", label_word}, secret_form{"~escaped", escaped},
    secret_form{"~legible", legible}, secret_form{"~python", python_escaped},
    secret_form{"~ascii", ascii_escaped},
    // As in the identity of a failure.
    secret_form{"~words", stable_words, variant_bytes_min},
    secret_form{"~capitals", in_capitals, variant_bytes_min},
    secret_form{"~base64", [](std::string_view it) { return base64_within(it, 0); },
                encoding_bytes_min},
    secret_form{"~base64-1", [](std::string_view it) { return base64_within(it, 1); },
                encoding_bytes_min},
    secret_form{"~base64-2", [](std::string_view it) { return base64_within(it, 2); },
                encoding_bytes_min}};

// ---- marks ----

struct parsed_mark {
    std::size_t size = 0;  ///< of the mark itself
    std::string_view name{};
    const secret_form* form = nullptr;
    std::size_t offset = 0;
    std::size_t count = std::string::npos;
};

/// The mark with which the text begins.
std::optional<parsed_mark> mark_in(std::string_view text) {
    if (!text.starts_with(mark_start)) return std::nullopt;
    const std::size_t end = text.substr(0, mark_bytes_max).find('}');
    if (end == text.npos) return std::nullopt;
    const std::string_view body = text.substr(mark_start.size(), end - mark_start.size());
    const std::string_view label = body.substr(0, body.find(':'));
    parsed_mark mark{.size = end + 1, .name = label.substr(0, label.find('~'))};
    mark.form = std::ranges::find(all_forms, label.substr(mark.name.size()), &secret_form::suffix);
    const auto is_in_name = [](char it) {
        return is_letter_or_digit(it) || it == '_' || it == '-' || it == '.';
    };
    if (mark.name.empty() || !std::ranges::all_of(mark.name, is_in_name) ||
        mark.form == all_forms.end())
        return std::nullopt;
    if (label.size() == body.size()) return mark;
    const std::string_view range = body.substr(label.size() + 1);
    const std::size_t colon = range.find(':');
    const auto offset = parse_number(range.substr(0, colon));
    const auto count = colon == range.npos ? std::nullopt : parse_number(range.substr(colon + 1));
    if (!offset || !count) return std::nullopt;
    mark.offset = *offset;
    mark.count = *count;
    return mark;
}

/// Follows the braces between two strings of JSON. Each open object has its latest key.
void follow_objects(std::string_view between, std::vector<std::string>& keys) {
    for (const char each : between) {
        if (each == '{') keys.emplace_back();
        if (each == '}' && !keys.empty()) keys.pop_back();
    }
}

std::string with_values(std::string_view text, const secret_values& values) {
    std::string plain;
    for (auto place = text.find(mark_start); place != text.npos; place = text.find(mark_start)) {
        const std::optional<parsed_mark> mark = mark_in(text.substr(place));
        const auto value = mark ? values.find(std::string(mark->name)) : values.end();
        if (!mark || value == values.end()) {
            plain += text.substr(0, place + 1);
            text.remove_prefix(place + 1);
            continue;
        }
        const std::string form = mark->form->of(value->second);
        plain += text.substr(0, place);
        plain.append(form, std::min(mark->offset, form.size()), mark->count);
        text.remove_prefix(place + mark->size);
    }
    return plain.append(text);
}

}  // namespace

std::string mark_of(std::string_view name) { return std::string(mark_start).append(name) + "}"; }

std::vector<std::string> marked_names(std::string_view text) {
    std::set<std::string> names;
    for (auto place = text.find(mark_start); place != text.npos;
         place = text.find(mark_start, place + 1)) {
        if (const auto mark = mark_in(text.substr(place))) names.emplace(mark->name);
    }
    return {names.begin(), names.end()};
}

std::string unmasked(std::string_view text, const secret_values& values) {
    if (text.find(mark_start) == text.npos) return std::string(text);
    return detail::with_changed_strings(
        text,
        [&](std::string_view it, std::span<const std::string>) { return with_values(it, values); });
}

std::string digest_of_secret(std::string_view name, std::string_view value) {
    constexpr std::size_t digits = 2;
    return to_hex(mix_bits(name_hash(value, mix_bits(name_hash(name))))).substr(0, digits);
}

// ---- for the other sources ----

bool detail::is_small_letter(char it) { return it >= 'a' && it <= 'z'; }

bool detail::is_letter_or_digit(char it) {
    return is_small_letter(it) || is_digit(it) || (it >= 'A' && it <= 'Z');
}

std::span<const secret_form> detail::secret_forms() { return all_forms; }

std::size_t detail::mark_size_in(std::string_view text) {
    const std::optional<parsed_mark> mark = mark_in(text);
    return mark ? mark->size : 0;
}

std::string detail::with_changed_strings(std::string_view text, const string_change& change) {
    if (!text.starts_with("{\"") && !text.starts_with("[{") && !text.starts_with("[\""))
        return change(text, {});
    std::string result;
    std::vector<std::string> keys;
    while (!text.empty()) {
        const std::string_view between = text.substr(0, text.find('"'));
        const bool is_syntax =
            between.find_first_not_of("{}[]:,+-.0123456789 \naeflnrstu") == between.npos;
        result += is_syntax ? std::string(between) : change(between, {});
        follow_objects(between, keys);
        text.remove_prefix(between.size());
        std::size_t end = 1;
        while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
        if (end >= text.size()) return result + change(text, {});
        const std::string_view quoted = text.substr(0, end + 1);
        std::string content(quoted.substr(1, end - 1));
        if (content.find('\\') != std::string::npos) {
            content =
                read_json(quoted, "", {.bytes_max = quoted.size()}, [](const json_reader& it) {
                    return it.text();
                }).value_or(content);
        }
        text.remove_prefix(quoted.size());
        std::string changed = content;
        if (!text.starts_with(':')) {
            changed = change(content, keys);
        } else {
            if (!keys.empty()) keys.back() = content;
            const bool is_own_key =
                content.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-./: ") == content.npos;
            if (!is_own_key) changed = change(content, {});
        }
        result += changed == content ? std::string(quoted) : json_quoted(changed);
    }
    return result;
}

}  // namespace partita
