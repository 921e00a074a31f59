#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace partita {

/// A code point and its encoded size, 1 to 4 bytes.
struct utf8_letter {
    char32_t code = 0;
    std::size_t size = 0;
};

/// Decodes the first code point. The size is 0 if `text` is empty or malformed (Unicode 15, table
/// 3-7: overlong forms, surrogates, values above U+10FFFF).
[[nodiscard]] utf8_letter first_letter(std::string_view text);

/// Whether all of a text is well-formed.
[[nodiscard]] bool is_utf8(std::string_view text);

/// Appends a code point up to U+10FFFF. A surrogate yields three bytes of invalid UTF-8.
void append_utf8(std::string& text, char32_t code);

/// Whether a byte is an ASCII control: 0x00 to 0x1f, and 0x7f.
[[nodiscard]] constexpr bool is_control(char byte) {
    return static_cast<unsigned char>(byte) < 0x20 || byte == 0x7f;
}

/// Some editors write this at the start of UTF-8 files.
inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// Removes a leading byte order mark, if any.
[[nodiscard]] constexpr std::string_view without_mark(std::string_view text) {
    return text.starts_with(byte_order_mark) ? text.substr(byte_order_mark.size()) : text;
}

}  // namespace partita
