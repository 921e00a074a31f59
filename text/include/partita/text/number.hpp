#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace partita {

[[nodiscard]] constexpr bool is_digit(char byte) { return byte >= '0' && byte <= '9'; }

/// Parses all of `text` as a decimal number in [minimum, maximum]. Signed types allow a `-`.
template <typename Number = std::uint64_t>
[[nodiscard]] std::optional<Number> parse_number(
    std::string_view text, Number minimum = std::numeric_limits<Number>::lowest(),
    Number maximum = std::numeric_limits<Number>::max()) {
    Number number = 0;
    const char* const end = text.data() + text.size();
    const auto [stop, status] = std::from_chars(text.data(), end, number);
    const bool is_number = status == std::errc{} && stop == end;
    return is_number && number >= minimum && number <= maximum ? std::optional(number)
                                                               : std::nullopt;
}

/// `4,096`.
[[nodiscard]] std::string grouped(std::uint64_t number);
/// `1 fault`, `4,096 faults`.
[[nodiscard]] std::string counted(std::uint64_t number, const std::string& noun);

inline constexpr std::string_view hex_digits = "0123456789abcdef";

/// Returns 16 lower-case hexadecimal digits, the format of all printed and stored hashes.
[[nodiscard]] std::string to_hex(std::uint64_t number);
/// Returns two digits per byte.
[[nodiscard]] std::string to_hex(std::span<const std::byte> bytes);

/// Whether a text is `length` lower-case hexadecimal digits.
[[nodiscard]] bool is_hex(std::string_view text, std::size_t length);
/// One to sixteen hexadecimal digits of either case.
[[nodiscard]] std::optional<std::uint64_t> parse_hex(std::string_view text);
/// Undoes to_hex of bytes.
[[nodiscard]] std::optional<std::vector<std::byte>> parse_hex_bytes(std::string_view text);

}  // namespace partita
