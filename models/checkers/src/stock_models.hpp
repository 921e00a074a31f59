#pragma once

#include <algorithm>
#include <cstring>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <partita/checkers/linearizability.hpp>

#include "report.hpp"
#include "value_numbers.hpp"

namespace partita::detail {

/// A sequential model that comes with Partita.
struct stock_model {
    const char* name;
    const char* summary;  ///< see history_checker::about
    result<check_outcome> (*check)(kept_order, const client_history&, const check_bounds&,
                                   const search_options&);
};
[[nodiscard]] std::span<const stock_model> stock_models();
[[nodiscard]] result<check_outcome> check_etcd(kept_order, const client_history&,
                                               const check_bounds&, const search_options&);

// Two models are in this header because the benchmarks use them with another search. A model's
// `error_of` returns an error message for a malformed operation, or an empty string. It checks the
// result only if the outcome is ok.

/// A read has no argument.
inline std::string read_error(const client_operation& each) {
    return is_plain_read(each) ? "" : wrong_argument(each, "no argument");
}
/// The result must be a boolean, or null for true.
inline std::string flag_error(const client_operation& each) {
    const bool is_valid = each.outcome != response_kind::ok || each.result.nothing() ||
                          std::holds_alternative<bool>(each.result.is);
    return is_valid ? "" : wrong_result(each, "true, false or nothing");
}
inline bool is_false(const history_value& flag) { return flag == history_value{false}; }

/// The base of a model with one object per key, which begins as `State{}`.
template <typename State>
struct keyed_model {
    using state = State;
    static history_value partition(const client_operation& each) { return each.key; }
    static state initial() { return {}; }
};

/// Registers by key: `read`, `write v` and, with `swaps`, `cas [from, to]`. An unwritten key holds
/// null. The state is the number of a value.
class register_model : public keyed_model<std::uint32_t> {
   public:
    enum class functions : std::uint8_t { read, write, swap };
    struct operation {
        functions function = functions::read;
        bool has_result = false;     // the outcome is ok
        bool refused = false;        // a swap
        std::uint32_t expected = 0;  // by a swap
        std::uint32_t value = 0;     // read or written
    };
    static constexpr const char* noun = "the register";

    explicit register_model(const client_history& = {}) { numbers_(history_value{}); }

    template <bool swaps>
    static std::string error_of(const client_operation& each) {
        if (each.function == "read") return read_error(each);
        if (each.function == "write") return {};
        if (!swaps && (each.function == "get" || each.function == "put"))
            return unknown_function(each, "read or write, or the model kv");
        if (!swaps) return unknown_function(each, "read or write");
        if (each.function != "cas") return unknown_function(each, "read, write or cas");
        if (each.argument.list() == nullptr || each.argument.list()->size() != 2) {
            return wrong_argument(each, "[from, to]");
        }
        return flag_error(each);
    }

    operation prepare(const client_operation& each) {
        operation result;
        result.has_result = each.outcome == response_kind::ok;
        if (each.function == "read") {
            if (result.has_result) result.value = numbers_(each.result);
        } else if (each.function == "write") {
            result.function = functions::write;
            result.value = numbers_(each.argument);
        } else {
            result.function = functions::swap;
            result.expected = numbers_((*each.argument.list())[0]);
            result.value = numbers_((*each.argument.list())[1]);
            result.refused = result.has_result && is_false(each.result);
        }
        return result;
    }

    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        if (next.function == functions::write) return next.value;
        if (next.function == functions::read) {
            return next.has_result && next.value != current ? std::nullopt : std::optional(current);
        }
        const bool fits = next.expected == current;
        if (next.has_result && next.refused == fits) return std::nullopt;
        return fits ? next.value : current;
    }
    [[nodiscard]] bool read_only(const operation& each) const {
        return each.function == functions::read || each.refused;
    }
    [[nodiscard]] std::vector<observation<state>> observe(
        const std::vector<operation>& operations) const {
        std::vector<observation<state>> facts(operations.size());
        for (std::size_t i = 0; i < operations.size(); ++i) {
            const operation& each = operations[i];
            if (each.function == functions::read) {
                if (each.has_result) facts[i].before = each.value;
            } else if (!each.refused) {
                facts[i].after = each.value;
                if (each.function == functions::swap && each.has_result)
                    facts[i].before = each.expected;
            }
        }
        mark_unseen(operations, facts);
        return facts;
    }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        if (next.function == functions::read) return numbers_[current];
        if (next.function == functions::swap) return history_value{next.expected == current};
        return history_value{};
    }
    [[nodiscard]] std::string describe(const state& current) const {
        return to_text(numbers_[current]);
    }

   private:
    /// Marks writes of unknown outcome whose value was neither read nor expected by a swap. Marks
    /// none if a swap was refused, because any of them may be the cause.
    static void mark_unseen(const std::vector<operation>& operations,
                            std::vector<observation<state>>& facts) {
        std::set<std::uint32_t> used_values;
        for (const operation& each : operations) {
            if (each.refused) return;
            if (each.function == functions::read && each.has_result) used_values.insert(each.value);
            if (each.function == functions::swap) used_values.insert(each.expected);
        }
        for (std::size_t i = 0; i < operations.size(); ++i) {
            facts[i].unseen = !operations[i].has_result &&
                              operations[i].function == functions::write &&
                              !used_values.contains(operations[i].value);
        }
    }

    value_numbers numbers_;
};

