#include <partita/checkers/client_history.hpp>

#include <algorithm>
#include <array>
#include <string_view>

#include <partita/text/json.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

/// Quotes a name only if it is empty or contains a space or a character that is not legible.
std::string name_text(const std::string& name) {
    const bool plain =
        !name.empty() && name.find(' ') == std::string::npos && legible(name) == name;
    return plain ? name : json_quoted(name);
}

std::string member_text(const history_value& pair) {
    const history_values* const parts = pair.list();
    if (parts == nullptr || parts->size() != 2) return to_text(pair);
    return to_text(parts->front()) + ":" + to_text(parts->back());
}

}  // namespace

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
    if (const auto* list = value.list(); list != nullptr && value.was_map)
        return "{" + joined_names(*list, member_text, ",") + "}";
    const auto element_text = [](const history_value& it) { return to_text(it); };
    if (const auto* list = value.list()) return "[" + joined_names(*list, element_text, ",") + "]";
    return "null";
}

std::string name_of_key(const history_value& key) {
    const std::string* const name = key.text();
    if (name == nullptr) return "key " + to_text(key);
    const bool is_numeric = !name->empty() && (is_digit(name->front()) || name->front() == '-');
    return (is_numeric ? "key " : "") + name_text(*name);
}

std::string client_of(const client_operation& operation) {
    if (!operation.client.empty()) return "process " + name_text(operation.client);
    if (operation.command.empty()) return "process " + std::to_string(operation.process);
    return "the client of " + operation.command.substr(0, operation.command.find(' '));
}

std::string to_text(const client_operation& operation) {
    std::string text = operation.command;
    // Without a value, these would look cut off.
    const bool writes = operation.function == "write" || operation.function == "put";
    const bool reads =
        text.empty() && (operation.function == "read" || operation.function == "get");
    if (text.empty()) {
        text = client_of(operation) + " " + name_text(operation.function);
        if (!operation.key.nothing()) text += " " + name_of_key(operation.key);
        if (writes || !operation.argument.nothing()) text += " " + to_text(operation.argument);
    }
    text += " : ";
    text += to_text(operation.outcome);
    if (operation.outcome == response_kind::ok && (reads || !operation.result.nothing())) {
        text += " " + to_text(operation.result);
    }
    return text;
}

}  // namespace partita
