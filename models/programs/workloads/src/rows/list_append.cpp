// Transactions that append to lists and read them. Each read shows the order of all earlier writes.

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
            .final_calls = read_each_list};
}

}  // namespace partita::workloads