/// A map: `get`, `put v`, `append text`, `delete` by key; `read` and `write` mean get and put.
/// The state is empty for null, `s` and the text for a string, or else `v` and the value's number.
class kv_model : public keyed_model<std::string> {
   public:
    enum class functions : std::uint8_t { get, put, append };
    struct operation {
        functions function = functions::get;
        bool has_result = false;
        std::string value;  // as a state; of an append: the text
    };
    static constexpr const char* noun = "the value";

    explicit kv_model(const client_history& = {}) {}

    static std::string error_of(const client_operation& each) {
        if (each.function == "get" || each.function == "read") return read_error(each);
        if (each.function == "put" || each.function == "write") return {};
        if (each.function == "delete") {
            // An argument may be meant as the key.
            if (each.argument.nothing() && !each.key.nothing()) return {};
            return unknown_function(each, "a put of null in its place");
        }
        if (each.function != "append") {
            return unknown_function(each, "get, put, append, read or write");
        }
        return each.argument.text() == nullptr ? wrong_argument(each, "a string") : "";
    }

    operation prepare(const client_operation& each) {
        operation result;
        result.has_result = each.outcome == response_kind::ok;
        if (each.function == "append") {
            result.function = functions::append;
            result.value = *each.argument.text();
        } else if (each.function == "put" || each.function == "write" ||
                   each.function == "delete") {
            result.function = functions::put;
            result.value = encoded(each.argument);
        } else if (result.has_result) {
            result.value = encoded(each.result);
        }
        return result;
    }

    [[nodiscard]] std::optional<state> step(const state& current, const operation& next) const {
        if (next.function == functions::put) return next.value;
        if (next.function == functions::get) {
            return next.has_result && next.value != current ? std::nullopt : std::optional(current);
        }
        if (current.empty()) return text_state(next.value);
        return is_text(current) ? std::optional(current + next.value) : std::nullopt;
    }
    [[nodiscard]] bool read_only(const operation& each) const {
        return each.function == functions::get;
    }
    [[nodiscard]] std::vector<observation<state>> observe(const std::vector<operation>&) const;
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const operation& next) const {
        return next.function == functions::get ? decoded(current) : history_value{};
    }
    [[nodiscard]] std::string describe(const state& current) const {
        return shortened(to_text(decoded(current)));
    }

    static state text_state(std::string_view text) { return std::string("s").append(text); }
    static bool is_text(const state& value) { return value.starts_with('s'); }

   private:
    [[nodiscard]] state encoded(const history_value& value) {
        if (value.nothing()) return {};
        if (value.text() != nullptr) return text_state(*value.text());
        const std::uint32_t number = numbers_(value);
        std::string bytes(sizeof number, '\0');
        std::memcpy(bytes.data(), &number, sizeof number);
        return "v" + bytes;
    }
    [[nodiscard]] history_value decoded(const state& value) const {
        if (value.empty()) return {};
        if (is_text(value)) return {value.substr(1)};
        std::uint32_t number = 0;
        std::memcpy(&number, value.data() + 1, sizeof number);
        return numbers_[number];
    }

    value_numbers numbers_;
};

/// Infers the states before and after appends. If a string that was read splits into put and
/// appended pieces in exactly one way, each piece that only one operation wrote locates that
/// operation.
class append_observer {
   public:
    explicit append_observer(const std::vector<kv_model::operation>& operations)
        : operations_(operations), facts_(operations.size()) {
        for (std::size_t i = 0; i < operations.size(); ++i) add(i);
        sort_unique(lengths_);
        sort_unique(reads_);
    }

