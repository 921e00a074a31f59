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
    const char* about;  ///< see history_checker
    result<check_outcome> (*check)(kept_order, const client_history&, const check_bounds&,
                                   const search_options&);
};
[[nodiscard]] std::span<const stock_model> stock_models();
[[nodiscard]] result<check_outcome> check_etcd(kept_order, const client_history&,
                                               const check_bounds&, const search_options&);

// Two of them are here, for the benchmarks, which search them in another way. `wrong` of each says
// what an operation should look like, and is empty where it does; results are looked at where the
// outcome is ok.

inline std::string unknown_function(const client_operation& each, const std::string& expected) {
    if (each.function == "etcd") return "a request of etcd needs the model etcd";
    if (each.function == "drain") return "drain needs the model unordered-queue or total-queue";
    return "unknown function " + each.function + "; expected " + expected;
}
inline std::string wrong_argument(const client_operation& each, const std::string& expected) {
    return each.function + " of " + shortened(to_text(each.argument)) + "; expected " + expected;
}
inline std::string wrong_result(const client_operation& each, const std::string& expected) {
    return each.function + " answered " + shortened(to_text(each.result)) + "; expected " +
           expected;
}
/// A read has no argument.
inline std::string wrong_read(const client_operation& each) {
    return is_plain_read(each) ? "" : wrong_argument(each, "no argument");
}
/// Whether it was done: a truth value, or nothing for true.
inline std::string wrong_flag(const client_operation& each) {
    const bool shaped = each.outcome != response_kind::ok || each.result.nothing() ||
                        std::holds_alternative<bool>(each.result.is);
    return shaped ? "" : wrong_result(each, "true, false or nothing");
}
inline bool says_no(const history_value& flag) { return flag == history_value{false}; }

/// Registers by key: `read`, `write v`, and with `cas [from, to]` where `swaps`. A key that was not
/// written yet holds nothing.
class register_model {
   public:
    using state = std::uint32_t;  // the number of a value
    enum class functions : std::uint8_t { read, write, swap };
    struct operation {
        functions function = functions::read;
        bool known = false;          // how it ended
        bool refused = false;        // a swap
        std::uint32_t expected = 0;  // by a swap
        std::uint32_t value = 0;     // a read: what it gave
    };
    static constexpr const char* noun = "the register";

    explicit register_model(const client_history& = {}) { numbers_(history_value{}); }

    static std::string wrong(const client_operation& each, bool swaps) {
        if (each.function == "read") return wrong_read(each);
        if (each.function == "write") return {};
        if (!swaps) return unknown_function(each, "read or write");
        if (each.function != "cas") return unknown_function(each, "read, write or cas");
        if (each.argument.list() == nullptr || each.argument.list()->size() != 2) {
            return wrong_argument(each, "[from, to]");
        }
        return wrong_flag(each);
    }

    operation prepare(const client_operation& each) {
        operation coded;
        coded.known = each.outcome == response_kind::ok;
        if (each.function == "read") {
            if (coded.known) coded.value = numbers_(each.result);
        } else if (each.function == "write") {
            coded.function = functions::write;
            coded.value = numbers_(each.argument);
        } else {
            coded.function = functions::swap;
            coded.expected = numbers_((*each.argument.list())[0]);
            coded.value = numbers_((*each.argument.list())[1]);
            coded.refused = coded.known && says_no(each.result);
        }
        return coded;
    }
    static history_value partition(const client_operation& each) { return each.key; }

    [[nodiscard]] state initial() const { return 0; }
    [[nodiscard]] std::optional<state> step(const state& now, const operation& next) const {
        if (next.function == functions::write) return next.value;
        if (next.function == functions::read) {
            return next.known && next.value != now ? std::nullopt : std::optional(now);
        }
        const bool fits = next.expected == now;
        if (next.known && next.refused == fits) return std::nullopt;
        return fits ? next.value : now;
    }
    [[nodiscard]] bool read_only(const operation& each) const {
        return each.function == functions::read || each.refused;
    }
    [[nodiscard]] std::vector<observation<state>> observe(const std::vector<operation>& all) const {
        std::vector<observation<state>> seen(all.size());
        for (std::size_t i = 0; i < all.size(); ++i) {
            const operation& each = all[i];
            if (each.function == functions::read) {
                if (each.known) seen[i].before = each.value;
            } else if (!each.refused) {
                seen[i].after = each.value;
                if (each.function == functions::swap && each.known) seen[i].before = each.expected;
            }
        }
        note_unseen(all, seen);
        return seen;
    }
    [[nodiscard]] std::optional<history_value> answer(const state& now,
                                                      const operation& next) const {
        if (next.function == functions::read) return numbers_[now];
        if (next.function == functions::swap) return history_value{next.expected == now};
        return history_value{};
    }
    [[nodiscard]] std::string describe(const state& now) const { return to_text(numbers_[now]); }

