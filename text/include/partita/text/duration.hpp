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

/// A unit, such as `ms`, and its size as a multiple of the smallest unit.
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

/// Consumes a leading quantity such as `1500ms` or `1.5s` and returns it in the smallest unit.
/// Returns nullopt, with `text` unchanged, unless that is an integer of at most `maximum`.
[[nodiscard]] std::optional<std::uint64_t> take_quantity(std::string_view& text,
                                                         std::span<const quantity_unit> units,
                                                         std::uint64_t maximum);
/// Formats a quantity in the largest exact unit. Requires: the first unit has size 1.
[[nodiscard]] std::string quantity_text(std::uint64_t quantity,
                                        std::span<const quantity_unit> units);

/// `1500ms`, `1.5s`, `250us`, `7ns`, `3m`, `1h`: a number and a unit. The printed form uses the
/// largest exact unit, and `0s` for zero. Range: 0 to 2^63 - 1 nanoseconds.
[[nodiscard]] std::string to_text(std::chrono::nanoseconds);
[[nodiscard]] result<std::chrono::nanoseconds> parse_duration(std::string_view);

}  // namespace partita