    [[nodiscard]] std::vector<observation<kv_model::state>> observe() {
        std::string_view previous;
        for (const std::string_view read : reads_) {
            const auto end =
                std::mismatch(read.begin(), read.end(), previous.begin(), previous.end());
            split(read, static_cast<std::size_t>(end.first - read.begin()));
            if (boundaries_.back().ways > 1) ambiguous_ = true;
            if (boundaries_.back().ways == 1) walk_back(read);
            previous = read;
        }
        for (std::size_t i = 0; i < operations_.size(); ++i) {
            const bool append = operations_[i].function == kv_model::functions::append;
            if (append) facts_[i].leads_anywhere = ambiguous_ || operations_[i].value.empty();
        }
        return std::move(facts_);
    }

   private:
    struct text_hash {
        std::size_t operator()(std::string_view text) const { return hash_of_state(text); }
    };
    /// A text that was put or appended, and by which operations.
    struct piece {
        std::vector<std::size_t> puts;
        std::vector<std::size_t> appends;
    };
    /// An offset in the current string: the number of ways (capped at 2) to split the prefix into
    /// pieces, and the last piece.
    struct boundary {
        std::uint8_t ways = 0;
        bool walked = false;
        std::size_t length = 0;
        const piece* last = nullptr;
    };

    void add(std::size_t index) {
        const kv_model::operation& each = operations_[index];
        const bool text = kv_model::is_text(each.value);
        if (each.function == kv_model::functions::get) {
            if (!each.has_result) return;
            facts_[index].before = each.value;
            if (text) reads_.push_back(std::string_view(each.value).substr(1));
            return;
        }
        const bool append = each.function == kv_model::functions::append;
        if (!append) facts_[index].after = each.value;
        if (!append && !text) return;
        const std::string_view fragment = std::string_view(each.value).substr(append ? 0 : 1);
        if (fragment.empty()) return;
        piece& entry = pieces_[fragment];
        (append ? entry.appends : entry.puts).push_back(index);
        lengths_.push_back(fragment.size());
    }

    /// Computes the boundaries of `read`, which shares `prefix` bytes with the previous string.
    void split(std::string_view read, std::size_t prefix) {
        boundaries_.resize(boundaries_.empty() ? 0 : prefix + 1);
        boundaries_.resize(read.size() + 1);
        boundaries_[0].ways = 1;
        const std::size_t longest = lengths_.empty() ? 0 : lengths_.back();
        for (std::size_t begin = prefix - std::min(prefix, longest); begin < read.size(); ++begin) {
            if (boundaries_[begin].ways > 0) extend(read, begin, prefix);
        }
    }

    /// Adds the pieces that start at `begin` and end after `prefix`.
    void extend(std::string_view read, std::size_t begin, std::size_t prefix) {
        for (const std::size_t length : lengths_) {
            if (length > read.size() - begin) return;
            if (begin + length <= prefix) continue;
            const auto match = pieces_.find(read.substr(begin, length));
            if (match == pieces_.end() || (begin > 0 && match->second.appends.empty())) continue;
            boundary& end = boundaries_[begin + length];
            end.ways = static_cast<std::uint8_t>(std::min(2, end.ways + boundaries_[begin].ways));
            end.length = length;
            end.last = &match->second;
        }
    }

    /// Records observations for the unvisited pieces of a string that has a unique split.
    void walk_back(std::string_view read) {
        for (std::size_t end = read.size(); end > 0 && !boundaries_[end].walked;
             end -= boundaries_[end].length) {
            boundaries_[end].walked = true;
            record_piece(read, end);
        }
    }

    void record_piece(std::string_view read, std::size_t end) {
        const piece& last = *boundaries_[end].last;
        const std::size_t begin = end - boundaries_[end].length;
        const kv_model::state after = kv_model::text_state(read.substr(0, end));
        if (!last.puts.empty() || last.appends.size() > 1) {
            for (const std::size_t each : last.appends) facts_[each].perhaps.push_back(after);
            return;
        }
        observation<kv_model::state>& facts = facts_[last.appends.front()];
        if (facts.after) return;
        facts.after = after;
        if (begin > 0) facts.before = kv_model::text_state(read.substr(0, begin));
    }

    const std::vector<kv_model::operation>& operations_;
    std::vector<observation<kv_model::state>> facts_;
    std::unordered_map<std::string_view, piece, text_hash> pieces_;  // order: looked up only
    std::vector<std::size_t> lengths_;                               // of pieces, ascending
    std::vector<std::string_view> reads_;                            // each once, in order
    std::vector<boundary> boundaries_;
    bool ambiguous_ = false;
};

inline std::vector<observation<kv_model::state>> kv_model::observe(
    const std::vector<operation>& operations) const {
    return append_observer(operations).observe();
}

}  // namespace partita::detail
