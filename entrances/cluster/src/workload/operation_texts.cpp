#include "operation_texts.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <partita/runtime/random_source.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_lines.hpp"

namespace partita::detail {
namespace {

/// Letters that need no quotes in any language, and that a store cannot compress to nothing.
std::string padding_of(const workloads::call& request) {
    constexpr std::uint64_t letters = 26;
    random_source random(name_hash(call_text(request)));
    std::string text(request.size, 'a');
    for (char& each : text) each = static_cast<char>('a' + random.below(letters));
    return text;
}

auto expected_form(const std::string& form) {
    return fail(error_code::bad_input, "expected " + form);
}

bool is_set(const json_value& value) {
    const auto* const flag = std::get_if<bool>(&value.is);
    const auto* const text = std::get_if<std::string>(&value.is);
    // An exception without a message is an error all the same.
    return text != nullptr ||
           (flag != nullptr ? *flag : !std::holds_alternative<std::monostate>(value.is));
}

/// A number, or a pair of a name and a number, such as an account and its balance.
bool is_numeric_row(const history_value& item) {
    const history_values* const row = item.list();
    return (row != nullptr && row->size() == 2 ? row->back() : item).number() != nullptr;
}

/// Whether the result repeats the micro-operations, with a list or null for each read.
bool completes_transaction(const history_values& steps, const history_values& results) {
    const auto completes = [](const history_value& step, const history_value& item) {
        const history_values& words = *step.list();
        const history_values* const parts = item.list();
        if (!words.back().nothing()) return step == item;
        if (parts == nullptr || parts->size() != words.size() ||
            !std::equal(words.begin(), words.end() - 1, parts->begin()))
            return false;
        const history_values* const values = parts->back().list();
        return values == nullptr ? parts->back().nothing()
                                 : std::ranges::all_of(*values, &history_value::number);
    };
    return std::ranges::equal(steps, results, completes);
}

result<void> check_list_result(const workloads::call& request, const history_values& items) {
    const std::vector<workloads::named_value> values = workloads::values_of(request);
    if (!values.empty() && values.front().value.list() != nullptr) {
        if (completes_transaction(*values.front().value.list(), items)) return {};
        return expected_form(to_text(values.front().value) +
                             " with the list that each `r` has read");
    }
    if (std::ranges::all_of(items, &history_value::number)) return {};
    return expected_form("whole numbers, one per line or as a JSON list");
}

}  // namespace

word_list placeholders_of(const workloads::operation& definition) {
    word_list names;
    for (const workloads::argument& each : definition.arguments) names.push_back(each.name);
    names.insert(names.end(),
                 {server_placeholder, client_placeholder, size_placeholder, padding_placeholder});
    return names;
}

word_list command_for(const workloads::call& request, word_list command) {
    std::map<std::string, std::string> values{{server_placeholder, request.server},
                                              {client_placeholder, std::to_string(request.client)},
                                              {size_placeholder, std::to_string(request.size)},
                                              {padding_placeholder, padding_of(request)}};
    for (const workloads::named_value& each : workloads::values_of(request))
        values[each.name] = to_text(each.value);
    for (std::string& word : command) word = substituted(word, values);
    return command;
}

std::string request_for(const workloads::call& request) {
    json_object line;
    line.text("f", request.operation->function);
    for (const workloads::named_value& each : workloads::values_of(request))
        line.raw(each.name, to_text(each.value));
    return line.number(client_placeholder, request.client)
        .text(server_placeholder, request.server)
        .number(size_placeholder, request.size)
        .done();
}

std::string call_text(const workloads::call& request) {
    return request.operation->function + (request.arguments.empty() ? "" : " ") +
           joined(request.arguments, " ");
}

std::string quoted_output(std::string_view output) {
    constexpr std::size_t bytes_max = 200;
    while (output.ends_with('\n')) output.remove_suffix(1);
    std::string start(output.substr(0, bytes_max));
    std::ranges::replace(start, '\n', ' ');
    return "`" + without_controls(start, 2 * bytes_max) +
           (output.size() > bytes_max ? "...`" : "`");
}

std::string unrequested_line(const std::string& host, std::string_view line) {
    return "the adapter on " + host + " printed " + quoted_output(line) +
           " without a request: expected one line for each request; an adapter prints its logs "
           "to standard error";
}

json_value value_of_output(std::string_view output) {
    constexpr std::string_view blanks = " \t\r";
    if (auto whole = parse_json(output)) return std::move(*whole);
    json_value::list values;
    while (!output.empty()) {
        std::string_view line = output.substr(0, output.find('\n'));
        output.remove_prefix(std::min(line.size() + 1, output.size()));
        const std::size_t start = line.find_first_not_of(blanks);
        if (start == line.npos) continue;
        line = line.substr(start, line.find_last_not_of(blanks) + 1 - start);
        values.push_back(parse_json(line).value_or(json_value{std::string(line)}));
    }
    return values.empty() ? json_value{} : json_value{std::move(values)};
}

result<operation_answer> parse_answer(const workloads::call& request, std::string_view line) {
    const auto document = parse_json(line);
    const auto* const members = document ? std::get_if<json_value::object>(&document->is) : nullptr;
    if (members == nullptr) {
        return expected_form(R"(one JSON object, such as {"value": 7} or {"error": "timeout"}; )"
                             "an adapter prints its logs to standard error");
    }
    // An adapter may return the request with its changes, as a client of Jepsen does.
    word_list echoes = placeholders_of(*request.operation);
    echoes.emplace_back("f");
    operation_answer answer;
    std::string type;
    for (const auto& [key, value] : *members) {
        const auto* const text = std::get_if<std::string>(&value.is);
        if (key == "value") {
            answer.value = value;
        } else if (key == "error") {
            if (is_set(value)) answer.outcome = response_kind::unknown;
        } else if (key == "type") {
            type = text != nullptr ? *text : "";
            if (type != "ok" && type != "fail" && type != "info")
                return expected_form(R"("ok", "fail" or "info" as the type)");
        } else if (std::ranges::count(echoes, key) == 0) {
            // If it were ignored, {"ok": false} would acknowledge an update.
            return expected_form(R"(only the members "value", "error" and "type")");
        }
    }
    if (type == "info") answer.outcome = response_kind::unknown;
    if (type == "fail") answer.outcome = response_kind::fail;
    if (answer.outcome != response_kind::ok)
        answer.reason = "the adapter answered " + quoted_output(line);
    return answer;
}

result<void> check_result(const workloads::workload& row, const workloads::call& request,
                          const history_value& value) {
    using workloads::reply_form;
    const reply_form form = request.operation->reply;
    if (form == reply_form::none || form == reply_form::flag) return {};
    if (form == reply_form::token) {
        if (value == history_value{false} || value.number() != nullptr) return {};
        return expected_form("the fencing token as a whole number, or `false` for a refusal");
    }
    if (form == reply_form::offset) {
        if (value.number() != nullptr && *value.number() >= 0) return {};
        return expected_form("the offset of the new entry, a whole number from 0");
    }
    if (form == reply_form::entries) {
        const auto is_entry = [](const history_value& it) {
            return it.list() != nullptr && it.list()->size() == 2 &&
                   std::ranges::all_of(*it.list(), &history_value::number);
        };
        if (std::ranges::all_of(*value.list(), is_entry)) return {};
        return expected_form(
            "an offset and a value for each entry, one per line or as a JSON list");
    }
    if (form == reply_form::list) return check_list_result(request, *value.list());
    if (form == reply_form::rows) {
        if (std::ranges::all_of(*value.list(), is_numeric_row)) return {};
        return expected_form("whole numbers, or pairs of a name and a whole number");
    }
    // All arguments are numbers. Without any, the values are the store's own.
    if (row.operations.front().arguments.empty()) {
        if (!value.nothing()) return {};
        return expected_form("a value");
    }
    if (value.nothing() || value.number() != nullptr) return {};
    return expected_form("one whole number, or nothing");
}

}  // namespace partita::detail