   private:
    /// Writes of unknown outcome whose value was neither read nor waited for by a swap. Where a
    /// swap was refused, any of them may have been the reason.
    static void note_unseen(const std::vector<operation>& all,
                            std::vector<observation<state>>& seen) {
        std::set<std::uint32_t> wanted;
        for (const operation& each : all) {
            if (each.refused) return;
            if (each.function == functions::read && each.known) wanted.insert(each.value);
            if (each.function == functions::swap) wanted.insert(each.expected);
        }
        for (std::size_t i = 0; i < all.size(); ++i) {
            seen[i].unseen = !all[i].known && all[i].function == functions::write &&
                             !wanted.contains(all[i].value);
        }
    }

    value_numbers numbers_;
};

/// A map: `get`, `put v`, `append text` by key; `read` and `write` mean get and put.
class kv_model {
   public:
    /// Empty: nothing. A text: `s` and the text. Any other value: `v` and its number.
    using state = std::string;
    enum class functions : std::uint8_t { get, put, append };
    struct operation {
        functions function = functions::get;
        bool known = false;
        std::string value;  // as a state; of an append: the text
    };
    static constexpr const char* noun = "the value";

    explicit kv_model(const client_history& = {}) {}

    static std::string wrong(const client_operation& each) {
        if (each.function == "get" || each.function == "read") return wrong_read(each);
        if (each.function == "put" || each.function == "write") return {};
        if (each.function != "append") {
            return unknown_function(each, "get, put, append, read or write");
        }
        return each.argument.text() == nullptr ? wrong_argument(each, "a text") : "";
    }

    operation prepare(const client_operation& each) {
        operation coded;
        coded.known = each.outcome == response_kind::ok;
        if (each.function == "append") {
            coded.function = functions::append;
            coded.value = *each.argument.text();
        } else if (each.function == "put" || each.function == "write") {
            coded.function = functions::put;
            coded.value = encoded(each.argument);
        } else if (coded.known) {
            coded.value = encoded(each.result);
        }
        return coded;
    }
    static history_value partition(const client_operation& each) { return each.key; }

