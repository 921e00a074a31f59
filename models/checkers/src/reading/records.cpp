#include "records.hpp"

#include <algorithm>

#include <partita/text/decimal.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

bool is_separator(char byte) { return byte == '_' || byte == '-' || byte == ' ' || byte == ':'; }

/// The same as comparing with plain_name, without an allocation.
bool has_plain_name(std::string_view name, std::string_view plain) {
    for (const char each : name) {
        if (is_separator(each)) continue;
        if (!plain.starts_with(each >= 'A' && each <= 'Z' ? static_cast<char>(each - 'A' + 'a')
                                                          : each))
            return false;
        plain.remove_prefix(1);
    }
    return plain.empty();
}

}  // namespace

history_value number_value(std::string_view digits) {
    if (const auto integer = parse_number<std::int64_t>(digits)) return {*integer};
    std::string text = canonical_decimal(digits).value_or(std::string(digits));
    if (const auto integer = parse_number<std::int64_t>(text)) return {*integer};
    return {std::move(text)};
}

history_value pair_value(history_value key, history_value value) {
    history_values pair(2);
    pair[0] = std::move(key);
    pair[1] = std::move(value);
    return {std::move(pair)};
}

history_value sorted_value(history_values values) {
    std::sort(values.begin(), values.end());
    return {std::move(values)};
}

history_value map_value(history_values pairs) {
    history_value map = sorted_value(std::move(pairs));
    map.was_map = true;
    return map;
}

std::string plain_name(std::string_view name) {
    std::string plain = lower_case(name);
    std::erase_if(plain, is_separator);
    return plain;
}

bool is_among(std::string_view word, plain_names words) {
    return std::ranges::find(words, word) != words.end();
}

bool is_map(const history_value& value) {
    return value.list() != nullptr && !value.list()->empty() &&
           std::ranges::all_of(*value.list(), [](const history_value& it) {
               return it.list() != nullptr && it.list()->size() == 2 && it.list()->front().text();
           });
}

const history_value& member(const history_value& map, plain_names names) {
    static const history_value nothing;
    if (!is_map(map)) return nothing;
    for (const std::string_view name : names) {
        for (const history_value& pair : *map.list()) {
            if (has_plain_name(*pair.list()->front().text(), name)) return pair.list()->back();
        }
    }
    return nothing;
}

}  // namespace partita::detail
