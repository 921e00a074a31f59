// Append-only logs with offsets, such as the partitions of a topic in Kafka.

#include <set>

#include "rows.hpp"

namespace partita::workloads {
namespace {

std::vector<call> read_each_log(const workload& row, const std::vector<call>& earlier) {
    std::set<std::string> keys;
    for (const call& each : earlier) keys.insert(each.arguments.front());
    if (keys.empty()) keys.insert("0");
    std::vector<call> calls;
    for (const std::string& key : keys) {
        // Other reads may be stale, so only this one shows that a read can begin inside the log.
        calls.push_back({&row.at("read"), {key, "2"}});
        calls.push_back({&row.at("read"), {key, "0"}});
    }
    return calls;
}

std::optional<std::string> lost_entry(const client_history& earlier, const client_history& finals) {
    for (const client_operation& read : finals) {
        if (read.outcome != response_kind::ok) continue;
        const std::set<history_value> entries(read.result.list()->begin(),
                                              read.result.list()->end());
        for (const client_operation& each : earlier) {
            if (each.function == "append" && each.key == read.key && is_acknowledged(each) &&
                each.result >= read.argument &&
                !entries.contains({history_values{each.result, each.argument}}))
                return final_call_text(read) + " from offset " + to_text(read.argument) +
                       " lacks the entry of " + cited(each);
        }
    }
    return std::nullopt;
}

}  // namespace

workload log_row() {
    const argument key{"key", argument_kind::key, one_integer(0, 1)};
    const argument offset{"offset", argument_kind::number,
                          one_of({"0", "0", "0", "1", "2", "3", "5", "8"})};
    return {.name = "log",
            .summary = "appends numbers to logs, and reads them by their offsets",
            .operations = {{.function = "append",
                            .arguments = {key, unique_value()},
                            .reply = reply_form::offset,
                            .weight = 2},
                           {.function = "read",
                            .arguments = {key, offset},
                            .is_update = false,
                            .reply = reply_form::entries}},
            .model = "log",
            .consistency = "exactly-once",
            .final_calls = read_each_log,
            .lost_update = lost_entry,
            .only_grows = true};
}

}  // namespace partita::workloads
