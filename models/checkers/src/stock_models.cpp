#include "stock_models.hpp"

#include <array>
#include <memory>
#include <set>

#include "fifo_queue.hpp"
#include "reading/records.hpp"
#include "transactions/transaction_view.hpp"

namespace partita::detail {
namespace {

using value_list = std::vector<std::uint32_t>;  // numbers of values

history_value values_of(const value_list& list, const value_numbers& numbers) {
    history_values values;
    for (const std::uint32_t each : list) values.push_back(numbers[each]);
    return {values};
}

/// A queue (`enqueue v`, `dequeue`) or a stack (`push v`, `pop`). Removing from an empty one
/// returns null. The state has the oldest element first.
template <bool is_stack>
class sequence_model : public keyed_model<value_list> {
   public:
    struct operation {
        bool puts = false;
        bool has_result = false;
        std::uint32_t value = 0;  // 0: nothing
    };
    static constexpr const char* noun = is_stack ? "the stack" : "the queue";
    static constexpr const char* put = is_stack ? "push" : "enqueue";
    static constexpr const char* take = is_stack ? "pop" : "dequeue";

    explicit sequence_model(const client_history& = {}) { numbers_(history_value{}); }

    static std::string error_of(const client_operation& each) {
        if (each.function == take) return read_error(each);
        if (each.function != put) return unknown_function(each, std::string(put) + " or " + take);
        return each.argument.nothing() ? wrong_argument(each, "a value") : "";
    }

    operation prepare(const client_operation& each) {
        const bool has_result = each.outcome == response_kind::ok;
        if (each.function == put) return {true, has_result, numbers_(each.argument)};
        return {false, has_result, has_result ? numbers_(each.result) : 0};
    }

    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        if (next.puts) {
            state successor;
            successor.reserve(current.size() + 1);
            successor = current;
            successor.push_back(next.value);
            return successor;
        }
        if (next.has_result && next.value != first(current)) return std::nullopt;
        if (current.empty()) return current;
        return is_stack ? state(current.begin(), current.end() - 1)
                        : state(current.begin() + 1, current.end());
    }
    /// A removal that returned null changed nothing.
    [[nodiscard]] bool read_only(const operation& each) const {
        return !each.puts && each.has_result && each.value == 0;
    }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        return numbers_[next.puts ? 0 : first(current)];
    }
    [[nodiscard]] std::string describe(const state& current) const {
        return shortened(to_text(values_of(current, numbers_)));
    }

   private:
    /// The next element to be removed, or 0 if there is none.
    [[nodiscard]] static std::uint32_t first(const state& current) {
        if (current.empty()) return 0;
        return is_stack ? current.back() : current.front();
    }

    value_numbers numbers_;
};

/// A set: `add v`, `remove v`, `contains v`, and `read` of all. If no operation reads the whole
/// set, each element is a separate part.
class set_model {
   public:
    using state = value_list;  // ascending
    enum class functions : std::uint8_t { add, remove, contains, read };
    struct operation {
        functions function = functions::read;
        bool has_result = false;
        std::optional<bool> answer;  // add: it is new; remove: it was there
        std::uint32_t element = 0;
        state all;
    };
    static constexpr const char* noun = "the set";

    explicit set_model(const client_history& history) {
        for (const client_operation& each : history) {
            if (each.function == "read") read_whole_->insert(each.key);
        }
    }

    static std::string error_of(const client_operation& each) {
        const bool ok = each.outcome == response_kind::ok;
        if (each.function == "read") {
            if (ok && each.result.list() == nullptr) return wrong_result(each, "a list");
            return read_error(each);
        }
        const bool contains = each.function == "contains";
        if (!contains && each.function != "add" && each.function != "remove") {
            return unknown_function(each, "add, remove, contains or read");
        }
        if (contains && ok && each.result.nothing()) return wrong_result(each, "true or false");
        return flag_error(each);
    }

