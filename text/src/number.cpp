#include <partita/text/number.hpp>

#include <algorithm>

namespace partita {

std::string grouped(std::uint64_t number) {
    std::string digits = std::to_string(number);
    for (std::size_t index = digits.size(); index > 3; index -= 3) digits.insert(index - 3, 1, ',');
    return digits;
}

std::string counted(std::uint64_t number, const std::string& noun) {
    return grouped(number) + " " + noun + (number == 1 ? "" : "s");
}

std::string to_hex(std::uint64_t number) {
    std::string text(16, '0');
    for (std::size_t index = 16; index-- > 0; number >>= 4U) text[index] = hex_digits[number & 15U];
    return text;
}

std::string to_hex(std::span<const std::byte> bytes) {
    std::string text;
    text.reserve(2 * bytes.size());
    for (const std::byte each : bytes) {
        text += hex_digits[std::to_integer<std::size_t>(each) >> 4U];
        text += hex_digits[std::to_integer<std::size_t>(each) & 15U];
    }
    return text;
}

bool is_hex(std::string_view text, std::size_t length) {
    return text.size() == length && text.find_first_not_of(hex_digits) == std::string_view::npos;
}

std::optional<std::uint64_t> parse_hex(std::string_view text) {
    std::uint64_t number = 0;
    const char* const end = text.data() + text.size();
    const auto [stop, status] = std::from_chars(text.data(), end, number, 16);
    return status == std::errc{} && stop == end ? std::optional(number) : std::nullopt;
}

std::optional<std::vector<std::byte>> parse_hex_bytes(std::string_view text) {
    if (text.size() % 2 != 0 || !is_hex(text, text.size())) return std::nullopt;
    std::vector<std::byte> bytes;
    bytes.reserve(text.size() / 2);
    for (; !text.empty(); text.remove_prefix(2)) {
        bytes.push_back(static_cast<std::byte>(*parse_hex(text.substr(0, 2))));
    }
    return bytes;
}

}  // namespace partita
