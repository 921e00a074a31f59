#include "decoder.hpp"

#include <algorithm>

#include <partita/text/number.hpp>

namespace partita::detail::requests {
namespace {

bool is_letter(char it) { return (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z'); }

/// A number, or something as long as a digest or a UUID.
bool is_identifier(std::string_view segment) {
    constexpr std::size_t token_bytes_min = 15;
    const auto digits = static_cast<std::size_t>(std::ranges::count_if(segment, partita::is_digit));
    return digits != 0 && (digits == segment.size() || (segment.size() >= token_bytes_min &&
                                                        segment.find('.') == segment.npos));
}

}  // namespace

match match_prefix(std::string_view bytes, std::string_view prefix) {
    if (bytes.starts_with(prefix)) return match::yes;
    return prefix.starts_with(bytes) ? match::undecided : match::no;
}

void append_content(std::string& content, std::string_view bytes) {
    content += bytes.substr(0, content_bytes_max - std::min(content.size(), content_bytes_max));
}

std::uint32_t big_endian(std::string_view bytes) {
    std::uint32_t number = 0;
    for (const char each : bytes) number = number << 8 | static_cast<unsigned char>(each);
    return number;
}

std::string keyword_in(std::string_view text, std::string_view fallback) {
    constexpr std::size_t keyword_bytes_max = 32;
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n("), text.size()));
    const auto is_part = [](char it) {
        return is_letter(it) || partita::is_digit(it) || it == '_' || it == '.' || it == '-';
    };
    std::string word(text.begin(), std::ranges::find_if_not(text, is_part));
    if (word.empty() || !is_letter(word.front()) || word.size() > keyword_bytes_max)
        return std::string(fallback);
    for (char& each : word) each = each >= 'a' ? static_cast<char>(each - 'a' + 'A') : each;
    return word;
}

bool is_idempotent(std::string_view method, std::string_view target) {
    // All libraries for S3 repeat the start of an upload. The first one stays empty, and expires.
    if (method == "POST" && (target.ends_with("?uploads") || target.ends_with("?uploads=")))
        return true;
    constexpr std::array methods{"GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE", "QUERY"};
    return std::ranges::count(methods, method) != 0;
}

std::string path_pattern(std::string_view target) {
    std::string_view rest = target.substr(0, target.find_first_of("?#"));
    std::string pattern;
    for (;;) {
        const std::string_view segment = rest.substr(0, rest.find('/'));
        pattern += is_identifier(segment) ? "*" : segment;
        if (segment.size() == rest.size()) return pattern;
        pattern += '/';
        rest.remove_prefix(segment.size() + 1);
    }
}

}  // namespace partita::detail::requests