    [[nodiscard]] state initial() const { return {}; }
    [[nodiscard]] std::optional<state> step(const state& now, const operation& next) const {
        if (next.function == functions::put) return next.value;
        if (next.function == functions::get) {
            return next.known && next.value != now ? std::nullopt : std::optional(now);
        }
        if (now.empty()) return text_state(next.value);
        return is_text(now) ? std::optional(now + next.value) : std::nullopt;
    }
    [[nodiscard]] bool read_only(const operation& each) const {
        return each.function == functions::get;
    }
    [[nodiscard]] std::vector<observation<state>> observe(const std::vector<operation>&) const;
    [[nodiscard]] std::optional<history_value> answer(const state& now,
                                                      const operation& next) const {
        return next.function == functions::get ? decoded(now) : history_value{};
    }
    [[nodiscard]] std::string describe(const state& now) const {
        return shortened(to_text(decoded(now)));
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

/// What reads tell of the states around appends: where a text that was read is made of the texts
/// that were put and appended in one way only, each of these whose text is nobody else's was that
/// piece of it.
class append_observer {
   public:
    explicit append_observer(const std::vector<kv_model::operation>& all)
        : all_(all), seen_(all.size()) {
        const auto each_once = [](auto& list) {
            std::sort(list.begin(), list.end());
            list.erase(std::unique(list.begin(), list.end()), list.end());
        };
        for (std::size_t i = 0; i < all.size(); ++i) add(i);
        each_once(lengths_);
        each_once(reads_);
    }

    [[nodiscard]] std::vector<observation<kv_model::state>> observe() {
        std::string_view previous;
        for (const std::string_view read : reads_) {
            const auto end =
                std::mismatch(read.begin(), read.end(), previous.begin(), previous.end());
            divide(read, static_cast<std::size_t>(end.first - read.begin()));
            if (boundaries_.back().ways > 1) ambiguous_ = true;
            if (boundaries_.back().ways == 1) walk_back(read);
            previous = read;
        }
        for (std::size_t i = 0; i < all_.size(); ++i) {
            const bool append = all_[i].function == kv_model::functions::append;
            if (append) seen_[i].leads_anywhere = ambiguous_ || all_[i].value.empty();
        }
        return std::move(seen_);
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
    /// A place in the text at hand: in how many ways (at most 2) what is before it is made of
    /// pieces, and the last of them.
    struct boundary {
        std::uint8_t ways = 0;
        bool walked = false;
        std::size_t length = 0;
        const piece* last = nullptr;
    };

    void add(std::size_t index) {
        const kv_model::operation& each = all_[index];
        const bool text = kv_model::is_text(each.value);
        if (each.function == kv_model::functions::get) {
            if (!each.known) return;
            seen_[index].before = each.value;
            if (text) reads_.push_back(std::string_view(each.value).substr(1));
            return;
        }
        const bool append = each.function == kv_model::functions::append;
        if (!append) seen_[index].after = each.value;
        if (!append && !text) return;
        const std::string_view added = std::string_view(each.value).substr(append ? 0 : 1);
        if (added.empty()) return;
        piece& made = pieces_[added];
        (append ? made.appends : made.puts).push_back(index);
        lengths_.push_back(added.size());
    }

    /// The boundaries of a text that begins with `kept` letters of the text before it.
    void divide(std::string_view read, std::size_t kept) {
        boundaries_.resize(boundaries_.empty() ? 0 : kept + 1);
        boundaries_.resize(read.size() + 1);
        boundaries_[0].ways = 1;
        const std::size_t longest = lengths_.empty() ? 0 : lengths_.back();
        for (std::size_t begin = kept - std::min(kept, longest); begin < read.size(); ++begin) {
            if (boundaries_[begin].ways > 0) extend(read, begin, kept);
        }
    }

    /// Adds the pieces that begin there and end after `kept`.
    void extend(std::string_view read, std::size_t begin, std::size_t kept) {
        for (const std::size_t length : lengths_) {
            if (length > read.size() - begin) return;
            if (begin + length <= kept) continue;
            const auto found = pieces_.find(read.substr(begin, length));
            if (found == pieces_.end() || (begin > 0 && found->second.appends.empty())) continue;
            boundary& end = boundaries_[begin + length];
            end.ways = static_cast<std::uint8_t>(std::min(2, end.ways + boundaries_[begin].ways));
            end.length = length;
            end.last = &found->second;
        }
    }

    /// Tells of the pieces of a text that is made of them in one way, but those told of before.
    void walk_back(std::string_view read) {
        for (std::size_t end = read.size(); end > 0 && !boundaries_[end].walked;
             end -= boundaries_[end].length) {
            boundaries_[end].walked = true;
            tell(read, end);
        }
    }

    void tell(std::string_view read, std::size_t end) {
        const piece& last = *boundaries_[end].last;
        const std::size_t begin = end - boundaries_[end].length;
        const kv_model::state after = kv_model::text_state(read.substr(0, end));
        if (!last.puts.empty() || last.appends.size() > 1) {
            for (const std::size_t each : last.appends) seen_[each].perhaps.push_back(after);
            return;
        }
        observation<kv_model::state>& only = seen_[last.appends.front()];
        if (only.after) return;
        only.after = after;
        if (begin > 0) only.before = kv_model::text_state(read.substr(0, begin));
    }

    const std::vector<kv_model::operation>& all_;
    std::vector<observation<kv_model::state>> seen_;
    std::unordered_map<std::string_view, piece, text_hash> pieces_;  // order: looked up only
    std::vector<std::size_t> lengths_;                               // of pieces, ascending
    std::vector<std::string_view> reads_;                            // each once, in order
    std::vector<boundary> boundaries_;
    bool ambiguous_ = false;
};

inline std::vector<observation<kv_model::state>> kv_model::observe(
    const std::vector<operation>& all) const {
    return append_observer(all).observe();
}

}  // namespace partita::detail
