#include <partita/checkers/workloads.hpp>

#include <algorithm>
#include <map>

#include <partita/text/number.hpp>

#include "report.hpp"
#include "transactions/transaction_view.hpp"

namespace partita {
namespace detail {
namespace {

/// The keys of a group for which one transaction read a value other than null.
struct group_read {
    std::size_t operation = 0;
    history_values written;
};

check_outcome find_long_fork(const client_history& history, std::vector<group_read>& reads,
                             step_meter& meter) {
    std::ranges::stable_sort(reads, {}, [](const group_read& it) { return it.written.size(); });
    const auto fork =
        std::ranges::adjacent_find(reads, [](const auto& smaller, const auto& larger) {
            return !std::ranges::includes(larger.written, smaller.written);
        });
    if (fork == reads.end()) return holds(meter);
    const auto only_in = [](const group_read& one, const group_read& other) {
        return to_text(*std::ranges::find_if(one.written, [&](const auto& key) {
            return !std::ranges::binary_search(other.written, key);
        }));
    };
    quoter quote(history);
    return violated("long fork",
                    quote(fork[1].operation) + " observed the write of key " +
                        only_in(fork[1], fork[0]) + " but not that of " +
                        only_in(fork[0], fork[1]) + ", and " + quote(fork[0].operation) +
                        " the reverse",
                    {fork[1].operation, fork[0].operation}, meter);
}

/// The operations on one key.
class unordered_queue {
   public:
    unordered_queue(const client_history& history, const queue_rules& rules)
        : history_(history), rules_(rules) {}

    void add(std::size_t index) {
        const client_operation& operation = history_[index];
        if (operation.function == "enqueue")
            return elements_[operation.argument].enqueues.push_back(index);
        const bool drains = operation.function == "drain";
        if (operation.outcome == response_kind::unknown) {
            unknown_removals_ += drains ? history_.size() : 1;
        } else if (drains) {
            last_drain_ = index;
            for (const history_value& each : *operation.result.list())
                elements_[each].dequeues.push_back(index);
        } else if (!operation.result.nothing()) {
            elements_[operation.result].dequeues.push_back(index);
        }
    }

    check_outcome check(step_meter& meter) {
        quoter quote(history_);
        std::vector<std::size_t> missing;
        for (auto& [value, element] : elements_) {
            if (!meter.spend()) return bound_exceeded(meter);
            const auto& [enqueues, dequeues] = element;
            std::ranges::sort(element.dequeues, {},
                              [&](std::size_t it) { return history_[it].responded; });
            for (std::size_t count = 0;
                 count < dequeues.size() && (count == 0 || !rules_.allows_duplicates); ++count) {
                if (count < enqueues.size() &&
                    history_[enqueues[count]].invoked <= history_[dequeues[count]].responded)
                    continue;
                const std::string text =
                    quote(dequeues[count]) + " returned " + shortened(to_text(value));
                if (count == 0)
                    return violated("unexpected element", text + ", which had not been enqueued",
                                    {dequeues[0]}, meter);
                return violated("duplicate element",
                                text + " again, after " + quote(dequeues[count - 1]) +
                                    "; it had been enqueued " + counted(count, "time"),
                                {dequeues[count], dequeues[count - 1]}, meter);
            }
            std::size_t due = 0;
            for (const std::size_t each : enqueues) {
                if (is_due(history_[each]) && ++due > dequeues.size()) missing.push_back(each);
            }
        }
        if (missing.size() <= (rules_.ends_empty ? 0 : unknown_removals_)) return holds(meter);
        if (!rules_.ends_empty && !last_drain_) return never_read(meter);
        const std::string text = "no dequeue or drain returned the element of " +
                                 quote(missing.front()) + " (" +
                                 counted(missing.size(), "element") + " in all)";
        if (last_drain_) missing.insert(missing.begin() + 1, *last_drain_);
        return violated("lost element", text, missing, meter);
    }

   private:
    struct element_operations {
        std::vector<std::size_t> enqueues;
        std::vector<std::size_t> dequeues;
    };
    [[nodiscard]] bool is_due(const client_operation& enqueue) const {
        return enqueue.outcome == response_kind::ok &&
               (rules_.ends_empty || !last_drain_ ||
                enqueue.responded < history_[*last_drain_].invoked);
    }

