// Transactions that append to lists and read them. Each read shows the order of all earlier writes.

#include <map>
#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> read_each_list(const workload& row, const std::vector<call>& earlier) {
    std::set<std::string> keys;
    for (const call& each : earlier) {
        for (const std::size_t value : unique_arguments(each))
            keys.insert(each.arguments[value - 1]);
    }
    if (keys.empty()) keys.insert("0");
    call reads{&row.at("txn")};
    for (const std::string& key : keys) reads.arguments.insert(reads.arguments.end(), {"r", key});
    return {reads};
}

/// A micro-operation is a list of a verb, a key and a value.
std::optional<std::string> lost_append(const client_history& earlier,
                                       const client_history& finals) {
    const client_operation& read = finals.back();
    std::map<history_value, std::set<history_value>> lists;
    for (const history_value& each : *read.result.list()) {
        std::set<history_value>& present = lists[each.list()->at(1)];
        if (const history_values* const elements = each.list()->at(2).list())
            present.insert(elements->begin(), elements->end());
    }
    for (const client_operation& each : earlier) {
        if (!is_acknowledged(each) || each.argument.list() == nullptr) continue;
        for (const history_value& step : *each.argument.list()) {
            const history_values* const parts = step.list();
            if (parts == nullptr || parts->size() != 3 ||
                parts->front() != history_value{std::string("append")})
                continue;
            const auto list = lists.find(parts->at(1));
            if (list == lists.end() || list->second.contains(parts->back())) continue;
            return "the final read of the list " + to_text(list->first) + " lacks " +
                   to_text(parts->back()) + ", which " + cited(each) + " had appended";
        }
    }
    return std::nullopt;
}

}  // namespace

operation transaction(const std::string& verb) {
    using words = std::vector<std::string>;
    const argument_generator operands = each_of(one_of({"0", "1", "2"}), one_integer(1, 999));
    // An empty verb leaves the micro-operation out.
    const auto micro = [&](words verbs) {
        return made_from(each_of(one_of(std::move(verbs)), operands), [](words all) {
            if (all[0] == "r") all.pop_back();
            return all[0].empty() ? words{} : all;
        });
    };
    const argument_generator optional = micro({"r", verb, "", ""});
    return {.function = "txn",
            .arguments = {{.name = "value",
                           .kind = argument_kind::micro_operations,
                           .values = each_of(micro({"r", verb}), optional, optional, optional),
                           .verb = verb}},
            .reply = reply_form::list};
}

workload list_append_row() {
    return {.name = "list-append",
            .summary = "runs transactions that append to lists and read them",
            .operations = {transaction("append")},
            .model = "list-append",
            .consistency = "strict-serializable",
            .final_calls = read_each_list,
            .lost_update = lost_append,
            .only_grows = true};
}

}  // namespace partita::workloads
