// The workload of append-only logs. It has the checker of the row `log`, and committed offsets.

#include <algorithm>
#include <map>
#include <set>

#include <partita/checkers/logs.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

#include "workloads.hpp"

namespace partita::maelstrom {
namespace {

std::string send_to_log(client& node, const command& request) {
    const json_object body = json_object()
                                 .text("key", std::to_string(request.number(0)))
                                 .signed_number("msg", request.number(1));
    return std::to_string(integer_in(node.call("send", body)["offset"]));
}

// ---- consumers ----

/// The position of a consumer in one log, and what it has received.
struct log_cursor {
    std::string key;
    std::int64_t start = 0;
    std::int64_t next = 0;
    std::vector<std::string> entries{};  ///< `[OFFSET,MESSAGE]`
};

/// `fetch` has an offset after each key. Throws bad_argument.
std::vector<log_cursor> cursors_of(const command& request) {
    const bool has_offsets = request.name == "fetch";
    std::vector<log_cursor> cursors;
    for (std::size_t index = 0; index < request.arguments.size();) {
        const std::string key = std::to_string(request.number(index++));
        if (std::ranges::count(cursors, key, &log_cursor::key) != 0)
            throw bad_argument("'" + to_text(request) + "': expected each key once");
        const std::int64_t start = has_offsets ? request.number(index++) : 0;
        cursors.push_back({key, start, start});
    }
    return cursors;
}

bool has_log(const json_reader& logs, const std::string& key) {
    return !logs.is_null() && logs.has(key) && !logs[key].is_null();
}

void seek_committed(client& node, std::vector<log_cursor>& cursors) {
    std::vector<std::string> keys;
    keys.reserve(cursors.size());
    for (const log_cursor& each : cursors) keys.push_back(each.key);
    const json_reader offsets =
        node.call("list_committed_offsets", json_object().raw("keys", json_texts(keys)))["offsets"];
    for (log_cursor& each : cursors) {
        if (has_log(offsets, each.key)) each.start = integer_in(offsets[each.key]);
        each.next = each.start;
    }
}

/// Polls all logs in one request. Returns whether a cursor has advanced.
bool poll_once(client& node, std::vector<log_cursor>& cursors) {
    json_object offsets;
    for (const log_cursor& each : cursors) offsets.signed_number(each.key, each.next);
    const json_reader logs =
        node.call("poll", json_object().raw("offsets", offsets.done()))["msgs"];
    bool has_advanced = false;
    for (log_cursor& cursor : cursors) {
        if (!has_log(logs, cursor.key)) continue;
        const std::int64_t start = cursor.next;
        for (const json_reader& each : logs[cursor.key].items()) {
            const auto pair = each.items();
            if (pair.size() != 2 || integer_in(pair[0]) == INT64_MAX)
                each.expected("[offset, message]");
            cursor.next = integer_in(pair[0]) + 1;
            cursor.entries.push_back(json_text(each.value()));
        }
        has_advanced = has_advanced || cursor.next > start;
    }
    return has_advanced;
}

/// Polls to the end of the logs, or once for `fetch`, and commits the last offsets. Returns
/// `[START,[OFFSET,MESSAGE]...]` for one key, and a list of these for several.
std::string consume_logs(client& node, const command& request) {
    constexpr int polls_max = 1'000;
    std::vector<log_cursor> cursors = cursors_of(request);
    if (request.name == "resume") seek_committed(node, cursors);
    int polls_left = request.name == "fetch" ? 1 : polls_max;
    while (polls_left > 0 && poll_once(node, cursors)) --polls_left;
    json_object last_offsets;
    bool has_entries = false;
    std::vector<std::string> results;
    for (log_cursor& each : cursors) {
        if (!each.entries.empty()) last_offsets.signed_number(each.key, each.next - 1);
        has_entries = has_entries || !each.entries.empty();
        each.entries.insert(each.entries.begin(), std::to_string(each.start));
        results.push_back(json_array(each.entries));
    }
    if (has_entries) node.call("commit_offsets", json_object().raw("offsets", last_offsets.done()));
    return results.size() == 1 ? results.front() : json_array(results);
}

/// Returns `[START,[OFFSET,MESSAGE]...]` by key, or nulls if the consumer did not succeed.
std::map<std::string, json_value> results_by_key(const operation& consumer) {
    const std::vector<log_cursor> cursors = cursors_of(consumer.command);
    json_value::list results(cursors.size());
    if (consumer.response.kind == response_kind::ok) {
        const json_value all = json_of(consumer.response.value);
        results = cursors.size() == 1 ? json_value::list{all} : std::get<json_value::list>(all.is);
    }
    std::map<std::string, json_value> by_key;
    for (std::size_t index = 0; index < cursors.size(); ++index)
        by_key[cursors[index].key] = std::move(results[index]);
    return by_key;
}

/// Returns the operations by key. A consumer of several keys appears under each, with that part of
/// its result.
std::map<std::string, client_history> operations_by_key(const history& commands) {
    std::map<std::string, client_history> logs;
    auto source = commands.begin();
    for (client_operation& each : operations_of(commands)) {
        const operation& original = *source++;
        if (each.function == "send") {
            logs[std::to_string(original.command.number(0))].push_back(std::move(each));
            continue;
        }
        for (const auto& [key, result] : results_by_key(original)) {
            each.result = history_value_of(result);
            logs[key].push_back(each);
        }
    }
    return logs;
}

// ---- checks ----

/// The operations of one key as those of the model `log`.
client_history as_log_operations(client_history operations) {
    for (client_operation& each : operations) {
        const bool is_fetch = each.function == "fetch";
        each.key = {};
        each.function = each.function == "send" ? "append" : "read";
        if (each.function == "append") continue;
        each.argument = {};
        if (each.outcome != response_kind::ok) continue;
        history_values entries = *each.result.list();
        each.argument = entries.front();
        entries.erase(entries.begin());
        // Only a `fetch` that continues an earlier one must not go back.
        if (!entries.empty() && !(is_fetch && *each.argument.number() > 0))
            each.argument = std::min(each.argument, entries.front().list()->front());
        each.result = {std::move(entries)};
    }
    return operations;
}

/// The highest offset that another consumer may have committed before `poll` ended.
std::int64_t committed_max(const client_history& operations, const client_operation& poll) {
    std::int64_t highest = -1;
    for (const client_operation& each : operations) {
        if (each.function == "send" || &each == &poll || each.invoked > poll.responded) continue;
        if (each.outcome == response_kind::unknown) return INT64_MAX;
        if (each.outcome == response_kind::ok && each.result.list()->size() > 1)
            highest = std::max(highest, *each.result.list()->back().list()->front().number());
    }
    return highest;
}

std::optional<finding> check_committed_offsets(const client_history& operations) {
    std::map<std::int64_t, const client_operation*> witnesses;  // by offset
    for (const client_operation& each : operations) {
        if (each.outcome != response_kind::ok) continue;
        if (each.function == "send") {
            witnesses.emplace(*each.result.number(), &each);
            continue;
        }
        for (const history_value& entry : std::span(*each.result.list()).subspan(1))
            witnesses.emplace(*entry.list()->front().number(), &each);
    }
    for (const client_operation& each : operations) {
        if (each.function != "resume" || each.outcome != response_kind::ok) continue;
        const auto skipped = witnesses.upper_bound(committed_max(operations, each));
        if (skipped == witnesses.end() || skipped->first >= *each.result.list()->front().number())
            continue;
        return finding{"wrong committed offset",
                       to_text(each) + " starts after a message that no client has polled: " +
                           to_text(*skipped->second)};
    }
    return std::nullopt;
}

/// The property `delivery` asks for the final reads, of all nodes together.
std::optional<finding> check_one_log(const client_history& operations) {
    const client_history plain = as_log_operations(operations);
    if (auto anomaly = finding_of(
            check_log(plain, {.has_final_reads = false, .keeps_real_time = false}), plain))
        return anomaly;
    return check_committed_offsets(operations);
}

std::optional<finding> check_logs(const evidence& facts) {
    const auto logs = operations_by_key(facts.history);
    for (const auto& [key, operations] : logs) {
        if (auto anomaly = check_one_log(operations)) {
            if (logs.size() > 1) anomaly->explanation.insert(0, "in log " + key + ", ");
            return anomaly;
        }
    }
    return std::nullopt;
}

/// Returns the first acknowledged send whose message no consumer has received.
std::optional<client_operation> first_unseen(const history& commands) {
    for (const auto& [key, operations] : operations_by_key(commands)) {
        std::set<history_value> received;
        for (const client_operation& each : operations) {
            if (each.function == "send" || each.outcome != response_kind::ok) continue;
            for (const history_value& entry : std::span(*each.result.list()).subspan(1))
                received.insert(entry.list()->back());
        }
        for (const client_operation& each : operations) {
            if (each.function == "send" && each.outcome == response_kind::ok &&
                !received.contains(each.argument))
                return each;
        }
    }
    return std::nullopt;
}

std::optional<finding> check_delivery(const evidence& facts) {
    const auto send = first_unseen(facts.history);
    if (!send) return std::nullopt;
    std::set<node_id> readers(facts.down.begin(), facts.down.end());
    for (const operation& each : facts.history) {
        if (each.command.name != "poll" || each.invoked_position < send->responded ||
            !results_by_key(each).contains(to_text(send->key)))
            continue;
        const node_id reader(each.command.node);
        readers.erase(reader);
        if (each.response.kind == response_kind::ok) readers.insert(reader);
    }
    if (readers.size() < facts.nodes.size())
        throw bound_reached{"the final poll of a running node failed"};
    return finding{"unseen message",
                   "no poll of any node returned the message of " + to_text(*send)};
}

// ---- the workload ----

/// Polls each key by itself.
std::vector<std::string> polls_of_all_keys(const history& commands) {
    std::vector<std::string> lines;
    for (const auto& [key, operations] : operations_by_key(commands))
        lines.push_back("poll " + key);
    return lines;
}

std::vector<std::string> with_first_offsets(const std::vector<std::string>& keys) {
    std::vector<std::string> arguments;
    for (const std::string& each : keys) arguments.insert(arguments.end(), {each, "0"});
    return arguments;
}

/// Half of the commands are sends. The others poll two logs from where their client stopped.
class kafka_load {
   public:
    std::string operator()(const load_turn& turn) {
        if (turn.previous != nullptr && turn.previous->command.name != "send")
            advance(turn.client, *turn.previous);
        const std::uint64_t first_key = sends_ / sends_per_key;
        const std::uint64_t slot = turn.random.below(keys_in_use);
        const std::string key = std::to_string(first_key + slot);
        const std::string other = std::to_string(first_key + (slot + 1) % keys_in_use);
        if (turn.random.chance(1, 2)) return "send " + key + " " + std::to_string(++sends_);
        if (turn.random.chance(1, polls_per_resume)) return "resume " + key + " " + other;
        const auto position = [&](const std::string& log) {
            return log + " " + std::to_string(offsets_[{turn.client, log}]);
        };
        return "fetch " + position(key) + " " + position(other);
    }

