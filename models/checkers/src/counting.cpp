#include <partita/checkers/counting.hpp>

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include "report.hpp"
#include "value_numbers.hpp"

namespace partita::detail {
namespace {

// ---- sets ----

constexpr std::size_t absent = SIZE_MAX;

bool is_add(const client_operation& operation) {
    return operation.function == "add" || operation.function == "broadcast";
}

struct element_facts {
    std::size_t add = absent;  ///< the first that did not fail
    std::size_t failed_add = absent;
    std::uint64_t begun = client_operation::never;
    std::uint64_t acknowledged = client_operation::never;
    std::uint64_t known = client_operation::never;  ///< first acknowledged or read
    std::size_t known_by = absent;
    std::vector<std::size_t> reads;  ///< that returned it, in invocation order
};

class one_set {
   public:
    one_set(const client_history& history, freshness level, step_meter& meter)
        : history_(history), level_(level), meter_(meter) {}

    void add(std::size_t index) {
        const client_operation& operation = history_[index];
        element_facts& facts = facts_of(operation.argument);
        if (operation.outcome == response_kind::fail) {
            facts.failed_add = index;
            return;
        }
        if (facts.add == absent) facts.add = index;
        facts.begun = std::min(facts.begun, operation.invoked);
        if (operation.outcome != response_kind::ok) return;
        facts.acknowledged = std::min(facts.acknowledged, operation.responded);
        know(facts, index);
    }
    void read(std::size_t index) { reads_.push_back(index); }