    operation prepare(const client_operation& each) {
        operation result;
        result.has_result = each.outcome == response_kind::ok;
        if (each.function == "read") {
            if (!result.has_result) return result;
            for (const history_value& element : *each.result.list())
                result.all.push_back(numbers_(element));
            sort_unique(result.all);
            return result;
        }
        result.function = each.function == "add"      ? functions::add
                          : each.function == "remove" ? functions::remove
                                                      : functions::contains;
        result.element = numbers_(each.argument);
        if (result.has_result && !each.result.nothing()) result.answer = !is_false(each.result);
        return result;
    }
    [[nodiscard]] history_value partition(const client_operation& each) const {
        if (read_whole_->contains(each.key)) return {history_values{each.key}};
        return {history_values{each.key, each.argument}};
    }

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        if (next.function == functions::read) {
            return next.has_result && next.all != current ? std::nullopt : std::optional(current);
        }
        const auto position = std::lower_bound(current.begin(), current.end(), next.element);
        const auto index = position - current.begin();
        const bool is_member = position != current.end() && *position == next.element;
        const bool add = next.function == functions::add;
        if (next.answer && *next.answer != (add ? !is_member : is_member)) return std::nullopt;
        state successor = current;
        if (add && !is_member) successor.insert(successor.begin() + index, next.element);
        if (next.function == functions::remove && is_member)
            successor.erase(successor.begin() + index);
        return successor;
    }
    [[nodiscard]] bool read_only(const operation& each) const {
        return each.function == functions::read || each.function == functions::contains ||
               (each.answer && !*each.answer);
    }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        if (next.function == functions::read) return elements_of(current);
        const bool is_member = std::binary_search(current.begin(), current.end(), next.element);
        return history_value{next.function == functions::add ? !is_member : is_member};
    }
    [[nodiscard]] std::string describe(const state& current) const {
        return shortened(to_text(elements_of(current)));
    }

   private:
    [[nodiscard]] history_value elements_of(const state& current) const {
        return sorted_value(std::get<history_values>(values_of(current, numbers_).is));
    }

    value_numbers numbers_;
    /// The keys that have a `read`. Shared, because the model is copied for each part.
    std::shared_ptr<std::set<history_value>> read_whole_ =
        std::make_shared<std::set<history_value>>();
};

/// Counters by key, from 0: `add n` and `read`. Beyond 64 bits a counter wraps.
class counter_model : public keyed_model<std::int64_t> {
   public:
    struct operation {
        bool add = false;
        bool has_result = false;
        std::int64_t number = 0;
    };
    static constexpr const char* noun = "the counter";

    explicit counter_model(const client_history&) {}

    static std::string error_of(const client_operation& each) {
        if (each.function == "add") {
            return each.argument.number() == nullptr ? wrong_argument(each, "a number") : "";
        }
        if (each.function != "read") return unknown_function(each, "add or read");
        const bool is_valid = each.outcome != response_kind::ok || each.result.number() != nullptr;
        return is_valid ? read_error(each) : wrong_result(each, "a number");
    }

    operation prepare(const client_operation& each) const {
        const bool add = each.function == "add";
        const bool succeeded = each.outcome == response_kind::ok;
        if (!add && !succeeded) return {};
        return {add, succeeded, add ? *each.argument.number() : *each.result.number()};
    }

    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        if (next.add) {
            return static_cast<state>(static_cast<std::uint64_t>(current) +
                                      static_cast<std::uint64_t>(next.number));
        }
        return next.has_result && next.number != current ? std::nullopt : std::optional(current);
    }
    [[nodiscard]] bool read_only(const operation& each) const { return !each.add; }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        return next.add ? history_value{} : history_value{current};
    }
    [[nodiscard]] std::string describe(const state& current) const {
        return std::to_string(current);
    }
};

enum class lock_kind : std::uint8_t {
    mutex,  ///< any process may release it, as in Knossos
    owned,  ///< only the process that holds it
    fenced  ///< owned, and each acquire returns a greater fence than all before it
};

struct lock_state {
    std::uint32_t holder = 0;  // 0: free
    std::int64_t fence = INT64_MIN;
    bool operator==(const lock_state&) const = default;
};

