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
        // Other reads may be stale, so the checker needs one that begins inside the log.
        calls.push_back({&row.at("read"), {key, "2"}});
        calls.push_back({&row.at("read"), {key, "0"}});
    }
    return calls;
}

/// A consumer may resume at any entry. Each read returns the rest of the log, so a long one has
/// only a sample. It counts from the end, and so differs from trial to trial.
std::vector<call> read_from_each_entry(const workload& row, const client_operation& read) {
    constexpr std::ptrdiff_t reads_max = 32;
    if (read.argument != history_value{std::int64_t{0}}) return {};
    const history_values& entries = *read.result.list();
    const std::ptrdiff_t stride = (std::ssize(entries) + reads_max - 1) / reads_max;
    std::vector<call> calls;
    for (std::ptrdiff_t index = std::ssize(entries) - 1; index >= 0; index -= stride) {
        const history_value& offset = entries[static_cast<std::size_t>(index)].list()->front();
        calls.insert(calls.begin(), {&row.at("read"), {to_text(read.key), to_text(offset)}});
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
    constexpr int logs = 2;
    const argument key{"key", argument_kind::key, one_integer(0, logs - 1)};
    const argument offset{"offset", argument_kind::offset,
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
            .only_grows = true,
            .shared_keys = logs,
            .partial_reads = read_from_each_entry};
}

}  // namespace partita::workloads
