#include <partita/checkers/client_history.hpp>

#include <algorithm>
#include <array>
#include <string_view>

#include <partita/text/json.hpp>
#include <partita/text/list.hpp>
#include <partita/text/utf8.hpp>

namespace partita {
namespace {

/// Quotes a name only if it is empty or contains a space or a control character.
std::string name_text(const std::string& name) {
    const bool plain = !name.empty() && name.find(' ') == std::string::npos &&
                       std::ranges::none_of(name, is_control);
    return plain ? name : json_quoted(name);
}

std::string key_text(const history_value& key) {
    const std::string* name = key.text();
    return name != nullptr ? name_text(*name) : to_text(key);
}

}  // namespace

std::string_view to_text(response_kind kind) {
    constexpr std::array names{"ok", "fail", "unknown"};
    return names.at(static_cast<std::size_t>(kind));
}

std::strong_ordering operator<=>(const history_value& left, const history_value& right) {
    if (left.is.index() != right.is.index()) return left.is.index() <=> right.is.index();
    if (const auto* flag = std::get_if<bool>(&left.is)) return *flag <=> std::get<bool>(right.is);
    if (const auto* number = left.number()) return *number <=> *right.number();
    if (const auto* text = left.text()) return text->compare(*right.text()) <=> 0;
    if (const auto* list = left.list()) {
        return std::lexicographical_compare_three_way(list->begin(), list->end(),
                                                      right.list()->begin(), right.list()->end());
    }
    return std::strong_ordering::equal;
}

std::string to_text(const history_value& value) {
    if (const auto* flag = std::get_if<bool>(&value.is)) return *flag ? "true" : "false";
    if (const auto* number = value.number()) return std::to_string(*number);
    if (const auto* text = value.text()) return json_quoted(*text);
    const auto element_text = [](const history_value& it) { return to_text(it); };
    if (const auto* list = value.list()) return "[" + joined_names(*list, element_text, ",") + "]";
    return "null";
}

std::string client_of(const client_operation& operation) {
    if (!operation.client.empty()) return "process " + name_text(operation.client);
    if (operation.command.empty()) return "process " + std::to_string(operation.process);
    return "the client of " + operation.command.substr(0, operation.command.find(' '));
}

std::string to_text(const client_operation& operation) {
    std::string text = operation.command;
    if (text.empty()) {
        text = client_of(operation) + " " + name_text(operation.function);
        if (!operation.key.nothing()) text += " " + key_text(operation.key);
        if (!operation.argument.nothing()) text += " " + to_text(operation.argument);
    }
    text += " : ";
    text += to_text(operation.outcome);
    if (operation.outcome == response_kind::ok && !operation.result.nothing()) {
        text += " " + to_text(operation.result);
    }
    return text;
}

}  // namespace partita
