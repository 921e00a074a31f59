#include <partita/checkers/initial_state.hpp>

#include <algorithm>
#include <map>
#include <set>

#include "reading/events.hpp"
#include "report.hpp"
#include "transactions/transaction_view.hpp"

#include <partita/text/decimal.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace detail {
namespace {

constexpr std::size_t candidates_max = 4'096;  // initial values per key

/// Returns an operation that ends before all operations of the file begin.
client_operation initial_operation(std::string function, history_value key,
                                   history_value argument) {
    client_operation operation;
    operation.process = INT64_MIN;
    operation.client = "initial";
    operation.function = std::move(function);
    operation.key = std::move(key);
    operation.argument = std::move(argument);
    operation.outcome = response_kind::ok;
    operation.responded = 0;
    return operation;
}

client_operation initial_value(const history_checker& checker, const history_value& key,
                               const history_value& value) {
    if (checker.model != "bank")
        return initial_operation(checker.model == "counter" ? "add" : "write", key, value);
    client_operation read = initial_operation("read", key, {});
    read.result = {history_values{value}};
    return read;
}

// ---- values that are observed but never written ------------------------------------------------

/// Calls `visit(key, value, is_written)` for each value of an operation.
template <typename Visit>
void visit_values(const history_checker& checker, const client_operation& operation, Visit visit) {
    const auto observe = [&](const history_value& key, const history_value& value, bool is_list) {
        if (operation.outcome != response_kind::ok || value.nothing()) return;
        if (!is_list || value.list() == nullptr) return visit(key, value, false);
        for (const history_value& each : *value.list()) visit(key, each, false);
    };
    const std::string& function = operation.function;
    if (is_among(checker.model, {"list-append", "rw-register"})) {
        const history_values* const micros = micro_operations_of(operation);
        for (std::size_t index = 0; micros != nullptr && index < micros->size(); ++index) {
            const auto micro = parse_micro_operation((*micros)[index]);
            if (micro && micro->reads())
                observe(*micro->key, *micro->value, checker.model == "list-append");
            if (micro && !micro->reads()) visit(*micro->key, *micro->value, true);
        }
    } else if (function == "contains" || function == "remove") {
        if (operation.result == history_value{true})
            observe(operation.key, operation.argument, false);
    } else if (is_query(function)) {
        observe(operation.key, operation.result,
                function == "drain" || is_among(checker.model, {"set", "set-full", "broadcast"}));
    } else if (function != "add" || operation.result != history_value{false}) {
        visit(operation.key, operation.argument, true);
    } else {
        observe(operation.key, operation.argument, false);
    }
}

struct observed_value {
    history_value value;
    std::uint64_t invoked = 0;
    std::uint64_t responded = 0;
};

/// By key and in order of appearance: the values that are observed before a write of them begins.
std::map<history_value, std::vector<observed_value>> unexplained_values(
    const history_checker& checker, const client_history& history) {
    const bool writes_once = is_among(checker.model, {"list-append", "rw-register"});
    std::map<history_value, std::map<history_value, std::uint64_t>> first_write;
    for (const client_operation& each : history) {
        visit_values(checker, each, [&](const auto& key, const auto& value, bool is_written) {
            if (is_written) first_write[key].try_emplace(value, writes_once ? 0 : each.invoked);
        });
    }
    std::map<history_value, std::vector<observed_value>> values;
    for (const client_operation& each : history) {
        std::set<history_value> extended;  // lists: old elements do not follow new ones
        visit_values(checker, each, [&](const auto& key, const auto& value, bool is_written) {
            if (is_written || extended.contains(key)) return;
            auto& position =
                first_write[key].try_emplace(value, client_operation::never).first->second;
            if (position == 0 && checker.model == "list-append") extended.insert(key);
            if (position <= each.responded) return;
            position = 1;
            values[key].push_back({value, each.invoked, each.responded});
        });
    }
    return values;
}

/// Also shifts the history to later positions. A search would try all orders of concurrent writes,
/// so they overlap only where the order matters and their observers leave it open.
client_history missing_writes(const history_checker& checker, client_history& history) {
    std::string function = "enqueue";
    if (checker.model == "stack") function = "push";
    if (checker.model == "list-append") function = "append";
    if (is_among(checker.model, {"set", "set-full", "broadcast"})) function = "add";
    std::uint64_t end = 0;
    for (const client_operation& each : history) {
        if (each.outcome == response_kind::ok) end = std::max(end, each.responded + 1);
    }
    client_history writes;
    for (const auto& [key, values] : unexplained_values(checker, history)) {
        for (const auto& [value, invoked, responded] : values) {
            client_operation write = initial_operation(function, key, value);
            if (checker.model == "list-append") {
                write = initial_operation(
                    "txn", {}, {history_values(1, {history_values{{function}, key, value}})});
                write.result = write.argument;
            } else if (function == "add") {
                write.invoked = 2 * writes.size();
                write.responded = write.invoked + 1;
            } else {
                write.invoked = function == "push" ? end - responded : invoked;
                write.responded = function == "push" ? end - invoked : responded;
            }
            write.process += std::ssize(writes);
            writes.push_back(std::move(write));
        }
    }
    std::ranges::stable_sort(writes, {}, &client_operation::invoked);
    const std::uint64_t shift = std::max<std::uint64_t>(end, 2 * writes.size());
    for (client_operation& each : history) {
        each.invoked += shift;
        if (each.responded != client_operation::never) each.responded += shift;
    }
    return writes;
}

// ---- one unknown value per key -----------------------------------------------------------------

/// The operations that can take effect before any operation reads or replaces the whole state.
std::span<const client_operation> earliest(const client_history& operations) {
    std::uint64_t end = client_operation::never;
    std::size_t count = 0;
    for (; count < operations.size() && operations[count].invoked <= end; ++count) {
        const client_operation& each = operations[count];
        const bool is_refused = !is_query(each.function) && each.result == history_value{false};
        if (each.outcome == response_kind::ok && each.function != "add" &&
            each.function != "append" && !is_refused)
            end = std::min(end, each.responded);
    }
    return std::span(operations).first(count);
}

/// The result of a read, minus each set of adds that it may have observed.
std::set<history_value> counter_candidates(std::span<const client_operation> operations,
                                           const client_operation& read) {
    std::set<history_value> values{read.result};
    for (const client_operation& add : operations) {
        if (add.function != "add" || add.outcome == response_kind::fail || !add.argument.number() ||
            values.size() > candidates_max)
            continue;
        const std::set<history_value> sums = values;
        if (add.responded < read.invoked) values.clear();
        for (const history_value& each : sums) {
            std::int64_t difference = 0;
            (void)__builtin_sub_overflow(*each.number(), *add.argument.number(), &difference);
            values.insert({difference});
        }
    }
    return values;
}

/// If any initial state explains the operations of a key, the empty one or one of these does.
client_history initial_candidates(const history_checker& checker,
                                  const client_history& operations) {
    const auto first = earliest(operations);
    const history_value& key = operations.front().key;
    const bool appends =
        std::ranges::any_of(first, [](const auto& it) { return it.function == "append"; });
    client_history candidates;
    std::set<history_value> values;
    for (const client_operation& each : first) {
        if (values.size() > candidates_max) break;
        if (each.function == "release" || (each.function == "acquire" && candidates.empty())) {
            client_operation& acquire =
                candidates.emplace_back(initial_operation("acquire", key, {}));
            if (checker.model == "fenced-lock") acquire.result = {std::int64_t{INT64_MIN + 1}};
            if (each.function == "acquire") continue;
            acquire.process = each.process;
            acquire.client = each.client.empty() ? std::to_string(each.process) : each.client;
        } else if (each.function == "cas") {
            values.insert({each.argument.list()->front(), history_value{"another value"}});
        } else if (is_query(each.function) && each.outcome == response_kind::ok) {
            values.merge(checker.model == "counter" ? counter_candidates(first, each)
                                                    : std::set{each.result});
            const std::string* const text = appends ? each.result.text() : nullptr;
            for (std::size_t cut = 1;
                 text != nullptr && cut <= std::min(text->size(), candidates_max); ++cut)
                values.insert({text->substr(0, text->size() - cut)});
        }
    }
    for (const history_value& each : values)
        candidates.push_back(initial_value(checker, key, each));
    return candidates;
}

/// For each key, the candidate that explains the longest prefix. Spends the meter if undecided.
result<client_history> best_initial_values(const history_checker& checker,
                                           const client_history& history,
                                           const check_bounds& bounds, step_meter& meter) {
    std::map<history_value, client_history> keys;
    for (const client_operation& each : history) keys[each.key].push_back(each);
    client_history choices;
    for (auto& [key, operations] : keys) {
        auto best = checker.check(operations, bounds);
        if (!best) return tl::unexpected(best.error());
        const client_history candidates = initial_candidates(checker, operations);
        const client_operation* choice = nullptr;
        operations.emplace(operations.begin());
        for (const client_operation& each : candidates) {
            if (best->verdict == verdict::holds || meter.spent()) break;
            operations.front() = each;
            auto outcome = checker.check(operations, bounds);
            if (!outcome) return tl::unexpected(outcome.error());
            meter.spend(outcome->steps / 8);  // most of them are for the explanation
            if (outcome->verdict != verdict::holds && outcome->prefix_end <= best->prefix_end)
                continue;
            best = std::move(outcome);
            choice = &each;
        }
        if (best->verdict != verdict::holds && candidates.size() > candidates_max)
            meter.spend(bounds.steps_max);
        if (choice != nullptr) choices.push_back(*choice);
    }
    return choices;
}

// ---- a known value -----------------------------------------------------------------------------

/// Models begin with null and only compare values, so exchanging the two changes no verdict.
template <typename Lookup>
void exchange_with_null(const Lookup& initial_of, client_history& history, bool has_transactions) {
    const auto exchange = [&](const history_value& key, history_value& value) {
        const history_value initial = initial_of(key);
        if (value == initial || value.nothing())
            value = value.nothing() ? initial : history_value{};
    };
    const auto parts_of = [](history_value& value) {
        auto* const list = std::get_if<history_values>(&value.is);
        return list == nullptr ? std::span<history_value>() : std::span(*list);
    };
    for (client_operation& each : history) {
        if (has_transactions) {
            for (history_value* micros : {&each.argument, &each.result}) {
                for (history_value& micro : parts_of(*micros)) {
                    const auto parts = parse_micro_operation(micro);
                    if (parts && parts_of(micro).size() == 3 &&
                        (!parts->reads() || micros == &each.result))
                        exchange(*parts->key, parts_of(micro)[2]);
                }
            }
        } else if (each.function == "cas") {
            for (history_value& part : parts_of(each.argument)) exchange(each.key, part);
        } else if (each.function != "append") {
            if (is_query(each.function) && is_plain_read(each)) each.argument = {};
            exchange(each.key, is_query(each.function) ? each.result : each.argument);
        }
    }
}

}  // namespace
}  // namespace detail

