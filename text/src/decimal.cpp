#include <partita/text/decimal.hpp>

#include <algorithm>
#include <charconv>
#include <ctime>

#include <partita/text/number.hpp>

namespace partita {
namespace {

std::string_view take_digits(std::string_view& text) {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(digits.size());
    return digits;
}

bool take_one_of(std::string_view& text, std::string_view characters) {
    if (text.empty() || characters.find(text.front()) == std::string_view::npos) return false;
    text.remove_prefix(1);
    return true;
}

std::optional<long double> parse_date_and_time(std::string text) {
    constexpr std::size_t date_size = 10;
    if (text.size() > date_size && text[date_size] == 'T') text[date_size] = ' ';
    std::tm fields{};
    const char* end = ::strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &fields);
    if (end == nullptr || text[4] != '-') return std::nullopt;
    std::string_view rest = end;
    std::string nanoseconds(take_one_of(rest, ".,") ? take_digits(rest) : "");
    nanoseconds.resize(9, '0');
    std::tm zone{};
    if (!rest.empty()) {
        end = ::strptime(rest.data(), " %z", &zone);
        if (end == nullptr || *end != '\0') return std::nullopt;
    }
    return static_cast<long double>(::timegm(&fields) - zone.tm_gmtoff) * 1e9L +
           static_cast<long double>(*parse_number(nanoseconds));
}

}  // namespace

std::optional<std::string> canonical_decimal(std::string_view text) {
    const bool negative = text.starts_with('-');
    take_one_of(text, "+-");
    std::string digits(take_digits(text));
    if (digits.empty()) return std::nullopt;
    std::ptrdiff_t point = std::ssize(digits);
    if (take_one_of(text, ".")) digits += take_digits(text);
    if (!text.empty()) {
        if (!take_one_of(text, "eE")) return std::nullopt;
        if (take_one_of(text, "+") && text.starts_with('-')) return std::nullopt;
        const auto exponent = parse_number<int>(text, -400, 400);
        if (!exponent) return std::nullopt;
        point += *exponent;
    }
    if (point < 1) digits.insert(0, static_cast<std::size_t>(1 - point), '0');
    const auto whole = static_cast<std::size_t>(std::max<std::ptrdiff_t>(point, 1));
    digits.resize(std::max(whole, digits.find_last_not_of('0') + 1), '0');
    if (digits.size() > whole) digits.insert(whole, 1, '.');
    digits.erase(0, std::min(digits.find_first_not_of('0'), whole - 1));
    return negative && digits != "0" ? '-' + digits : digits;
}

std::optional<long double> parse_timestamp(std::string_view text) {
    const auto decimal = canonical_decimal(text);
    if (!decimal) return parse_date_and_time(std::string(text));
    long double number = 0;
    const auto status = std::from_chars(decimal->data(), decimal->data() + decimal->size(), number);
    return status.ec == std::errc{} ? std::optional(number) : std::nullopt;
}

}  // namespace partita