   private:
    static constexpr std::uint64_t keys_in_use = 4;
    static constexpr std::uint64_t sends_per_key = 16;
    static constexpr std::uint64_t polls_per_resume = 32;

    void advance(std::size_t consumer, const operation& poll) {
        for (const auto& [key, result] : results_by_key(poll)) {
            const history_value entries = history_value_of(result);
            if (entries.list() != nullptr && entries.list()->size() > 1)
                offsets_[{consumer, key}] = *entries.list()->back().list()->front().number() + 1;
        }
    }

    std::uint64_t sends_ = 0;
    std::map<std::pair<std::size_t, std::string>, std::int64_t> offsets_;  // by client and key
};

/// `[[:send KEY [OFFSET MESSAGE]]]` or `[[:poll {KEY [[OFFSET MESSAGE] ...]}]]`.
void export_log_operation(const operation& source, jepsen_operation& target) {
    const command& request = source.command;
    if (request.name == "send") {
        const std::string start = "[[:send " + json_quoted(std::to_string(request.number(0))) + " ";
        const std::string content = std::to_string(request.number(1));
        target.argument = start + content + "]]";
        target.result = start + "[" + result_as_edn(source) + " " + content + "]]]";
        return;
    }
    // Each consumer chooses its own start, so Jepsen must not compare it with an earlier one.
    constexpr std::int64_t first_consumer = 1'000'000;
    target.process = first_consumer + static_cast<std::int64_t>(source.step);
    target.function = "poll";
    target.argument = "[[:poll]]";
    json_value::object logs;
    for (auto& [key, result] : results_by_key(source)) {
        auto* const entries = std::get_if<json_value::list>(&result.is);
        if (entries == nullptr || entries->size() == 1) continue;
        entries->erase(entries->begin());
        logs.push_back({key, std::move(result)});
    }
    target.result = "[[:poll " + edn_text({logs}) + "]]";
}

}  // namespace

workload kafka_workload() {
    const argument_generator key = one_of({"0", "0", "1"});
    const argument_generator keys =
        made_from(one_of({"0", "1", "0 1", "1 0"}),
                  [](const std::vector<std::string>& it) { return words_in(it.front()); });
    return {.name = "kafka",
            .summary = "keeps append-only logs",
            .commands = {with_unique_value({.usage = "send KEY NUMBER",
                                            .run = with_client(send_to_log),
                                            .arguments = each_of(key, one_integer(1, 99))}),
                         {.usage = "poll KEY [KEY ...]",
                          .about = "polls from offset 0 to the end, and commits",
                          .run = with_client(consume_logs),
                          .arguments = keys},
                         {.usage = "resume KEY [KEY ...]",
                          .about = "the same from the committed offsets",
                          .run = with_client(consume_logs),
                          .arguments = keys},
                         {.usage = "fetch KEY OFFSET [KEY OFFSET ...]",
                          .about = "polls once from these offsets, and commits",
                          .run = with_client(consume_logs),
                          .arguments = made_from(keys, with_first_offsets)}},
            .steps = {"n1 send 0 1", "n2 send 0 2", "n1 poll 0", "n2 resume 0"},
            .spare_update = "send 0 1000000000",
            .load = kafka_load(),
            .for_jepsen = export_log_operation,
            .safety = {{"logs", "no message is lost, repeated or reordered", check_logs},
                       {"delivery", "some poll returns each acknowledged message", check_delivery}},
            .final_reads = polls_of_all_keys,
            .has_unseen = [](const history& it) { return first_unseen(it).has_value(); }};
}

}  // namespace partita::maelstrom
