// A map. A few of its keys are shared, so that updates and deletes replace earlier values.

#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> get_each_key(const workload& row, const std::vector<call>& earlier) {
    std::set<std::string> keys;
    for (const call& each : earlier) keys.insert(each.arguments.front());
    if (keys.empty()) keys.insert("0");
    std::vector<call> calls;
    calls.reserve(keys.size());
    for (const std::string& key : keys) calls.push_back({&row.at("get"), {key}});
    return calls;
}

}  // namespace

workload key_value_row() {
    constexpr int shared_keys = 8;
    const argument key{"key", argument_kind::key, one_integer(0, shared_keys - 1)};
    return {.name = "kv",
            .summary = "puts, gets and deletes the values of keys",
            .operations = {{.function = "put", .arguments = {key, unique_value()}, .weight = 3},
                           {.function = "get",
                            .arguments = {key},
                            .is_update = false,
                            .reply = reply_form::value,
                            .weight = 2},
                           {.function = "delete",
                            .arguments = {key},
                            .is_required = false,
                            .enabled_by = "put",
                            .is_removal = true}},
            .model = "kv",
            .consistency = "linearizable",
            .final_calls = get_each_key,
            .lost_update = overwritten_value,
            .shared_keys = shared_keys};
}

}  // namespace partita::workloads
