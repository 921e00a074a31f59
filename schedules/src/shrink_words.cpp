#include "shrink_words.hpp"

#include <algorithm>
#include <variant>

#include <partita/text/duration.hpp>

namespace partita::shrink_words {
namespace {

/// Returns an element's arguments, const if the schedule is, or null if it has none.
template <typename Schedule>
auto arguments_of(Schedule& input, element index) -> decltype(&input.deviations[0].arguments) {
    if (index >= input.steps.size()) return &input.deviations[index - input.steps.size()].arguments;
    auto& each = input.steps[index];
    if (auto* const call = std::get_if<command>(&each)) return &call->arguments;
    auto* const fault = std::get_if<fault_step>(&each);
    return fault != nullptr ? &fault->arguments : nullptr;
}

}  // namespace

std::vector<word_position> word_positions(const schedule& input) {
    std::vector<word_position> positions;
    for (element index = 0; index < element_count(input); ++index) {
        const auto* const arguments = arguments_of(input, index);
        const bool is_wait =
            index < input.steps.size() && std::holds_alternative<wait_step>(input.steps[index]);
        const std::size_t count = arguments != nullptr ? arguments->size() : is_wait ? 1 : 0;
        for (std::size_t argument = 0; argument < count; ++argument) {
            // The status of an error reply is a name, and a smaller one is no simpler.
            const bool is_status =
                index >= input.steps.size() && argument > 0 && (*arguments)[argument - 1] == "with";
            if (!is_status) positions.push_back({index, argument});
        }
    }
    return positions;
}

std::string word_at(const schedule& input, word_position position) {
    const auto* const arguments = arguments_of(input, position.index);
    return arguments != nullptr
               ? (*arguments)[position.argument]
               : to_text(std::get<wait_step>(input.steps[position.index]).duration);
}

schedule with_word(schedule input, word_position position, const std::string& word) {
    if (auto* const arguments = arguments_of(input, position.index)) {
        (*arguments)[position.argument] = word;
    } else {
        std::get<wait_step>(input.steps[position.index]).duration = parse_duration(word).value();
    }
    return input;
}

std::optional<quantity> quantity_of(std::string_view word) {
    if (word.find('.') != std::string_view::npos) {
        const auto time = parse_duration(word);
        return time ? quantity_of(partita::to_text(*time)) : std::nullopt;
    }
    const bool negative = word.starts_with('-');
    word.remove_prefix(negative ? 1 : 0);
    const std::string_view digits = word.substr(0, word.find_first_not_of("0123456789"));
    const auto count = parse_number(digits);
    const auto unit = unit_named(word.substr(digits.size()), duration_units);
    if (!count || std::to_string(*count) != digits) return std::nullopt;
    if (digits != word && (!unit || negative)) return std::nullopt;
    return quantity{negative, *count, unit};
}

std::string text_of(const quantity& value) {
    const bool has_sign = value.negative && value.count != 0;
    auto text = (has_sign ? "-" : "") + std::to_string(value.count);
    return value.unit ? text.append(duration_units[*value.unit].name) : text;
}

quantity halved(quantity value) {
    if (value.count == 1 && value.unit.value_or(0) > 0) {
        const std::size_t finer = --*value.unit;
        value.count = duration_units[finer + 1].size / duration_units[finer].size;
    }
    value.count /= 2;
    return value;
}

quantity one_less(const quantity& value) { return {value.negative, value.count - 1, value.unit}; }

std::vector<std::chrono::nanoseconds> round_durations_below(std::chrono::nanoseconds limit) {
    constexpr std::int64_t base = 10;
    std::vector<std::chrono::nanoseconds> all;
    for (std::chrono::nanoseconds power = std::chrono::milliseconds(1);; power *= base) {
        for (std::int64_t times = 1; times < base; ++times) {
            if (power * times < limit) all.push_back(power * times);
        }
        if (power > limit / base || power > std::chrono::nanoseconds::max() / (base * base))
            return all;
    }
}

std::vector<std::chrono::nanoseconds> roundings_of(std::chrono::nanoseconds length) {
    constexpr std::int64_t base = 10;
    constexpr std::size_t roundings_max = 6;
    std::chrono::nanoseconds unit{1};  // of the second digit
    while (length / unit >= base * base) unit *= base;
    std::vector<std::chrono::nanoseconds> all;
    for (; length % unit != std::chrono::nanoseconds{0} && all.size() < roundings_max;
         unit /= base) {
        const std::chrono::nanoseconds below = length - length % unit;
        for (const auto each : {below, below + std::min(unit, length.max() - below)}) {
            if (std::ranges::count(all, each) == 0) all.push_back(each);
        }
    }
    return all;
}

}  // namespace partita::shrink_words
