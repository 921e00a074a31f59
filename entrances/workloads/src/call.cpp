// A call as a step of a schedule, and as a request.

#include <partita/workloads/call.hpp>

#include <algorithm>
#include <optional>
#include <set>

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

namespace partita::workloads {
namespace {

constexpr std::string_view read_verb = "r";

/// Returns null unless the operation is a transaction.
const argument* micro_argument_of(const operation& definition) {
    const bool is_transaction = !definition.arguments.empty() &&
                                definition.arguments.back().kind == argument_kind::micro_operations;
    return is_transaction ? &definition.arguments.back() : nullptr;
}

/// Returns nothing if the words are no micro-operations.
std::optional<history_values> micro_operations_in(const std::vector<std::string>& words,
                                                  const std::string& update) {
    history_values all;
    for (std::size_t index = 0; index < words.size();) {
        const std::string& verb = words[index++];
        if (verb != read_verb && verb != update) return std::nullopt;
        history_values parts{{verb}};
        for (int left = verb == read_verb ? 1 : 2; left > 0; --left) {
            if (index == words.size()) return std::nullopt;
            const auto number = parse_number<std::int64_t>(words[index++]);
            if (!number) return std::nullopt;
            parts.push_back({*number});
        }
        if (verb == read_verb) parts.emplace_back();
        all.push_back({std::move(parts)});
    }
    return all;
}

result<void> set_call_option(call& target, const std::string& name, const std::string& value) {
    constexpr std::uint64_t size_max = std::uint64_t{1} << 26;
    const auto refuse = [&](const std::string& expected) {
        return fail(error_code::bad_input,
                    "found " + shown(name + "=" + value) + ", expected " + expected);
    };
    if (name == "client") {
        const auto client = parse_number<std::uint32_t>(value, 1, UINT32_MAX);
        if (!client) return refuse("the number of a client, from 1");
        target.client = *client;
    } else if (name == "process") {
        const auto process = parse_number<std::uint32_t>(value, 1, UINT32_MAX);
        if (!process) return refuse("the number of a process, from 1");
        target.process = *process;
    } else if (name == "size") {
        const auto size = parse_number<std::uint64_t>(value, 0, size_max);
        if (!size) return refuse("a number of bytes from 0 to " + std::to_string(size_max));
        target.size = *size;
    } else if (name == "within") {
        const auto time = parse_duration(value);
        if (!time || *time <= duration{0} || *time > within_max)
            return refuse("a duration of more than 0, and at most " + to_text(within_max));
        target.within = *time;
    } else if (name == "server" && !value.empty()) {
        target.server = value;
    } else {
        return refuse("client=N, server=NAME, size=BYTES, process=N or within=DURATION");
    }
    return {};
}

}  // namespace

result<call> call_of(const operation& definition, std::vector<std::string> arguments) {
    const auto refuse = [&](const std::string& expected) {
        std::vector<std::string> words{definition.function};
        words.insert(words.end(), arguments.begin(), arguments.end());
        return fail(error_code::bad_input, shown(joined(words, " ")) + ": expected " + expected);
    };
    const auto is_number = [](const std::string& it) {
        return parse_number<std::int64_t>(it).has_value();
    };
    if (const argument* const micro = micro_argument_of(definition)) {
        if (arguments.empty() || !micro_operations_in(arguments, micro->verb))
            return refuse("r KEY or " + micro->verb + " KEY VALUE");
    } else if (arguments.size() != definition.arguments.size()) {
        return refuse(definition.usage());
    } else if (!std::ranges::all_of(arguments, is_number)) {
        return refuse(definition.usage() + ", with whole numbers");
    }
    for (std::size_t index = 1; index < definition.arguments.size(); ++index) {
        if (definition.arguments[index].kind == argument_kind::other &&
            arguments[index] == arguments[index - 1]) {
            return refuse("different numbers for " + definition.arguments[index - 1].name +
                          " and " + definition.arguments[index].name);
        }
    }
    return call{&definition, std::move(arguments)};
}

result<call> parse_call(const workload& row, const std::vector<std::string>& words) {
    const operation* const definition = words.empty() ? nullptr : row.find(words.front());
    if (definition == nullptr) {
        return fail(error_code::bad_input,
                    "found " + (words.empty() ? "nothing" : shown(words.front())) +
                        ", expected an operation of the workload " + row.name + ": " +
                        joined_names(row.operations, &operation::function));
    }
    const auto options = std::find_if(words.begin() + 1, words.end(), [](const std::string& it) {
        return it.find('=') != std::string::npos;
    });
    result<call> parsed = call_of(*definition, {words.begin() + 1, options});
    std::set<std::string> names;
    for (auto word = options; parsed && word != words.end(); ++word) {
        const std::string name = word->substr(0, word->find('='));
        if (name == *word)
            return fail(error_code::bad_input, shown(*word) + ": arguments precede the options");
        if (!names.insert(name).second)
            return fail(error_code::bad_input, shown(name + "=") + " is given twice");
        if (auto status = set_call_option(*parsed, name, word->substr(name.size() + 1)); !status)
            return tl::unexpected(status.error());
    }
    return parsed;
}

command command_of(const call& request) {
    std::vector<std::string> words{request.operation->function};
    words.insert(words.end(), request.arguments.begin(), request.arguments.end());
    if (request.client != 1) words.push_back("client=" + std::to_string(request.client));
    if (!request.server.empty()) words.push_back("server=" + request.server);
    if (request.size != 0) words.push_back("size=" + std::to_string(request.size));
    if (request.process != 1) words.push_back("process=" + std::to_string(request.process));
    if (request.within != duration{0}) words.push_back("within=" + to_text(request.within));
    return {.node = {}, .name = call_command, .arguments = std::move(words)};
}

std::vector<named_value> values_of(const call& request) {
    if (const argument* const micro = micro_argument_of(*request.operation))
        return {{micro->name, {micro_operations_in(request.arguments, micro->verb).value()}}};
    std::vector<named_value> values;
    for (const argument& each : request.operation->arguments) {
        const std::string& word = request.arguments.at(values.size());
        values.push_back({each.name, {parse_number<std::int64_t>(word).value()}});
    }
    return values;
}

std::vector<std::size_t> unique_arguments(const call& request) {
    const argument* const micro = micro_argument_of(*request.operation);
    std::vector<std::size_t> indices;
    for (std::size_t index = 0; index < request.arguments.size(); ++index) {
        const bool is_unique =
            micro != nullptr ? index >= 2 && request.arguments[index - 2] == micro->verb
                             : request.operation->arguments.at(index).kind == argument_kind::unique;
        if (is_unique) indices.push_back(index);
    }
    return indices;
}

bool is_update(const call& request) {
    if (micro_argument_of(*request.operation) == nullptr) return request.operation->is_update;
    return !unique_arguments(request).empty();
}

}  // namespace partita::workloads