    check_outcome check() {
        std::stable_sort(reads_.begin(), reads_.end(), [&](std::size_t one, std::size_t other) {
            return history_[one].invoked < history_[other].invoked;
        });
        for (const std::size_t read : reads_) {
            check_outcome outcome = see(read);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        for (std::uint32_t number = 0; number < facts_.size(); ++number) {
            check_outcome outcome = check_element(number);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        return holds(meter_);
    }

    [[nodiscard]] bool any_acknowledged() const {
        return acknowledged_before(client_operation::never);
    }
    [[nodiscard]] bool any_read_afterwards() const {
        return !reads_.empty() && acknowledged_before(history_[reads_.back()].invoked);
    }

   private:
    using read_list = std::vector<std::size_t>;

    element_facts& facts_of(const history_value& element) {
        const std::uint32_t number = elements_(element);
        if (number == facts_.size()) facts_.emplace_back();
        return facts_[number];
    }
    void know(element_facts& facts, std::size_t index) {
        if (history_[index].responded >= facts.known) return;
        facts.known = history_[index].responded;
        facts.known_by = index;
    }
    [[nodiscard]] bool acknowledged_before(std::uint64_t time) const {
        return std::any_of(facts_.begin(), facts_.end(),
                           [&](const element_facts& facts) { return facts.acknowledged < time; });
    }

    check_outcome see(std::size_t read) {
        for (const history_value& element : *history_[read].result.list()) {
            if (!meter_.spend()) return gave_up(meter_);
            element_facts& facts = facts_of(element);
            if (!facts.reads.empty() && facts.reads.back() == read) {
                return violated("duplicate element", read, {}, [&](quotation& quote) {
                    return quote(read) + " returned " + to_text(element) + " more than once";
                });
            }
            facts.reads.push_back(read);
            if (facts.begun > history_[read].responded) return unexpected(read, element, facts);
            know(facts, read);
        }
        return holds(meter_);
    }

    check_outcome unexpected(std::size_t read, const history_value& element,
                             const element_facts& facts) {
        const std::size_t add = facts.add == absent ? facts.failed_add : facts.add;
        return violated("unexpected element", read, {add}, [&](quotation& quote) {
            const std::string text = quote(read) + " returned " + to_text(element) + ", which ";
            if (add == absent) return text + "nobody added";
            if (facts.add == absent) return text + quote(add) + " failed to add";
            return text + quote(add) + " began to add only afterwards";
        });
    }

    check_outcome check_element(std::uint32_t number) {
        const element_facts& facts = facts_[number];
        if (facts.known == client_operation::never || reads_.empty()) return holds(meter_);
        std::uint64_t seen_until = facts.known;
        for (const std::size_t read : facts.reads) {
            seen_until = std::max(seen_until, history_[read].responded);
        }
        if (!meter_.spend(1 + facts.reads.size())) return gave_up(meter_);
        if (history_[reads_.back()].invoked > seen_until) {
            return lost(number, *begun_after(reads_, seen_until));
        }
        return level_ == freshness::immediate ? check_fresh(number) : holds(meter_);
    }

    /// Returns the first read invoked after `time`.
    [[nodiscard]] read_list::const_iterator begun_after(const read_list& reads,
                                                        std::uint64_t time) const {
        return std::partition_point(reads.begin(), reads.end(), [&](std::size_t read) {
            return history_[read].invoked <= time;
        });
    }

    check_outcome lost(std::uint32_t number, std::size_t read) {
        const element_facts& facts = facts_[number];
        std::vector<std::size_t> others{facts.known_by};
        if (!facts.reads.empty()) others.push_back(facts.reads.back());
        return violated("lost element", read, others, [&](quotation& quote) {
            return missing(number, read, quote) + ", and no later read returned it";
        });
    }

    /// Checks that every read invoked after the element was known returns it.
    check_outcome check_fresh(std::uint32_t number) {
        const element_facts& facts = facts_[number];
        auto read = begun_after(reads_, facts.known);
        auto hit = begun_after(facts.reads, facts.known);
        if (reads_.end() - read == facts.reads.end() - hit) return holds(meter_);
        for (; hit != facts.reads.end() && *hit == *read; ++hit) ++read;
        return violated("stale read", *read, {facts.known_by},
                        [&](quotation& quote) { return missing(number, *read, quote); });
    }

    std::string missing(std::uint32_t number, std::size_t read, quotation& quote) {
        const std::size_t known_by = facts_[number].known_by;
        const char* verb = is_add(history_[known_by]) ? " had added" : " had returned";
        const std::string text = quote(read) + " lacks " + to_text(elements_[number]) + ", which ";
        return text + quote(known_by) + verb + " before it began";
    }

    template <typename Words>
    check_outcome violated(const char* kind, std::size_t read, std::vector<std::size_t> others,
                           Words explain) {
        quotation quote(history_);
        others.insert(others.begin(), read);
        std::erase(others, absent);
        return detail::violated(kind, explain(quote), others, meter_);
    }

    const client_history& history_;
    freshness level_;
    step_meter& meter_;
    value_numbers elements_;
    std::vector<element_facts> facts_;  // by element
    read_list reads_;
};

result<void> readable_by_sets(const client_history& history, std::size_t index) {
    const client_operation& operation = history[index];
    if (is_add(operation)) {
        if (!operation.argument.nothing()) return {};
        return unreadable(history, index, "adds nothing");
    }
    if (operation.function != "read") {
        return unreadable(history, index,
                          "no function `" + operation.function + "`; add, broadcast or read");
    }
    if (operation.outcome != response_kind::ok || operation.result.list()) return {};
    return unreadable(history, index, "a read returns a list of elements");
}

// ---- counters ----

/// Limit on the final values tracked exactly. Above it, only their range is checked.
constexpr std::size_t values_max = 10'000;

/// Prefix sums of adds, ordered by time.
class sums_over_time {
   public:
    struct totals {
        std::int64_t gains = 0;
        std::int64_t losses = 0;
    };

    void add(std::uint64_t time, std::int64_t amount) { entries_.push_back({time, amount, {}}); }
    void finish() {
        std::sort(entries_.begin(), entries_.end(),
                  [](const entry& one, const entry& other) { return one.time < other.time; });
        totals sum;
        for (entry& each : entries_) {
            (each.amount > 0 ? sum.gains : sum.losses) += each.amount;
            each.sum = sum;
        }
    }
    /// Returns the totals up to and including `time`.
    [[nodiscard]] totals until(std::uint64_t time) const {
        const auto end = std::partition_point(entries_.begin(), entries_.end(),
                                              [&](const entry& each) { return each.time <= time; });
        return end == entries_.begin() ? totals{} : (end - 1)->sum;
    }

   private:
    struct entry {
        std::uint64_t time;
        std::int64_t amount;
        totals sum;  ///< up to here
    };
    std::vector<entry> entries_;
};

class one_counter {
   public:
    one_counter(const client_history& history, freshness level, step_meter& meter)
        : history_(history), level_(level), meter_(meter) {}

    /// Returns false if the sums overflow.
    bool add(const client_operation& operation) {
        const std::int64_t amount = *operation.argument.number();
        using limits = std::numeric_limits<std::int64_t>;
        if (amount == limits::min()) return false;
        const std::int64_t size = amount < 0 ? -amount : amount;
        if (size > limits::max() - size_of_all_) return false;
        size_of_all_ += size;
        begun_.add(operation.invoked, amount);
        last_add_ = std::max(last_add_, operation.invoked);
        if (operation.outcome == response_kind::ok) {
            acknowledged_.add(operation.responded, amount);
            last_add_ = std::max(last_add_, operation.responded);
            sum_ += amount;
            any_acknowledged_ = true;
        } else {
            unknown_.push_back(amount);
        }
        return true;
    }
    void read(std::size_t index) { reads_.push_back(index); }

    check_outcome check() {
        begun_.finish();
        acknowledged_.finish();
        for (const std::size_t read : reads_) {
            if (!meter_.spend()) return gave_up(meter_);
            check_outcome outcome = check_bounds_of(read);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        return check_final_values();
    }

   private:
    check_outcome check_bounds_of(std::size_t read) {
        const client_operation& operation = history_[read];
        const auto possible = begun_.until(operation.responded);
        sums_over_time::totals certain;
        if (level_ == freshness::immediate && operation.invoked > 0) {
            certain = acknowledged_.until(operation.invoked - 1);
        }
        const std::int64_t least = certain.gains + possible.losses;
        const std::int64_t most = certain.losses + possible.gains;
        const std::int64_t value = *operation.result.number();
        if (least <= value && value <= most) return holds(meter_);
        quotation quote(history_);
        return violated("read out of bounds",
                        quote(read) + " returned " + std::to_string(value) +
                            ", but the adds that it must and can have seen allow " +
                            std::to_string(least) + " to " + std::to_string(most),
                        {read}, meter_);
    }

    check_outcome check_final_values() {
        std::map<std::int64_t, std::size_t> last;
        for (const std::size_t read : reads_) last[history_[read].process] = read;
        bool has_final_read = false;
        const std::set<std::int64_t> values = final_values();
        for (const auto& [process, read] : last) {
            if (history_[read].invoked <= last_add_) continue;
            has_final_read = true;
            const std::int64_t value = *history_[read].result.number();
            const bool exact = values.size() <= values_max;
            const bool within = *values.begin() <= value && value <= *values.rbegin();
            if (exact ? !values.contains(value) : !within) return wrong(read, values);
        }
        return any_acknowledged_ && !has_final_read ? never_read(meter_) : holds(meter_);
    }

    /// The acknowledged sum plus each subset of unknown adds. Above values_max, only the range.
    std::set<std::int64_t> final_values() {
        std::set<std::int64_t> values{sum_};
        for (const std::int64_t amount : unknown_) {
            const std::vector<std::int64_t> sums(values.begin(), values.end());
            meter_.spend(sums.size());
            if (sums.size() <= values_max) {
                for (const std::int64_t value : sums) values.insert(value + amount);
            } else {
                values.insert((amount > 0 ? sums.back() : sums.front()) + amount);
            }
        }
        return values;
    }

    check_outcome wrong(std::size_t read, const std::set<std::int64_t>& values) {
        quotation quote(history_);
        std::string text = quote(read) + " began after all adds, the acknowledged of which are " +
                           std::to_string(sum_) + " together";
        if (values.size() > 1) {
            text += "; with those of unknown outcome, a value from " +
                    std::to_string(*values.begin()) + " to " + std::to_string(*values.rbegin());
        }
        return violated("wrong final value", text, {read}, meter_);
    }

    const client_history& history_;
    freshness level_;
    step_meter& meter_;
    sums_over_time begun_;
    sums_over_time acknowledged_;
    std::vector<std::int64_t> unknown_;
    std::vector<std::size_t> reads_;
    std::int64_t sum_ = 0;          // of acknowledged adds
    std::int64_t size_of_all_ = 0;  // sum of absolute values
    std::uint64_t last_add_ = 0;    // latest invocation or acknowledgement
    bool any_acknowledged_ = false;
};

result<void> readable_by_counters(const client_history& history, std::size_t index,
                                  bool grows_only) {
    const client_operation& operation = history[index];
    if (operation.function == "add") {
        const std::int64_t* amount = operation.argument.number();
        if (amount == nullptr) return unreadable(history, index, "adds no number");
        if (!grows_only || *amount >= 0) return {};
        return unreadable(history, index, "adds a negative number to what only grows");
    }
    if (operation.function != "read") {
        return unreadable(history, index, "no function `" + operation.function + "`; add or read");
    }
    if (operation.outcome != response_kind::ok || operation.result.number()) return {};
    return unreadable(history, index, "a read returns a whole number");
}

}  // namespace
}  // namespace partita::detail

namespace partita {

result<check_outcome> check_set(const client_history& operations, freshness level,
                                const check_bounds& bounds) {
    detail::step_meter meter(bounds);
    std::map<history_value, detail::one_set> sets;
    for (std::size_t index = 0; index < operations.size(); ++index) {
        const client_operation& operation = operations[index];
        const auto status = detail::readable_by_sets(operations, index);
        if (!status) return tl::unexpected(status.error());
        auto& set = sets.try_emplace(operation.key, operations, level, meter).first->second;
        if (detail::is_add(operation)) {
            set.add(index);
        } else if (operation.outcome == response_kind::ok) {
            set.read(index);
        }
    }
    bool acknowledged = false;
    bool was_read = false;
    for (auto& [key, set] : sets) {
        check_outcome outcome = set.check();
        if (outcome.verdict != verdict::holds) return outcome;
        acknowledged = acknowledged || set.any_acknowledged();
        was_read = was_read || set.any_read_afterwards();
    }
    return acknowledged && !was_read ? detail::never_read(meter) : detail::holds(meter);
}

result<check_outcome> check_unique_ids(const client_history& operations,
                                       const check_bounds& bounds) {
    detail::step_meter meter(bounds);
    detail::value_numbers identifiers;
    std::vector<std::size_t> first_use;  // operation index, by identifier
    for (std::size_t index = 0; index < operations.size(); ++index) {
        const client_operation& operation = operations[index];
        if (operation.function != "generate") {
            return detail::unreadable(operations, index,
                                      "no function `" + operation.function + "`; generate");
        }
        if (operation.outcome != response_kind::ok) continue;
        if (operation.result.nothing()) {
            return detail::unreadable(operations, index, "no identifier given");
        }
        if (!meter.spend()) return detail::gave_up(meter);
        const std::uint32_t number = identifiers(operation.result);
        if (number == first_use.size()) {
            first_use.push_back(index);
            continue;
        }
        detail::quotation quote(operations);
        std::string text = quote(index) + " returned an identifier that ";
        text += quote(first_use[number]) + " had returned";
        return detail::violated("duplicate identifier", text, {index, first_use[number]}, meter);
    }
    return detail::holds(meter);
}

result<check_outcome> check_counter(const client_history& operations, const counter_rules& rules,
                                    const check_bounds& bounds) {
    detail::step_meter meter(bounds);
    std::map<history_value, detail::one_counter> counters;
    for (std::size_t index = 0; index < operations.size(); ++index) {
        const client_operation& operation = operations[index];
        const auto status = detail::readable_by_counters(operations, index, rules.grows_only);
        if (!status) return tl::unexpected(status.error());
        if (operation.outcome == response_kind::fail) continue;
        auto& counter =
            counters.try_emplace(operation.key, operations, rules.freshness, meter).first->second;
        if (operation.function == "add" && !counter.add(operation)) {
            return detail::unreadable(operations, index,
                                      "the sum of all adds does not fit 64 bits");
        }
        if (operation.function == "read" && operation.outcome == response_kind::ok) {
            counter.read(index);
        }
    }
    check_outcome overall = detail::holds(meter);
    for (auto& [key, counter] : counters) {
        check_outcome outcome = counter.check();
        if (outcome.verdict == verdict::violated || outcome.kind == "step bound") return outcome;
        if (outcome.verdict == verdict::inconclusive) overall = std::move(outcome);
    }
    overall.steps = meter.steps();
    return overall;
}

}  // namespace partita
