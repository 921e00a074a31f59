#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <partita/text/result.hpp>

namespace partita {

/// A unit in which quantities are written, `ms`, and how much of the smallest one it is.
struct quantity_unit {
    std::string_view name;
    std::uint64_t size;
};

/// Smallest first, so that the unit before another is the next finer one.
inline constexpr std::array<quantity_unit, 6> duration_units{{{"ns", 1},
                                                              {"us", 1'000},
                                                              {"ms", 1'000'000},
                                                              {"s", 1'000'000'000},
                                                              {"m", 60'000'000'000},
                                                              {"h", 3'600'000'000'000}}};

/// The index of a unit by its name.
[[nodiscard]] std::optional<std::size_t> unit_named(std::string_view name,
                                                    std::span<const quantity_unit> units);

/// Takes a quantity such as `1500ms` or `1.5s` off the front of a text, and returns it in the
/// smallest unit. Nothing, with the text unchanged, unless that is an integer of at most `most`.
[[nodiscard]] std::optional<std::uint64_t> take_quantity(std::string_view& text,
                                                         std::span<const quantity_unit> units,
                                                         std::uint64_t most);
/// A quantity in the largest unit that loses nothing. Requires: the first unit is 1.
[[nodiscard]] std::string quantity_text(std::uint64_t quantity,
                                        std::span<const quantity_unit> units);

/// `1500ms`, `1.5s`, `250us`, `7ns`, `3m`, `1h`: a number and a unit. The printed form uses the
/// largest unit that loses nothing, and `0s` for none. Range: 0 to 2^63 - 1 nanoseconds.
[[nodiscard]] std::string to_text(std::chrono::nanoseconds);
[[nodiscard]] result<std::chrono::nanoseconds> parse_duration(std::string_view);

}  // namespace partita
