// The workload of append-only logs, and its checker. Offsets may be sparse, and polls may be stale.

#include <algorithm>
#include <map>

#include "workloads.hpp"

namespace partita::maelstrom {
namespace {

std::string send_to_log(client& node, const command& request) {
    const json_object body = json_object()
                                 .text("key", std::to_string(request.number(0)))
                                 .signed_number("msg", request.number(1));
    return std::to_string(integer_in(node.call("send", body)["offset"]));
}

/// Polls to the end of the log and commits the last offset. Returns `[START,[OFFSET,MESSAGE]...]`.
std::string consume_log(client& node, const command& request) {
    constexpr int polls_max = 100;
    const std::string key = std::to_string(request.number(0));
    const auto at_offset = [&](std::int64_t offset) {
        return json_object().raw("offsets", json_object().signed_number(key, offset).done());
    };
    const auto has_key = [&](const json_reader& it) {
        return !it.is_null() && it.has(key) && !it[key].is_null();
    };
    std::int64_t next = 0;
    if (request.name == "resume") {
        const json_reader offsets = node.call(
            "list_committed_offsets", json_object().raw("keys", json_texts({key})))["offsets"];
        if (has_key(offsets)) next = integer_in(offsets[key]);
    }
    std::vector<std::string> output{std::to_string(next)};
    for (int polls = 0; polls < polls_max; ++polls) {
        const std::int64_t start = next;
        const json_reader logs = node.call("poll", at_offset(start))["msgs"];
        if (!has_key(logs)) break;
        for (const json_reader& each : logs[key].items()) {
            const auto pair = each.items();
            if (pair.size() != 2 || integer_in(pair[0]) == INT64_MAX)
                each.expected("[offset, message]");
            next = integer_in(pair[0]) + 1;
            output.push_back(json_text(each.value()));
        }
        if (next <= start) break;
    }
    if (output.size() > 1) node.call("commit_offsets", at_offset(next - 1));
    return json_array(output);
}

/// Checks the operations of one key, and keeps the first anomaly.
class log_checker {
   public:
    explicit log_checker(const client_history& operations) : operations_(operations) {
        for (const client_operation& each : operations) {
            if (each.function == "send" && each.outcome != response_kind::fail)
                ++counts_[each.argument].sends;
        }
        for (const client_operation& each : operations) {
            if (each.outcome != response_kind::ok) continue;
            if (each.function == "send") {
                add_send(each);
            } else {
                add_poll(each);
            }
        }
        for (const auto& [poll, offsets] : polls_) check_gaps(*poll, offsets);
    }

    std::optional<finding> anomaly;

   private:
    struct entry {
        history_value content;
        const client_operation* witness;
    };

    struct message_counts {
        std::size_t sends = 0;  ///< that may have taken effect
        std::size_t entries = 0;
    };

    void report(const char* kind, const client_operation& culprit, const std::string& text,
                const client_operation* witness = nullptr) {
        if (anomaly) return;
        anomaly =
            finding{kind, to_text(culprit) + " " + text + (witness ? " " + to_text(*witness) : "")};
    }

    void add_entry(std::int64_t offset, const history_value& content,
                   const client_operation& witness) {
        const auto [slot, is_new] = log_.emplace(offset, entry{content, &witness});
        const entry& first = slot->second;
        if (first.content != content)
            report("inconsistent offsets", witness,
                   "has another message at offset " + std::to_string(offset) + " than",
                   first.witness);
        auto& [sends, entries] = counts_[content];
        if (is_new && ++entries > sends)
            report(sends == 0 ? "unexpected message" : "duplicate message", witness,
                   "shows that the log has " + to_text(content) + " more often than it was sent");
    }

    void add_send(const client_operation& send) {
        add_entry(*send.result.number(), send.argument, send);
        const client_operation* const previous = std::exchange(last_sends_[send.process], &send);
        if (previous != nullptr && previous->result >= send.result)
            report("nonmonotonic send", send, "has no higher offset than the earlier", previous);
    }

    void add_poll(const client_operation& poll) {
        std::vector<std::int64_t> offsets;
        for (const history_value& each : std::span(*poll.result.list()).subspan(1)) {
            const std::int64_t offset = *each.list()->front().number();
            if (!offsets.empty() && offset <= offsets.back())
                report("nonmonotonic poll", poll, "goes back to offset " + std::to_string(offset));
            offsets.push_back(offset);
            add_entry(offset, each.list()->back(), poll);
        }
        polls_.emplace_back(&poll, std::move(offsets));
    }

    /// The highest offset that another consumer may have committed before `poll` ended.
    [[nodiscard]] std::int64_t committed_max(const client_operation& poll) const {
        std::int64_t highest = -1;
        for (const client_operation& each : operations_) {
            if (each.function == "send" || &each == &poll || each.invoked > poll.responded)
                continue;
            if (each.outcome == response_kind::unknown) return INT64_MAX;
            if (each.outcome == response_kind::ok && each.result.list()->size() > 1)
                highest = std::max(highest, *each.result.list()->back().list()->front().number());
        }
        return highest;
    }

    void check_gaps(const client_operation& poll, const std::vector<std::int64_t>& offsets) {
        const std::int64_t start = *poll.result.list()->front().number();
        const std::int64_t committed = committed_max(poll);
        for (const auto& [offset, content] : log_) {
            if (offset < start && offset > committed)
                report("wrong committed offset", poll,
                       "starts after a message that no client has polled:", content.witness);
            if (offset >= start && !offsets.empty() && offset < offsets.back() &&
                std::ranges::count(offsets, offset) == 0)
                report("lost write", poll, "skips offset " + std::to_string(offset) + " of",
                       content.witness);
        }
    }

    const client_history& operations_;
    std::map<history_value, message_counts> counts_;
    std::map<std::int64_t, entry> log_;
    std::map<std::int64_t, const client_operation*> last_sends_;  // by process
    std::vector<std::pair<const client_operation*, std::vector<std::int64_t>>> polls_;
};

std::optional<finding> check_logs(const evidence& facts) {
    std::map<history_value, client_history> logs;
    for (const client_operation& each : operations_of(facts.history))
        logs[each.key].push_back(each);
    for (const auto& [key, operations] : logs) {
        if (auto anomaly = log_checker(operations).anomaly) return anomaly;
    }
    return std::nullopt;
}

}  // namespace

workload kafka_workload() {
    const argument_generator key = one_of({"0", "0", "1"});
    return {.name = "kafka",
            .summary = "keeps append-only logs",
            .commands = {with_unique_value({.usage = "send KEY NUMBER",
                                            .run = with_client(send_to_log),
                                            .arguments = each_of(key, one_integer(1, 99))}),
                         {.usage = "poll KEY",
                          .about = "polls from offset 0 to the end, and commits",
                          .run = with_client(consume_log),
                          .arguments = key},
                         {.usage = "resume KEY",
                          .about = "the same from the committed offset",
                          .run = with_client(consume_log),
                          .arguments = key}},
            .steps = {"n1 send 0 1", "n2 send 0 2", "n1 poll 0", "n2 resume 0"},
            .safety = {"logs", "no message is lost, repeated or reordered", check_logs},
            .final_reads = for_each_key("poll")};
}

}  // namespace partita::maelstrom
