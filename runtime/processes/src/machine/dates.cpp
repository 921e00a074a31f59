#include <partita/processes/dates.hpp>

#include <array>
#include <ctime>

#include <partita/text/quote.hpp>

namespace partita {

result<std::chrono::sys_seconds> parse_start_date(std::string_view text) {
    using namespace std::chrono;
    // A date is 64 bits of nanoseconds since 1970, and a trial needs room after its start.
    constexpr sys_days end = year(2200) / January / 1;
    if (text == today_word) return end_of_today();
    std::string full(text);
    if (full.find('T') == std::string::npos) full += "T00:00:00";
    if (!full.ends_with('Z')) full += 'Z';
    std::tm parts{};
    if (::strptime(full.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) != nullptr) {
        const sys_seconds date{seconds(::timegm(&parts))};
        // The comparison rejects what these functions tolerate, such as 30 February.
        if (date >= sys_seconds{} && date < end && start_date_text(date) == full) return date;
    }
    return fail(error_code::bad_input,
                "found " + shown(text) +
                    ", expected today, or a date from 1970 to 2199 such as 2030-01-31 or "
                    "2030-01-31T12:00:00");
}

std::string start_date_text(std::chrono::sys_seconds date) {
    const std::time_t seconds = date.time_since_epoch().count();
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    std::array<char, sizeof "2030-01-31T12:00:00Z"> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

}  // namespace partita