std::optional<history_value> initial_value(const std::string& word) {
    if (word == "unknown") return std::nullopt;
    if (word == "null" || word == "nil") return history_value{};
    if (word == "true" || word == "false") return history_value{word == "true"};
    if (word.size() >= 2 && word.front() == '"' && word.back() == '"')
        return history_value{word.substr(1, word.size() - 2)};
    const std::string text = canonical_decimal(word).value_or(word);
    const auto number = parse_number<std::int64_t>(text);
    return number ? history_value{*number} : history_value{text};
}

result<check_outcome> check_from(const std::optional<history_value>& initial,
                                 const history_checker& checker, client_history& history,
                                 const check_bounds& bounds) {
    using namespace detail;
    const bool is_linearizable = checker.consistency == "linearizable";
    const bool has_registers = is_among(checker.model, {"register", "cas-register", "kv"});
    const bool has_transactions = is_among(checker.model, {"rw-register", "multi-register"});
    const bool has_one_value = is_linearizable && (has_registers || checker.model == "counter");
    const auto has_function = [&](const char* name) {
        return std::ranges::any_of(history, [&](const auto& it) { return it.function == name; });
    };
    const auto check_with = [&](const auto& initial_of, const std::string& description) {
        exchange_with_null(initial_of, history, has_transactions);
        auto outcome = checker.check(history, bounds);
        exchange_with_null(initial_of, history, has_transactions);
        if (outcome && outcome->verdict == verdict::violated)
            outcome->explanation += " (null stands for the initial value, " + description + ")";
        return outcome;
    };
    client_history prologue;
    if (initial && (has_one_value || checker.model == "bank")) {
        if (!has_registers && !initial->number())
            return fail(error_code::bad_input,
                        "initial value " + to_text(*initial) + ": expected a whole number");
        std::set<history_value> keys;
        for (const client_operation& each : history) keys.insert(each.key);
        for (const history_value& key : keys)
            prologue.push_back(initial_value(checker, key, *initial));
    } else if (initial &&
               (has_transactions ||
                (has_registers && (!has_function("append") || *initial == history_value{""})))) {
        return check_with([&](const history_value& /*key*/) { return *initial; },
                          to_text(*initial));
    } else if (!initial &&
               (has_one_value ||
                (is_linearizable && is_among(checker.model, {"lock", "mutex", "fenced-lock"})))) {
        step_meter meter(bounds);
        auto choices = best_initial_values(checker, history, bounds, meter);
        if (!choices) return tl::unexpected(choices.error());
        if (meter.spent()) return bound_exceeded(meter);
        prologue = std::move(*choices);
    } else if (!initial && ((has_registers && !has_function("append") && !has_function("cas")) ||
                            checker.model == "rw-register")) {
        const auto values = unexplained_values(checker, history);
        return check_with(
            [&](const history_value& key) {
                return values.contains(key) ? values.at(key).front().value : history_value{};
            },
            "the first that is read but not written");
    } else if (!initial && checker.consistency != "sequential" &&
               is_among(checker.model, {"queue", "unordered-queue", "total-queue", "stack", "set",
                                        "set-full", "broadcast", "list-append"})) {
        prologue = missing_writes(checker, history);
    } else if (initial || !is_among(checker.model, {"bank", "long-fork", "unique-ids"})) {
        return fail(error_code::unsupported,
                    std::string(initial ? "an initial value" : "an unknown initial state") +
                        " is not supported for " + checker.model + ", " + checker.consistency);
    }
    history.insert(history.begin(), prologue.begin(), prologue.end());
    auto outcome = checker.check(history, bounds);
    if (!initial && has_one_value && outcome && outcome->verdict == verdict::violated)
        outcome->explanation += " (any other initial value fails there or earlier)";
    return outcome;
}

}  // namespace partita
