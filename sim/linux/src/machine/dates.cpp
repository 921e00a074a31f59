#include <partita/processes/dates.hpp>

#include <algorithm>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita {

result<std::chrono::sys_seconds> parse_start_date(std::string_view text) {
    using namespace std::chrono;
    // A date is 64 bits of nanoseconds since 1970, and a trial needs room after its start.
    constexpr sys_days end = year(2200) / January / 1;
    if (text == today_word) return end_of_today();
    if (const auto date = parse_date(text); date && *date >= sys_seconds{} && *date < end)
        return *date;
    return fail(error_code::bad_input,
                "found " + shown(text) +
                    ", expected today, or a date from 1970 to 2199 such as 2030-01-31 or "
                    "2030-01-31T12:00:00");
}

std::string start_date_text(std::chrono::sys_seconds date) { return date_text(date); }

result<exact_date> parse_start_time(std::string_view text) {
    constexpr std::size_t fraction_digits = 6;
    const std::size_t point = text.find('.');
    std::string_view digits = text.substr(point == text.npos ? text.size() : point + 1);
    if (digits.ends_with('Z')) digits.remove_suffix(1);
    const bool has_fraction = text.find('T') < point && !digits.empty() &&
                              digits.size() <= fraction_digits &&
                              std::ranges::all_of(digits, is_digit);
    std::string fraction(has_fraction ? digits : "");
    fraction.resize(fraction_digits, '0');
    return parse_start_date(has_fraction ? text.substr(0, point) : text)
        .map([&](auto it) -> exact_date {
            return it + std::chrono::microseconds(std::stol(fraction));
        });
}

}  // namespace partita
