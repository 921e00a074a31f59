#include "start_dates.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include <partita/faults/generators.hpp>

namespace partita::detail {
namespace {

std::chrono::sys_days leap_day_after(std::chrono::sys_seconds date) {
    using namespace std::chrono;
    year candidate = year_month_day(floor<days>(date)).year();
    while (!candidate.is_leap() || sys_days(candidate / February / last) <= date) ++candidate;
    return candidate / February / last;
}

/// The first moment of the next second, minute, hour, day, month or year.
exact_date draw_boundary_after(exact_date date) {
    using namespace std::chrono;
    const year_month_day day{floor<days>(date)};
    // Most code that cuts a date short cuts it to seconds.
    const std::array<exact_date, 8> boundaries{ceil<seconds>(date),
                                               ceil<seconds>(date),
                                               ceil<seconds>(date),
                                               ceil<minutes>(date),
                                               ceil<hours>(date),
                                               ceil<days>(date),
                                               sys_days((day.year() / day.month() + months(1)) / 1),
                                               sys_days((day.year() + years(1)) / January / 1)};
    return gen::pick(boundaries);
}

std::chrono::microseconds draw_below(std::chrono::microseconds limit) {
    const auto count = static_cast<std::uint64_t>(std::max<std::int64_t>(limit.count(), 1));
    return std::chrono::microseconds(*gen::below(count));
}

}  // namespace

exact_date draw_start_date(std::chrono::sys_seconds today, std::chrono::nanoseconds length) {
    using namespace std::chrono;
    constexpr std::uint64_t draws_per_leap_day = 32;
    if (*gen::one_in(draws_per_leap_day)) return leap_day_after(today) + draw_below(days(1));
    const exact_date date = today + draw_below(years(1));
    if (*gen::coin()) return date;
    const exact_date boundary = draw_boundary_after(date);
    return boundary - draw_below(floor<microseconds>(length));
}

}  // namespace partita::detail
