// Any history, written in either form, is read as it was written.

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include <any_draws.hpp>
#include <client_histories.hpp>
#include <partita/checkers/history_codec.hpp>

namespace partita::round_trip_test {

using namespace test;

std::string any_text() {
    constexpr std::array pieces{"a",  "key", "x-1", "\"", "\\",       "\n",
                                "\t", "\r",  "\b",  "\f", "\xc3\xa9", "\xf0\x9f\x98\x80",
                                " ",  ";",   "#_",  ",",  ":",        "\x01"};
    std::string output;
    for (std::size_t left = any_below(4); left > 0; --left)
        output += pieces[any_below(pieces.size())];
    return output;
}

std::int64_t any_number() {
    constexpr std::array<std::int64_t, 5> special{0, 1, -1,
                                                  std::numeric_limits<std::int64_t>::min(),
                                                  std::numeric_limits<std::int64_t>::max()};
    return any_chance(50) ? special[any_below(special.size())]
                          : static_cast<std::int64_t>(any_below(1'000));
}

history_value any_value(std::size_t depth = 0) {
    switch (any_below(depth < 3 ? 6 : 4)) {
        case 0:
            return {};
        case 1:
            return value(any_chance(50));
        case 2:
            return value(any_number());
        case 3:
            return value(any_text());
        default: {
            history_values elements;
            for (std::size_t left = any_below(4); left > 0; --left) {
                elements.push_back(any_value(depth + 1));
            }
            return list(std::move(elements));
        }
    }
}

/// An event as it is to be written.
struct written_event {
    std::size_t operation = 0;
    bool responds = false;
    std::string type;
    history_value value;
    std::optional<history_value> result;
};

/// Operations of up to four processes, and their events.
struct any_history {
    bool keyed = any_chance(30);
    client_history operations;
    std::vector<written_event> events;

    any_history() {
        std::map<std::size_t, std::size_t> open;
        for (std::size_t left = any_below(12); left > 0; --left) {
            const std::size_t process = any_below(4);
            const auto found = open.find(process);
            if (found == open.end()) {
                open[process] = operations.size();
                invoke(process);
            } else {
                respond(found->second);
                open.erase(found);
            }
        }
    }

    void invoke(std::size_t process) {
        constexpr std::array functions{"read", "cas", "txn", "a \"function\""};
        client_operation& current = operations.emplace_back();
        current.process = static_cast<std::int64_t>(process);
        current.function = functions[any_below(functions.size())];
        if (keyed || any_chance(30))
            current.key = any_chance(50) ? value(3) : value("k" + any_text());
        current.argument = any_value();
        current.invoked = events.size() + 1;
        events.push_back({operations.size() - 1, false, "invoke", current.argument, {}});
    }

    void respond(std::size_t index) {
        client_operation& current = operations[index];
        const bool transaction = current.function == "txn";
        written_event event{index, true, "info", current.argument, {}};
        if (any_chance(80)) {
            current.outcome = any_chance(70) ? response_kind::ok : response_kind::fail;
            current.responded = events.size() + 1;
            event.type = std::string(to_text(current.outcome));
            if (current.outcome == response_kind::ok) current.result = any_value();
            if (current.outcome == response_kind::fail && transaction)
                current.result = current.argument;
            if (!transaction && (any_chance(30) || current.result == current.argument)) {
                event.result = current.result;
            } else {
                event.value = current.result;
            }
        }
        events.push_back(std::move(event));
    }
};

using value_writer = std::function<std::string(const history_value&)>;

std::string escaped(const std::string& plain) {
    std::string current = "\"";
    for (const char character : plain) {
        constexpr std::string_view special = "\n\t\r\b\f\"\\";
        constexpr std::string_view names = "ntrbf\"\\";
        const auto position = special.find(character);
        if (position != std::string_view::npos) {
            current += {'\\', names[position]};
        } else if (character == '\x01' || (character == 'a' && any_chance(20))) {
            current += character == 'a' ? "\\u0061" : "\\u0001";
        } else {
            current += character;
        }
    }
    return current + "\"";
}

std::string between(const history_values& values, const char* begin, const char* comma,
                    const char* end, const value_writer& write) {
    std::string output = begin;
    for (std::size_t index = 0; index < values.size(); ++index)
        output += (index == 0 ? "" : comma) + write(values[index]);
    return output + end;
}

std::string in_json(const history_value& value) {
    if (const auto* plain = value.text()) return escaped(*plain);
    if (const auto* digits = value.number()) return std::to_string(*digits);
    if (const auto* values = value.list()) return between(*values, "[", ", ", "]", in_json);
    if (value.nothing()) return "null";
    return value == history_value{true} ? "true" : "false";
}

std::string in_edn(const history_value& value) {
    if (const auto* plain = value.text()) {
        return *plain == "key" || *plain == "a" || *plain == "read" ? ":" + *plain
                                                                    : escaped(*plain);
    }
    if (const auto* digits = value.number()) return std::to_string(*digits);
    if (value.nothing()) return "nil";
    const auto* values = value.list();
    if (values == nullptr) return value == history_value{true} ? "true" : "false";
    if (std::is_sorted(values->begin(), values->end()) && any_chance(50)) {
        return between({values->rbegin(), values->rend()}, "#{", ", ", "}", in_edn);
    }
    return any_chance(70) ? between(*values, "[", " ", "]", in_edn)
                          : between(*values, "( #_1 ", " #a/tag ", " #_[2] ; end\n)", in_edn);
}

struct entry {
    const char* name;
    history_value value;
};

std::vector<entry> entries_of(const any_history& history, const written_event& event) {
    const client_operation& operation = history.operations[event.operation];
    std::vector<entry> all{{"process", value(operation.process)},
                           {"type", value(event.type)},
                           {"f", value(operation.function)}};
    if (history.keyed) {
        all.push_back({"value", list({operation.key, event.value})});
    } else {
        if (!operation.key.nothing()) all.push_back({"key", operation.key});
        all.push_back({"value", event.value});
    }
    if (event.result) all.push_back({"result", *event.result});
    if (any_chance(20)) all.push_back({"error", any_value()});
    std::rotate(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(any_below(all.size())),
                all.end());
    return all;
}

/// Writes the events, and notes their lines in the operations.
std::string written(any_history& history,
                    const std::function<std::string(const std::vector<entry>&)>& write,
                    const std::vector<std::string>& noise) {
    std::string output;
    for (const written_event& event : history.events) {
        if (any_chance(20)) output += noise[any_below(noise.size())] + "\n";
        const auto line =
            static_cast<std::size_t>(std::count(output.begin(), output.end(), '\n')) + 1;
        client_operation& operation = history.operations[event.operation];
        (event.responds ? operation.response_line : operation.line) = line;
        output += write(entries_of(history, event)) + (any_chance(20) ? "\r\n" : "\n");
    }
    if (!output.empty() && any_chance(30)) output.pop_back();
    return output;
}

std::string json_event(const std::vector<entry>& entries) {
    std::string output = "{";
    for (const entry& each : entries) {
        output += (output.size() > 1 ? ", \"" : "\"") + std::string(each.name) +
                  "\": " + in_json(each.value);
    }
    return output + "}";
}

std::string edn_event(const std::vector<entry>& entries) {
    std::string output = "{";
    for (const entry& each : entries) {
        output +=
            (any_chance(80) ? " :" : "\n, :") + std::string(each.name) + " " + in_edn(each.value);
    }
    return output + "}";
}

void expect_read_back(const any_history& history, const std::string& bytes, history_form form) {
    history_options options;
    options.form = form;
    options.keyed_values = history.keyed;
    const auto found = parse_history(bytes, "h", options);
    RC_LOG() << bytes;
    if (!found) RC_FAIL(found.error().message);
    RC_ASSERT(*found == history.operations);
}

TEST(history_round_trip, any_history_is_read_as_it_was_written_in_json_lines) {
    expect_always([] {
        any_history history;
        const std::string bytes = written(
            history, json_event,
            {"", " \t", R"({"process":"nemesis","type":"info","f":"kill","value":{"a":1.5}})"});
        expect_read_back(history, bytes, history_form::json_lines);
    });
}

TEST(history_round_trip, any_history_is_read_as_it_was_written_in_edn) {
    expect_always([] {
        any_history history;
        const std::string bytes =
            written(history, edn_event,
                    {"", ",,", "; {:a", "#_{:process 0}",
                     "{:process :nemesis :type :info :f :kill :value {:a #{1.5}}}"});
        expect_read_back(history, bytes, history_form::edn);
    });
}

TEST(history_round_trip, truncated_or_corrupted_input_is_parsed_or_refused) {
    expect_always([] {
        any_history history;
        std::string bytes =
            any_chance(50) ? written(history, json_event, {""}) : written(history, edn_event, {""});
        if (!bytes.empty()) bytes[any_below(bytes.size())] = static_cast<char>(any_below(256));
        bytes.resize(bytes.size() - any_below(bytes.size() + 1));
        for (const auto form : {history_form::json_lines, history_form::edn}) {
            history_options options;
            options.form = form;
            const auto found = parse_history(bytes, "h", options);
            if (!found) RC_ASSERT(found.error().message.starts_with("h:"));
        }
    });
}

}  // namespace partita::round_trip_test