    const client_history& history_;
    queue_rules rules_;
    std::map<history_value, element_operations> elements_;
    std::optional<std::size_t> last_drain_;
    std::size_t unknown_removals_ = 0;
};

}  // namespace
}  // namespace detail

result<check_outcome> check_bank(const client_history& history, overdrafts rule,
                                 const check_bounds& bounds) {
    using namespace detail;
    step_meter meter(bounds);
    quoter quote(history);
    std::map<history_value, std::pair<std::int64_t, std::size_t>> first_reads;  // by key
    for (std::size_t index = 0; index < history.size(); ++index) {
        const client_operation& read = history[index];
        if (read.function == "transfer") continue;
        if (read.function != "read")
            return bad_input(history, index, unknown_function(read, "transfer or read"));
        if (read.outcome != response_kind::ok) continue;
        if (!read.result.list())
            return bad_input(history, index, "a read must return a map or a list of balances");
        if (!meter.spend()) return bound_exceeded(meter);
        std::int64_t total = 0;
        std::int64_t least = 0;
        for (const history_value& each : *read.result.list()) {
            const history_value& balance =
                each.list() && each.list()->size() == 2 ? each.list()->back() : each;
            if (balance.nothing())
                return violated("missing balance",
                                quote(index) + " returned an account without a balance", {index},
                                meter);
            if (!balance.number() || __builtin_add_overflow(total, *balance.number(), &total))
                return bad_input(history, index,
                                 "expected whole balances whose total fits 64 bits, found " +
                                     shortened(to_text(balance)));
            least = std::min(least, *balance.number());
        }
        const auto [expected, first] =
            first_reads.try_emplace(read.key, total, index).first->second;
        if (total != expected) {
            return violated("wrong total",
                            quote(index) + " has a total of " + std::to_string(total) + ", but " +
                                quote(first) + " has " + std::to_string(expected),
                            {index, first}, meter);
        }
        if (least < 0 && rule == overdrafts::forbidden)
            return violated("negative balance",
                            quote(index) + " has a balance of " + std::to_string(least), {index},
                            meter);
    }
    return first_reads.empty() && !history.empty() ? never_read(meter) : holds(meter);
}

result<check_outcome> check_long_fork(const client_history& history, const check_bounds& bounds) {
    using namespace detail;
    step_meter meter(bounds);
    std::map<history_values, std::vector<group_read>> groups;
    std::map<history_value, history_value> values;
    std::map<history_value, const history_values*> group_of;
    for (std::size_t index = 0; index < history.size(); ++index) {
        if (history[index].outcome != response_kind::ok) continue;
        const history_values* const micros = micro_operations_of(history[index]);
        if (!micros) return bad_input(history, index, "expected a list of micro-operations");
        if (!meter.spend()) return bound_exceeded(meter);
        history_values keys;
        group_read read{index, {}};
        for (const history_value& each : *micros) {
            const auto micro = parse_micro_operation(each);
            if (!micro ||
                (!micro->value->nothing() &&
                 values.try_emplace(*micro->key, *micro->value).first->second != *micro->value))
                return bad_input(
                    history, index,
                    "expected reads and writes with one value per key; try the model rw-register");
            if (micro->reads()) keys.push_back(*micro->key);
            if (micro->reads() && !micro->value->nothing()) read.written.push_back(*micro->key);
        }
        sort_unique(keys);
        sort_unique(read.written);
        if (keys.size() < 2) continue;
        auto& group = *groups.try_emplace(keys).first;
        group.second.push_back(std::move(read));
        for (const history_value& key : keys) {
            if (group_of.try_emplace(key, &group.first).first->second != &group.first)
                return bad_input(history, index,
                                 "key " + to_text(key) +
                                     " is read in two different groups; try the model rw-register");
        }
    }
    for (auto& [keys, reads] : groups) {
        check_outcome outcome = find_long_fork(history, reads, meter);
        if (outcome.verdict != verdict::holds) return outcome;
    }
    return groups.empty() && !history.empty() ? never_read(meter) : holds(meter);
}

result<check_outcome> check_unordered_queue(const client_history& history, const queue_rules& rules,
                                            const check_bounds& bounds) {
    using namespace detail;
    step_meter meter(bounds);
    std::map<history_value, unordered_queue> queues;
    for (std::size_t index = 0; index < history.size(); ++index) {
        const client_operation& operation = history[index];
        const std::string& function = operation.function;
        if (function != "enqueue" && function != "dequeue" && function != "drain")
            return bad_input(history, index,
                             unknown_function(operation, "enqueue, dequeue or drain"));
        if (function == "drain" && operation.outcome == response_kind::ok &&
            !operation.result.list())
            return bad_input(history, index, "a drain must return a list of elements");
        if (operation.outcome != response_kind::fail)
            queues.try_emplace(operation.key, history, rules).first->second.add(index);
    }
    std::optional<check_outcome> undecided;
    for (auto& [key, queue] : queues) {
        check_outcome outcome = queue.check(meter);
        if (outcome.verdict == verdict::violated) return outcome;
        if (outcome.verdict == verdict::inconclusive) undecided = std::move(outcome);
    }
    return undecided.value_or(holds(meter));
}

}  // namespace partita
