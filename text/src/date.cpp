#include <partita/text/date.hpp>

#include <array>
#include <ctime>

namespace partita {

std::string date_text(exact_date date) {
    constexpr std::int64_t microseconds_per_second = 1'000'000;
    const auto whole = std::chrono::floor<std::chrono::seconds>(date);
    const std::time_t seconds = whole.time_since_epoch().count();
    std::tm parts{};
    ::gmtime_r(&seconds, &parts);
    std::array<char, sizeof "2030-01-31T12:00:00"> buffer{};
    std::string text(buffer.data(),
                     std::strftime(buffer.data(), buffer.size(), "%Y-%m-%dT%H:%M:%S", &parts));
    if (date != whole) {
        // The added second keeps the leading zeros.
        text += "." + std::to_string(microseconds_per_second + (date - whole).count()).substr(1);
        text.erase(text.find_last_not_of('0') + 1);
    }
    return text + 'Z';
}

std::optional<std::chrono::sys_seconds> parse_date(std::string_view text) {
    std::string full(text);
    if (full.find('T') == std::string::npos) full += "T00:00:00";
    if (!full.ends_with('Z')) full += 'Z';
    std::tm parts{};
    if (::strptime(full.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) == nullptr) return std::nullopt;
    const std::chrono::sys_seconds date{std::chrono::seconds(::timegm(&parts))};
    // The comparison rejects what these functions tolerate, such as 30 February.
    return date_text(date) == full ? std::optional(date) : std::nullopt;
}

}  // namespace partita
