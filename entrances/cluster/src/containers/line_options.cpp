#include "line_options.hpp"

#include <algorithm>

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

std::string usage_of(const line_option& option) {
    return std::string(option.name).append(option.value.empty() ? "" : "=").append(option.value);
}

}  // namespace

result<word_list> apply_options(const word_list& words, const std::vector<line_option>& options,
                                bool ends_at_word) {
    word_list others;
    bool has_ended = false;
    for (const std::string& word : words) {
        if (has_ended || !word.starts_with("--")) {
            others.push_back(word);
            has_ended = has_ended || ends_at_word;
            continue;
        }
        if (word == "--") {
            has_ended = true;
            continue;
        }
        const std::size_t sign = word.find('=');
        const auto option = std::ranges::find(options, word.substr(0, sign), &line_option::name);
        const std::string lead = "found " + shown(word) + ", expected ";
        if (option == options.end())
            return fail(error_code::bad_input, lead + "one of " + joined_names(options, usage_of));
        const bool has_value = sign != std::string::npos;
        if (has_value == option->value.empty() ||
            !option->apply(has_value ? word.substr(sign + 1) : ""))
            return fail(error_code::bad_input, lead + usage_of(*option));
    }
    return others;
}

line_option flag_option(std::string_view name, bool& target) {
    return {name, "", [&target](const std::string&) {
                target = true;
                return true;
            }};
}

line_option text_option(std::string_view name, std::string_view form, std::string& target) {
    return {name, form, [&target](const std::string& value) {
                target = value;
                return !value.empty();
            }};
}

line_option number_option(std::string_view name, std::uint32_t& target) {
    return {name, "N", [&target](const std::string& value) {
                const auto number = parse_number<std::uint32_t>(value, 0, INT32_MAX);
                target = number.value_or(0);
                return number.has_value();
            }};
}

line_option duration_option(std::string_view name, duration& target) {
    return {name, "DURATION", [&target](const std::string& value) {
                const auto time = parse_duration(value);
                target = time.value_or(duration{0});
                return time && *time <= std::chrono::hours(24);
            }};
}

}  // namespace partita::detail