/// Locks by key: `acquire` and `release`. An acquire is refused while the lock is held, also by its
/// own process.
template <lock_kind kind>
class lock_model : public keyed_model<lock_state> {
   public:
    struct operation {
        bool has_result = false;
        bool refused = false;
        std::uint32_t holder_before = 0;
        std::uint32_t holder_after = 0;
        std::optional<std::int64_t> fence;
    };
    static constexpr const char* noun = "the lock";
    static constexpr bool looks_at_process = kind != lock_kind::mutex;

    explicit lock_model(const client_history&) { holders_(history_value{}); }

    static std::string error_of(const client_operation& each) {
        if (each.function != "acquire" && each.function != "release") {
            return unknown_function(each, "acquire or release");
        }
        if (each.outcome == response_kind::ok && each.result.text() != nullptr)
            return wrong_result(each, "true, false or a fence");
        return needs_fence(each) && !fence_of(each) ? wrong_result(each, "a fence: a whole number")
                                                    : "";
    }

    operation prepare(const client_operation& each) {
        operation result;
        result.has_result = each.outcome == response_kind::ok;
        result.refused = result.has_result && is_false(each.result);
        const std::string name =
            each.client.empty() ? "process " + std::to_string(each.process) : client_of(each);
        (each.function == "acquire" ? result.holder_after : result.holder_before) =
            holders_({looks_at_process ? "held by " + name : "held"});
        if (needs_fence(each)) result.fence = *fence_of(each);
        return result;
    }

    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        const bool succeeds = current.holder == next.holder_before;
        if ((next.has_result && next.refused == succeeds) ||
            (next.fence && *next.fence <= current.fence))
            return std::nullopt;
        return succeeds ? state{next.holder_after, next.fence.value_or(current.fence)} : current;
    }
    [[nodiscard]] bool read_only(const operation& each) const { return each.refused; }
    [[nodiscard]] std::vector<observation<state>> observe(
        const std::vector<operation>& operations) const {
        std::vector<observation<state>> facts(operations.size());
        for (std::size_t i = 0; i < operations.size() && kind != lock_kind::fenced; ++i) {
            if (operations[i].refused) continue;
            facts[i].after = state{operations[i].holder_after};
            if (operations[i].has_result) facts[i].before = state{operations[i].holder_before};
        }
        return facts;
    }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        const bool succeeds = current.holder == next.holder_before;
        if (succeeds && kind == lock_kind::fenced && next.holder_after != 0)
            return history_value{std::int64_t{INT64_MAX}};
        return history_value{succeeds};
    }
    [[nodiscard]] std::string describe(const state& current) const {
        const std::string text = current.holder == 0 ? "free" : *holders_[current.holder].text();
        if (current.fence == INT64_MIN) return text;
        const std::string fence = std::to_string(current.fence);
        return current.holder == 0 ? "free for a fence greater than " + fence
                                   : text + " with fence " + fence;
    }
    [[nodiscard]] std::uint64_t hash(const state& current) const {
        return hash_of_state(current.fence) + current.holder;
    }

   private:
    static bool needs_fence(const client_operation& each) {
        return kind == lock_kind::fenced && each.function == "acquire" &&
               each.outcome == response_kind::ok && !is_false(each.result);
    }
    static const std::int64_t* fence_of(const client_operation& each) {
        const history_value& value = each.result.nothing() ? each.argument : each.result;
        return (is_map(value) ? member(value, {"fence", "token"}) : value).number();
    }

    value_numbers holders_;
};

/// Knossos' multi-register: transactions of reads and writes, with values that may repeat. The
/// state has the values by key, without zeros at the end.
class multi_register_model : public keyed_model<value_list> {
   public:
    struct access {
        bool reads = false;
        std::uint32_t key = 0;
        std::uint32_t value = 0;
    };
    using operation = std::vector<access>;

    explicit multi_register_model(const client_history&) { values_(history_value{}); }

