#include <partita/text/duration.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita {
namespace {

constexpr auto nanoseconds_max =
    static_cast<std::uint64_t>(std::numeric_limits<std::chrono::nanoseconds::rep>::max());

/// Splits a leading quantity such as `1500ms` into number and unit.
std::pair<std::string_view, std::string_view> number_and_unit(std::string_view text) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
    text.remove_prefix(digits.size());
    return {digits, text.substr(0, text.find_first_not_of(letters))};
}

/// Returns `digits` (such as `1.5`) times `size`, if that is an integer of at most `maximum`.
std::optional<std::uint64_t> scaled(std::string_view digits, std::uint64_t size,
                                    std::uint64_t maximum) {
    const std::size_t point = std::min(digits.find('.'), digits.size());
    const auto whole = parse_number<std::uint64_t>(digits.substr(0, point), 0, maximum / size);
    if (!whole || digits.ends_with('.')) return std::nullopt;
    std::uint64_t fraction = 0;
    for (std::size_t index = digits.size() - 1; index > point; --index) {
        if (!is_digit(digits[index])) return std::nullopt;
        fraction += static_cast<std::uint64_t>(digits[index] - '0') * size;
        if (fraction % 10 != 0) return std::nullopt;
        fraction /= 10;
    }
    if (fraction > maximum - *whole * size) return std::nullopt;
    return *whole * size + fraction;
}

}  // namespace

std::optional<std::size_t> unit_named(std::string_view name, std::span<const quantity_unit> units) {
    const auto match = std::ranges::find(units, name, &quantity_unit::name);
    if (match == units.end()) return std::nullopt;
    return static_cast<std::size_t>(match - units.begin());
}

std::optional<std::uint64_t> take_quantity(std::string_view& text,
                                           std::span<const quantity_unit> units,
                                           std::uint64_t maximum) {
    const auto [digits, name] = number_and_unit(text);
    const auto unit = unit_named(name, units);
    if (!unit) return std::nullopt;
    const auto number = scaled(digits, units[*unit].size, maximum);
    if (!number) return std::nullopt;
    text.remove_prefix(digits.size() + name.size());
    return number;
}

std::string quantity_text(std::uint64_t quantity, std::span<const quantity_unit> units) {
    const auto largest = std::find_if(units.rbegin(), units.rend(), [&](const quantity_unit& each) {
        return quantity % each.size == 0;
    });
    return std::to_string(quantity / largest->size).append(largest->name);
}

std::string to_text(std::chrono::nanoseconds duration) {
    if (duration.count() < 0) return std::to_string(duration.count()) + "ns";
    if (duration.count() == 0) return "0s";  // the conventional unit for zero
    return quantity_text(static_cast<std::uint64_t>(duration.count()), duration_units);
}

result<std::chrono::nanoseconds> parse_duration(std::string_view text) {
    std::string_view rest = text;
    const auto count = take_quantity(rest, duration_units, nanoseconds_max);
    if (count && rest.empty()) {
        return std::chrono::nanoseconds(static_cast<std::chrono::nanoseconds::rep>(*count));
    }
    const auto [digits, name] = number_and_unit(text);
    const bool is_too_long = !digits.empty() && digits.find('.') == digits.npos &&
                             digits.size() + name.size() == text.size() &&
                             unit_named(name, duration_units);
    return fail(error_code::bad_input,
                (is_too_long ? "expected a duration of at most 2^63 - 1 nanoseconds, found "
                             : "expected a duration such as 1500ms (units ns, us, ms, s, m, h), "
                               "found ") +
                    shown(text));
}

}  // namespace partita
