#include <partita/text/utf8.hpp>

#include <array>

namespace partita {
namespace {

/// Returns the sequence length for a lead byte, or 0 if it is invalid.
std::size_t sequence_size(unsigned char first) {
    if (first < 0x80) return 1;
    if (first < 0xc2 || first > 0xf4) return 0;
    return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

bool is_surrogate(char32_t code) { return code >= 0xd800 && code <= 0xdfff; }

}  // namespace

// Hand-written because utfcpp throws an exception for each malformed byte.
utf8_letter first_letter(std::string_view text) {
    if (text.empty()) return {};
    const auto first = static_cast<unsigned char>(text.front());
    const std::size_t size = sequence_size(first);
    if (size <= 1) return {size == 1 ? first : char32_t{0}, size};
    if (text.size() < size) return {};
    char32_t code = first & (0x7fU >> size);
    for (std::size_t index = 1; index < size; ++index) {
        const auto next = static_cast<unsigned char>(text[index]);
        if ((next & 0xc0U) != 0x80) return {};
        code = code << 6U | (next & 0x3fU);
    }
    constexpr std::array<char32_t, 5> minimum{0, 0, 0x80, 0x800, 0x10000};
    if (code < minimum[size] || code > 0x10ffff || is_surrogate(code)) return {};
    return {code, size};
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const std::size_t size = first_letter(text).size;
        if (size == 0) return false;
        text.remove_prefix(size);
    }
    return true;
}

void append_utf8(std::string& text, char32_t code) {
    constexpr std::array<char32_t, 4> lead_bits{0, 0xc0, 0xe0, 0xf0};
    std::size_t remaining = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    text += static_cast<char>(lead_bits[remaining] | code >> 6 * remaining);
    while (remaining-- > 0) text += static_cast<char>(0x80U | (code >> 6 * remaining & 0x3fU));
}

}  // namespace partita
