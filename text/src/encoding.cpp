#include <partita/text/encoding.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <climits>
#include <optional>

#include <partita/text/utf8.hpp>

namespace partita {
namespace {

struct encoding {
    std::string_view name;
    std::size_t unit_bytes = 1;
    std::endian order = std::endian::little;
};

constexpr encoding utf_8{"UTF-8"};
constexpr encoding windows_1252{"Windows-1252"};
constexpr encoding utf_16_little{"UTF-16LE", sizeof(char16_t), std::endian::little};
constexpr encoding utf_16_big{"UTF-16BE", sizeof(char16_t), std::endian::big};
constexpr encoding utf_32_little{"UTF-32LE", sizeof(char32_t), std::endian::little};
constexpr encoding utf_32_big{"UTF-32BE", sizeof(char32_t), std::endian::big};

/// True if there are bytes above 127, and most of them are not UTF-8.
bool is_windows_1252(std::string_view bytes) {
    std::size_t valid = 0;
    std::size_t invalid = 0;
    while (!bytes.empty()) {
        if (bytes.front() == '\0') return false;
        const std::size_t size = first_letter(bytes).size;
        valid += size > 1 ? 1 : 0;
        invalid += size == 0 ? 1 : 0;
        bytes.remove_prefix(std::max<std::size_t>(size, 1));
    }
    return invalid > valid;
}

encoding detect_encoding(std::string_view bytes) {
    std::string shape(bytes.substr(0, 4));  // `0` for a zero byte, `a` for ASCII
    for (char& each : shape) {
        if (static_cast<unsigned char>(each) < 0x80) each = each == '\0' ? '0' : 'a';
    }
    const bool little_endian_mark = shape.starts_with("\xff\xfe");
    if (shape == "a000" || (little_endian_mark && shape.ends_with("00"))) return utf_32_little;
    if (shape == "000a" || shape == "00\xfe\xff") return utf_32_big;
    if (shape == "a0a0" || little_endian_mark) return utf_16_little;
    if (shape == "0a0a" || shape.starts_with("\xfe\xff")) return utf_16_big;
    return !bytes.starts_with(byte_order_mark) && is_windows_1252(bytes) ? windows_1252 : utf_8;
}

// iconv is not used: it loads a library of the computer for each of these encodings.

/// Returns the first character of Windows-1252, or nullopt for a byte that has none.
std::optional<char32_t> take_windows_1252(std::string_view& bytes) {
    // Only these bytes differ from their code points.
    constexpr unsigned first_special = 0x80;
    constexpr std::array<char16_t, 32> special{
        0x20ac, 0,      0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0,      0x017d, 0,      0,      0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0,      0x017e, 0x0178};
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    if (byte < first_special || byte >= first_special + special.size()) return byte;
    const char32_t code = special.at(byte - first_special);
    return code == 0 ? std::nullopt : std::optional(code);
}

/// Returns the first code unit, or nullopt if the input ends within it.
std::optional<char32_t> take_unit(std::string_view& bytes, std::size_t size, std::endian order) {
    if (bytes.size() < size) return std::nullopt;
    char32_t unit = 0;
    for (std::size_t index = 0; index < size; ++index) {
        const char byte = bytes[order == std::endian::big ? index : size - 1 - index];
        unit = (unit << CHAR_BIT) | static_cast<unsigned char>(byte);
    }
    bytes.remove_prefix(size);
    return unit;
}

/// Returns the first character of UTF-16 or UTF-32, or nullopt if it is malformed.
std::optional<char32_t> take_unicode(std::string_view& bytes, std::size_t size, std::endian order) {
    constexpr char32_t first_high = 0xd800;
    constexpr char32_t first_low = 0xdc00;
    constexpr char32_t last_low = 0xdfff;
    constexpr char32_t first_pair = 0x10000;
    constexpr char32_t code_max = 0x10ffff;
    constexpr int surrogate_bits = 10;
    const auto unit = take_unit(bytes, size, order);
    if (!unit || *unit > code_max) return std::nullopt;
    if (*unit < first_high || *unit > last_low) return unit;
    if (size != sizeof(char16_t) || *unit >= first_low) return std::nullopt;
    const auto low = take_unit(bytes, size, order);
    if (!low || *low < first_low || *low > last_low) return std::nullopt;
    return first_pair + ((*unit - first_high) << surrogate_bits) + (*low - first_low);
}

result<std::string> to_utf8(std::string_view bytes, const encoding& source) {
    std::string text;
    while (!bytes.empty()) {
        const auto code = source.unit_bytes == 1
                              ? take_windows_1252(bytes)
                              : take_unicode(bytes, source.unit_bytes, source.order);
        if (!code) {
            return fail(error_code::bad_input,
                        "line " + std::to_string(std::ranges::count(text, '\n') + 1) +
                            " is neither UTF-8 nor " + std::string(source.name));
        }
        append_utf8(text, *code);
    }
    return text;
}

}  // namespace

result<decoded_text> decode_text(std::string bytes) {
    const encoding source = detect_encoding(bytes);
    if (source.name != utf_8.name) {
        auto text = to_utf8(bytes, source);
        if (!text) return tl::unexpected(text.error());
        bytes = std::move(*text);
    }
    bytes.erase(0, bytes.size() - without_mark(bytes).size());
    if (bytes.find('\n') == std::string::npos) std::ranges::replace(bytes, '\r', '\n');
    return decoded_text{std::move(bytes), source.name};
}

std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& each : lower) {
        if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
    }
    return lower;
}

}  // namespace partita
