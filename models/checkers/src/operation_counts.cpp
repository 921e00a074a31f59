#include <partita/checkers/operation_counts.hpp>

#include <algorithm>
#include <map>

#include <partita/checkers/initial_state.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>

#include "reading/records.hpp"
#include "transactions/transaction_view.hpp"

namespace partita {

bool is_update(const client_operation& operation) {
    using namespace detail;
    if (operation.function == "etcd")
        return member(operation.argument, {"type"}) != history_value{"range"};
    const history_values* const micros = micro_operations_of(operation);
    const auto is_micro = [](const history_value& it) {
        return parse_micro_operation(it).has_value();
    };
    if (operation.function == "txn" && micros != nullptr && std::ranges::all_of(*micros, is_micro))
        return std::ranges::any_of(
            *micros, [](const auto& it) { return !parse_micro_operation(it)->reads(); });
    return !is_among(operation.function, {"read", "get", "contains"});
}

bool is_ok_update(const client_operation& operation) {
    if (operation.outcome != response_kind::ok || !is_update(operation)) return false;
    if (detail::is_among(operation.function, {"dequeue", "pop", "drain"}))
        return !operation.result.nothing() && operation.result != history_value{history_values{}};
    return operation.result != history_value{false};
}

bool is_observation(const client_operation& operation) {
    return !is_update(operation) || operation.function == "drain";
}

bool is_refusable(const client_operation& operation) {
    return detail::is_among(operation.function,
                            {"cas", "dequeue", "pop", "acquire", "release", "transfer"});
}

std::vector<function_count> count_operations(const client_history& history) {
    std::map<std::string_view, function_count> by_function;
    for (const client_operation& each : history) {
        if (is_initial(each)) continue;
        function_count& count = by_function[each.function];
        if (each.outcome == response_kind::ok) ++count.ok;
        if (each.outcome == response_kind::fail) ++count.failed;
        if (each.outcome == response_kind::unknown) ++count.unknown;
        if (is_update(each)) ++count.updates;
        if (is_ok_update(each)) ++count.ok_updates;
    }
    std::vector<function_count> counts;
    counts.reserve(by_function.size());
    for (auto& [function, count] : by_function) {
        count.function = function;
        counts.push_back(std::move(count));
    }
    return counts;
}

std::string to_text(const function_count& count) {
    return legible(count.function) + ": " + grouped(count.ok) + " ok, " + grouped(count.failed) +
           " failed, " + grouped(count.unknown) + " unknown";
}

}  // namespace partita
