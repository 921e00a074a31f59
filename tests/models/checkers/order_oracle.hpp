#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include <client_histories.hpp>
#include <partita/checkers/linearizability.hpp>

/// A second, naive implementation of the stock models and both orders: it tries every permutation
/// and every subset of the operations of unknown outcome. It shares no code with the checkers.
namespace partita::order_oracle {

using test::value;
using store = std::map<history_value, history_value>;

inline history_values& list_in(history_value& slot) {
    if (slot.nothing()) slot = {history_values{}};
    return std::get<history_values>(slot.is);
}

inline history_value apply_to_register(history_value& slot, const client_operation& each) {
    if (each.function == "read" || each.function == "get") return slot;
    if (each.function == "cas") {
        const history_values& pair = *each.argument.list();
        const bool fits = slot == pair[0];
        if (fits) slot = pair[1];
        return value(fits);
    }
    if (each.function == "append") {
        slot = value((slot.nothing() ? "" : *slot.text()) + *each.argument.text());
    } else {
        slot = each.argument;
    }
    return {};
}

inline history_value apply_to_queue(history_value& slot, const client_operation& each) {
    history_values& all = list_in(slot);
    if (each.function == "enqueue") {
        all.push_back(each.argument);
        return {};
    }
    if (all.empty()) return {};
    const history_value first = all.front();
    all.erase(all.begin());
    return first;
}

inline history_value apply_to_stack(history_value& slot, const client_operation& each) {
    history_values& all = list_in(slot);
    if (each.function == "push") {
        all.push_back(each.argument);
        return {};
    }
    if (all.empty()) return {};
    const history_value last = all.back();
    all.pop_back();
    return last;
}

inline history_value apply_to_set(history_value& slot, const client_operation& each) {
    history_values& all = list_in(slot);
    if (each.function == "read") return slot;
    const auto position = std::lower_bound(all.begin(), all.end(), each.argument);
    const bool there = position != all.end() && *position == each.argument;
    if (each.function == "add" && !there) all.insert(position, each.argument);
    if (each.function == "remove" && there) all.erase(position);
    return value(each.function == "add" ? !there : there);
}

inline history_value apply_to_counter(history_value& slot, const client_operation& each) {
    if (slot.nothing()) slot = value(0);
    if (each.function == "read") return slot;
    slot = value(*slot.number() + *each.argument.number());
    return {};
}

inline history_value apply_to_lock(history_value& slot, const client_operation& each) {
    const history_value own = value(each.process);
    const bool done = each.function == "acquire" ? slot.nothing() : slot == own;
    if (done) slot = each.function == "acquire" ? own : history_value{};
    return value(done);
}

struct model {
    std::string name;
    std::function<history_value(history_value&, const client_operation&)> apply;
    std::vector<std::string> functions;
};

inline const std::vector<model>& models() {
    static const std::vector<model> all{
        {"register", apply_to_register, {"read", "read", "write"}},
        {"cas-register", apply_to_register, {"read", "write", "cas", "cas"}},
        {"kv", apply_to_register, {"get", "get", "read", "put", "append", "append", "append"}},
        {"queue", apply_to_queue, {"enqueue", "dequeue"}},
        {"set", apply_to_set, {"add", "remove", "contains", "add", "remove", "read"}},
        {"counter", apply_to_counter, {"add", "read", "read"}},
        {"lock", apply_to_lock, {"acquire", "release"}},
        {"stack", apply_to_stack, {"push", "pop"}},
    };
    return all;
}

/// Whether the function removes an element. On an empty container, null is a valid result.
inline bool takes(const std::string& function) {
    return function == "dequeue" || function == "pop";
}

/// Whether an operation could have answered as it did.
inline bool agrees(const client_operation& each, const history_value& answer) {
    if (each.outcome != response_kind::ok) return true;
    const bool returns_success =
        each.function == "cas" || each.function == "acquire" || each.function == "release";
    if (returns_success && each.result.nothing()) return answer == value(true);
    const bool may_be_silent = each.function == "add" || each.function == "remove";
    if (may_be_silent && each.result.nothing()) return true;
    return each.result == answer;
}

inline bool comes_before(const client_operation& one, const client_operation& other,
                         kept_order order) {
    if (one.outcome != response_kind::ok || one.responded >= other.invoked) return false;
    return order == kept_order::real_time || one.process == other.process;
}

inline bool any_order(const model& judge, const client_history& history, kept_order order,
                      std::vector<bool>& left, const store& now) {
    bool done = true;
    for (std::size_t i = 0; i < history.size(); ++i) {
        done = done && (!left[i] || history[i].outcome != response_kind::ok);
    }
    if (done) return true;
    for (std::size_t i = 0; i < history.size(); ++i) {
        if (!left[i]) continue;
        bool first = true;
        for (std::size_t j = 0; j < history.size(); ++j) {
            first = first && !(left[j] && comes_before(history[j], history[i], order));
        }
        if (!first) continue;
        store next = now;
        if (!agrees(history[i], judge.apply(next[history[i].key], history[i]))) continue;
        left[i] = false;
        if (any_order(judge, history, order, left, next)) return true;
        left[i] = true;
    }
    return false;
}

inline bool has_order(const model& judge, const client_history& history, kept_order order) {
    std::vector<bool> left;
    for (const client_operation& each : history)
        left.push_back(each.outcome != response_kind::fail);
    return any_order(judge, history, order, left, {});
}

inline bool is_order(const model& judge, const client_history& history, kept_order order,
                     const std::vector<std::size_t>& witness) {
    if (!keeps_order(history, order, witness)) return false;
    store now;
    for (const std::size_t index : witness) {
        const client_operation& each = history[index];
        if (!agrees(each, judge.apply(now[each.key], each))) return false;
    }
    return true;
}

/// The events up to and including `end`.
inline client_history prefix(const client_history& history, std::uint64_t end) {
    client_history events;
    for (client_operation each : history) {
        if (each.invoked > end) continue;
        if (each.outcome != response_kind::unknown && each.responded > end) {
            each.outcome = response_kind::unknown;
            each.result = {};
            each.responded = client_operation::never;
        }
        events.push_back(each);
    }
    return events;
}

struct shape {
    std::size_t operations = 6;
    std::size_t processes = 3;
    std::size_t keys = 2;
    std::size_t values = 3;
    std::size_t unknown_percent = 25;
    std::size_t wrong_percent = 15;
    bool unique_values = false;
};

/// Generates a client history of a server that is correct except for occasional wrong answers.
/// `pick(n)` returns a number below n.
class history_maker {
   public:
    using picker = std::function<std::size_t(std::size_t)>;

