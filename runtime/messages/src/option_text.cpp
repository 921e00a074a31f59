#include <partita/runtime/option_text.hpp>

#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {

bool read_option(std::string_view text, std::uint32_t& value) {
    const auto result = parse_number<std::uint32_t>(text, 0, 1'000'000);
    if (result) value = *result;
    return result.has_value();
}

/// Rejects nonzero durations below 1 ms, which would make timers spin.
bool read_option(std::string_view text, duration& value) {
    const auto result = parse_duration(text);
    const bool fits = result && (*result == duration{0} || *result >= std::chrono::milliseconds(1));
    if (fits) value = *result;
    return fits;
}

bool read_option(std::string_view text, bool& value) {
    value = text == "yes";
    return value || text == "no";
}

bool read_option(std::string_view text, std::string& value) {
    value = text;
    return true;
}

std::string option_text(std::uint32_t value) { return std::to_string(value); }
std::string option_text(duration value) { return partita::to_text(value); }
std::string option_text(bool value) { return value ? "yes" : "no"; }
std::string option_text(const std::string& value) { return value; }

}  // namespace partita::detail