    static std::string error_of(const client_operation& transaction) {
        const history_values* const micros = micro_operations_of(transaction);
        const bool is_valid =
            micros != nullptr && std::ranges::all_of(*micros, [](const auto& it) {
                const auto micro = parse_micro_operation(it);
                return micro && micro->function != micro_operation::functions::append;
            });
        return is_valid ? ""
                        : wrong_argument(transaction,
                                         R"(["r", key, value] and ["w", key, value] in a list)");
    }
    operation prepare(const client_operation& transaction) {
        operation accesses;
        const history_values* const micros = micro_operations_of(transaction);
        for (std::size_t index = 0; micros != nullptr && index < micros->size(); ++index) {
            const auto micro = parse_micro_operation((*micros)[index]);
            if (micro && (!micro->reads() || transaction.outcome == response_kind::ok))
                accesses.push_back({micro->reads(), keys_(*micro->key), values_(*micro->value)});
        }
        return accesses;
    }

    [[nodiscard]] std::optional<state> step(state values, const operation& accesses) const {
        values.resize(keys_.size());
        for (const access& each : accesses) {
            if (each.reads && values[each.key] != each.value) return std::nullopt;
            values[each.key] = each.value;
        }
        while (!values.empty() && values.back() == 0) values.pop_back();
        return values;
    }
    [[nodiscard]] bool read_only(const operation& accesses) const {
        return std::ranges::all_of(accesses, &access::reads);
    }

   private:
    value_numbers keys_;
    value_numbers values_;
};

template <typename Model, auto error_of = Model::error_of>
result<check_outcome> check_model(kept_order order, const client_history& history,
                                  const check_bounds& bounds, const search_options& options) {
    if (auto status = validate(history, error_of); !status) return tl::unexpected(status.error());
    // The search is exponential for queues, but it can say what the queue could have held.
    constexpr std::size_t searched_operations_max = 24;
    constexpr std::ptrdiff_t searched_unknown_max = 4;  // each may take effect at any later point
    if (std::is_same_v<Model, sequence_model<false>> && order == kept_order::real_time &&
        (history.size() > searched_operations_max ||
         std::ranges::count(history, response_kind::unknown, &client_operation::outcome) >
             searched_unknown_max)) {
        if (auto outcome = check_fifo_queue(history, bounds)) return *std::move(outcome);
    }
    return check_order(family_of(Model(history)), order, history, bounds, options);
}

constexpr std::array<stock_model, 12> models{{
    {"register", "read -> value or nothing, write value; by key",
     check_model<register_model, register_model::error_of<false>>},
    {"cas-register",
     "read -> value or nothing, write value, cas [from, to] -> true, false or nothing (true); by "
     "key",
     check_model<register_model, register_model::error_of<true>>},
    {"kv",
     "get or read -> value or nothing, put or write value, append text (to nothing: the text); by "
     "key",
     check_model<kv_model>},
    {"queue", "enqueue value, dequeue -> the oldest or nothing; by key",
     check_model<sequence_model<false>>},
    {"stack", "push value, pop -> the newest or nothing; by key",
     check_model<sequence_model<true>>},
    {"set",
     "add value and remove value -> true, false (no change) or nothing (not reported), contains "
     "value -> true or false, read -> list; by key",
     check_model<set_model>},
    {"counter", "add number, read -> number; by key", check_model<counter_model>},
    {"lock",
     "acquire and release -> true, false (refused) or nothing (true), by process, not re-entrant; "
     "by key",
     check_model<lock_model<lock_kind::owned>>},
    {"mutex", "as lock, but any process may release it", check_model<lock_model<lock_kind::mutex>>},
    {"fenced-lock", "as lock; acquire -> a number, or a map with `fence`, that grows",
     check_model<lock_model<lock_kind::fenced>>},
    {"multi-register", "transactions as in rw-register, with values that may repeat",
     check_model<multi_register_model>},
    {"etcd", "the operations.json files of etcd's robustness tests", check_etcd},
}};

}  // namespace

std::span<const stock_model> stock_models() { return models; }

}  // namespace partita::detail

namespace partita {

result<check_outcome> check_stock_model(std::string_view name, kept_order order,
                                        const client_history& operations,
                                        const check_bounds& bounds, const search_options& options) {
    for (const detail::stock_model& each : detail::models) {
        if (each.name == name) return each.check(order, operations, bounds, options);
    }
    return fail(error_code::unknown_name, "no stock model " + std::string(name));
}

}  // namespace partita