    history_maker(const model& judge, const shape& options, picker pick)
        : judge_(judge), shape_(options), pick_(std::move(pick)), open_(options.processes) {}

    client_history make() {
        while (history_.size() < shape_.operations) step();
        for (std::size_t process = 0; process < open_.size(); ++process) respond(process);
        return history_;
    }

   private:
    [[nodiscard]] bool chance(std::size_t percent) { return pick_(100) < percent; }

    void step() {
        const std::size_t process = pick_(shape_.processes);
        if (open_[process]) {
            respond(process);
        } else {
            invoke(process);
        }
    }

    void invoke(std::size_t process) {
        client_operation each;
        each.process = static_cast<std::int64_t>(process);
        each.function = judge_.functions[pick_(judge_.functions.size())];
        if (shape_.keys > 1) each.key = value(std::string(1, static_cast<char>('a' + key())));
        each.argument = argument(each.function);
        each.invoked = ++position_;
        open_[process] = history_.size();
        history_.push_back(each);
        early_.push_back(chance(50));
        answers_.emplace_back();
        if (early_.back()) answers_.back() = judge_.apply(now_[each.key], each);
    }
    std::size_t key() { return pick_(shape_.keys); }

    history_value any_value() {
        ++values_;
        const std::size_t chosen = shape_.unique_values ? values_ : pick_(shape_.values) + 1;
        if (judge_.name != "kv") return value(static_cast<std::int64_t>(chosen));
        static const std::array<std::string, 4> tricky{"", "a", "ab", "b"};
        return value(shape_.unique_values ? std::to_string(chosen) + " " : tricky[chosen % 4]);
    }
    history_value argument(const std::string& function) {
        const bool none = function == "read" || function == "get" || takes(function) ||
                          function == "acquire" || function == "release";
        if (none) return {};
        if (function == "cas") return {history_values{any_value(), any_value()}};
        return any_value();
    }

    void respond(std::size_t process) {
        if (!open_[process]) return;
        const std::size_t index = *open_[process];
        open_[process].reset();
        client_operation& each = history_[index];
        if (chance(shape_.unknown_percent)) {
            if (!early_[index] && chance(50)) judge_.apply(now_[each.key], each);
            return;
        }
        if (!early_[index]) answers_[index] = judge_.apply(now_[each.key], each);
        each.outcome = response_kind::ok;
        each.responded = ++position_;
        each.result = chance(shape_.wrong_percent) ? wrong(answers_[index]) : answers_[index];
        const bool returns_success = each.function == "cas" || each.function == "add" ||
                                     each.function == "remove" || each.function == "acquire";
        const bool is_no = each.result == value(false);
        if (returns_success && !is_no && chance(30)) each.result = {};
        if (each.result.nothing() && chance(10) && !takes(each.function)) fail(each);
    }
    static void fail(client_operation& each) {
        if (each.function == "read" || each.function == "get") each.outcome = response_kind::fail;
    }

    history_value wrong(const history_value& answer) {
        if (std::holds_alternative<bool>(answer.is)) return value(!std::get<bool>(answer.is));
        if (answer.number() != nullptr) return value(static_cast<std::int64_t>(pick_(4)));
        if (answer.text() != nullptr && !answer.text()->empty()) {
            return value(answer.text()->substr(0, answer.text()->size() - 1));
        }
        if (answer.list() != nullptr && !answer.list()->empty()) {
            history_values fewer = *answer.list();
            fewer.pop_back();
            return {fewer};
        }
        return answer;
    }

    const model& judge_;
    shape shape_;
    picker pick_;
    client_history history_;
    std::vector<std::optional<std::size_t>> open_;  // each process's operation
    std::vector<bool> early_;                       // took effect when invoked
    history_values answers_;
    store now_;
    std::uint64_t position_ = 0;
    std::size_t values_ = 0;
};

inline client_history make_history(const model& judge, const shape& options, std::uint64_t seed) {
    std::mt19937_64 draw(seed);
    return history_maker(judge, options, [&](std::size_t n) { return draw() % n; }).make();
}

}  // namespace partita::order_oracle
