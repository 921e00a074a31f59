// A call and its reply as events of the history.

#include <algorithm>
#include <utility>

#include <partita/text/number.hpp>
#include <partita/workloads/call.hpp>

namespace partita::workloads {
namespace {

/// Drivers return large integers, and some return all values, as text. `007` may be an identifier
/// that differs from `7`, so it stays text.
history_value text_or_number(const std::string& text) {
    const auto number = parse_number<std::int64_t>(text);
    if (number && std::to_string(*number) == text) return {*number};
    return {text};
}

/// An object becomes a sorted list of `[key, value]`, as in a history file.
history_value plain_value(const json_value& value) {
    if (const auto* flag = std::get_if<bool>(&value.is)) return {*flag};
    if (const auto* number = std::get_if<std::int64_t>(&value.is)) return {*number};
    if (const auto* number = std::get_if<std::uint64_t>(&value.is))
        return {std::to_string(*number)};
    if (const auto* digits = std::get_if<json_digits>(&value.is)) return {digits->text};
    if (const auto* text = std::get_if<std::string>(&value.is)) return text_or_number(*text);
    history_values items;
    if (const auto* list = std::get_if<json_value::list>(&value.is)) {
        for (const json_value& each : *list) items.push_back(plain_value(each));
        return {std::move(items)};
    }
    const auto* const members = std::get_if<json_value::object>(&value.is);
    if (members == nullptr) return {};
    for (const json_member& each : *members)
        items.push_back({history_values{text_or_number(each.key), plain_value(each.value)}});
    std::ranges::sort(items);
    return {std::move(items)};
}

/// A query returns a value as a list of rows, each of which is a list of columns.
history_value unwrapped(const history_value& value) {
    const history_values* const items = value.list();
    if (items == nullptr || items->size() > 1) return value;
    return items->empty() ? history_value{} : unwrapped(items->front());
}

history_value as_list(const history_value& value) {
    if (value.nothing()) return {history_values{}};
    if (value.list() == nullptr) return {history_values{value}};
    history_values items;
    for (const history_value& each : *value.list()) items.push_back(unwrapped(each));
    return {std::move(items)};
}

/// `3|17`, `3 17` and `3,17` are `[3, 17]`. Anything else stays as it is.
history_value as_pair(const history_value& item) {
    constexpr std::string_view separators = " \t|,;:";
    const std::string* const text = item.text();
    const std::size_t end = text == nullptr ? std::string::npos : text->find_first_of(separators);
    if (end == std::string::npos) return item;
    const std::size_t second = std::min(text->find_first_not_of(separators, end), text->size());
    return {
        history_values{text_or_number(text->substr(0, end)), text_or_number(text->substr(second))}};
}

history_value as_entries(const history_value& value) {
    history_values items = *as_list(value).list();
    // A command that prints one line for each entry may have only one.
    if (items.size() == 2 && std::ranges::all_of(items, &history_value::number))
        return {history_values{{std::move(items)}}};
    std::ranges::transform(items, items.begin(), as_pair);
    return {std::move(items)};
}

/// The key, or null, and the other arguments: null, the only one, or a list.
std::pair<history_value, history_value> key_and_argument(const call& request) {
    history_value key;
    history_values others;
    std::vector<named_value> values = values_of(request);
    for (std::size_t index = 0; index < values.size(); ++index) {
        if (request.operation->arguments[index].kind == argument_kind::key) {
            key = std::move(values[index].value);
        } else {
            others.push_back(std::move(values[index].value));
        }
    }
    if (others.size() > 1) return {key, {others}};
    return {key, others.empty() ? history_value{} : others.front()};
}

/// Without a result, the event repeats the argument.
std::string event_line(const call& request, std::int64_t process, std::string_view type,
                       const history_value* value) {
    const auto [key, argument_value] = key_and_argument(request);
    json_object event;
    event.signed_number("process", process).text("type", type);
    event.text("f", request.operation->function);
    if (!key.nothing()) event.raw("key", to_text(key));
    // A `value` that equals the argument would count as no result.
    if (value != nullptr && request.operation->reply == reply_form::offset)
        event.raw("result", to_text(*std::exchange(value, nullptr)));
    return event.raw("value", to_text(value != nullptr ? *value : argument_value)).done();
}

}  // namespace

history_value result_of(const call& request, const json_value& reply) {
    const history_value value = plain_value(reply);
    const history_value single = unwrapped(value);
    const history_value zero{std::int64_t{0}};
    switch (request.operation->reply) {
        case reply_form::none:
            return {};
        case reply_form::flag:
            return {single != history_value{false} && single != zero};
        case reply_form::token:
            return single.nothing() || single == zero ? history_value{false} : single;
        case reply_form::value:
        case reply_form::offset:
            return single;
        case reply_form::number:
            return single.nothing() ? zero : single;
        case reply_form::list:
        case reply_form::rows:
            return as_list(value);
        case reply_form::entries:
            return as_entries(value);
    }
    return value;
}

flag_wording wording_of(const json_value& reply) {
    const history_value single = unwrapped(plain_value(reply));
    if (single.nothing()) return flag_wording::nothing;
    const std::int64_t* const number = single.number();
    const bool is_exact = number != nullptr
                              ? *number == 0 || *number == 1
                              : single == history_value{true} || single == history_value{false};
    return is_exact ? flag_wording::exact : flag_wording::other;
}

std::string invocation_line(const call& request, std::int64_t process) {
    return event_line(request, process, "invoke", nullptr);
}

std::string response_line(const call& request, std::int64_t process, response_kind outcome,
                          const history_value& value) {
    if (outcome != response_kind::ok)
        return event_line(request, process, outcome == response_kind::fail ? "fail" : "info",
                          nullptr);
    const bool has_result = request.operation->reply != reply_form::none;
    return event_line(request, process, "ok", has_result ? &value : nullptr);
}

}  // namespace partita::workloads
