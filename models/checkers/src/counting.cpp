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

bool is_add(const client_operation& operation) {
    return operation.function == "add" || operation.function == "broadcast";
}

struct element_facts {
    std::size_t add = absent;  ///< the first that did not fail
    std::size_t failed_add = absent;
    std::uint64_t invoked = client_operation::never;
    std::uint64_t confirmed = client_operation::never;  ///< first acknowledged or read
    std::size_t confirmed_by = absent;
    std::vector<std::size_t> reads;  ///< that returned it, in invocation order
};

class set_checker {
   public:
    set_checker(const client_history& history, freshness level, step_meter& meter)
        : history_(history), level_(level), meter_(meter), quote_(history) {}

    void add(std::size_t index) {
        const client_operation& operation = history_[index];
        if (!is_add(operation)) {
            if (operation.outcome == response_kind::ok) reads_.push_back(index);
            return;
        }
        element_facts& facts = facts_of(operation.argument);
        if (operation.outcome == response_kind::fail) {
            facts.failed_add = index;
            return;
        }
        if (facts.add == absent) facts.add = index;
        facts.invoked = std::min(facts.invoked, operation.invoked);
        if (operation.outcome != response_kind::ok) return;
        acknowledged_ = std::min(acknowledged_, operation.responded);
        confirm(facts, index);
    }

    check_outcome check() {
        std::ranges::stable_sort(reads_, {}, [&](std::size_t it) { return history_[it].invoked; });
        for (const std::size_t read : reads_) {
            check_outcome outcome = check_read(read);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        for (std::uint32_t number = 0; number < facts_.size(); ++number) {
            check_outcome outcome = check_element(number);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        return holds(meter_);
    }

    [[nodiscard]] bool any_acknowledged() const { return acknowledged_ != client_operation::never; }
    [[nodiscard]] bool any_read_afterwards() const {
        return !reads_.empty() && acknowledged_ < history_[reads_.back()].invoked;
    }

   private:
    using read_list = std::vector<std::size_t>;

    element_facts& facts_of(const history_value& element) {
        const std::uint32_t number = elements_(element);
        if (number == facts_.size()) facts_.emplace_back();
        return facts_[number];
    }
    void confirm(element_facts& facts, std::size_t index) {
        if (history_[index].responded >= facts.confirmed) return;
        facts.confirmed = history_[index].responded;
        facts.confirmed_by = index;
    }

    check_outcome check_read(std::size_t read) {
        // Go prints an empty list as null, and Jepsen accepts that.
        if (history_[read].result.nothing()) return holds(meter_);
        for (const history_value& element : *history_[read].result.list()) {
            if (!meter_.spend()) return bound_exceeded(meter_);
            element_facts& facts = facts_of(element);
            if (!facts.reads.empty() && facts.reads.back() == read) {
                return violated("duplicate element",
                                quote_(read) + " returned " + to_text(element) + " more than once",
                                {read}, meter_);
            }
            facts.reads.push_back(read);
            if (facts.invoked > history_[read].responded) return unexpected(read, element, facts);
            confirm(facts, read);
        }
        return holds(meter_);
    }

    check_outcome unexpected(std::size_t read, const history_value& element,
                             const element_facts& facts) {
        const std::size_t add = facts.add == absent ? facts.failed_add : facts.add;
        std::string text = quote_(read) + " returned " + to_text(element) + ", which ";
        const char* const verb =
            facts.add == absent ? " failed to add" : " began to add only afterwards";
        text += add == absent ? "nobody added" : quote_(add) + verb;
        return violated("unexpected element", text, {read, add}, meter_);
    }

    check_outcome check_element(std::uint32_t number) {
        const element_facts& facts = facts_[number];
        if (facts.confirmed == client_operation::never || reads_.empty()) return holds(meter_);
        std::uint64_t present_until = facts.confirmed;
        for (const std::size_t read : facts.reads) {
            present_until = std::max(present_until, history_[read].responded);
        }
        if (!meter_.spend(1 + facts.reads.size())) return bound_exceeded(meter_);
        if (history_[reads_.back()].invoked > present_until) {
            const std::size_t read = *first_invoked_after(reads_, present_until);
            const std::size_t last_hit = facts.reads.empty() ? absent : facts.reads.back();
            return violated("lost element",
                            missing_text(number, read) + ", and no later read returned it",
                            {read, facts.confirmed_by, last_hit}, meter_);
        }
        return level_ == freshness::immediate ? check_fresh(number) : holds(meter_);
    }

    /// Returns the first read invoked after `time`.
    [[nodiscard]] read_list::const_iterator first_invoked_after(const read_list& reads,
                                                                std::uint64_t time) const {
        return std::ranges::partition_point(
            reads, [&](std::size_t read) { return history_[read].invoked <= time; });
    }

    /// Checks that every read invoked after the element was known returns it.
    check_outcome check_fresh(std::uint32_t number) {
        const element_facts& facts = facts_[number];
        auto read = first_invoked_after(reads_, facts.confirmed);
        auto hit = first_invoked_after(facts.reads, facts.confirmed);
        if (reads_.end() - read == facts.reads.end() - hit) return holds(meter_);
        for (; hit != facts.reads.end() && *hit == *read; ++hit) ++read;
        return violated("stale read", missing_text(number, *read), {*read, facts.confirmed_by},
                        meter_);
    }

    std::string missing_text(std::uint32_t number, std::size_t read) {
        const std::size_t confirmed_by = facts_[number].confirmed_by;
        const char* verb = is_add(history_[confirmed_by]) ? " had added" : " had returned";
        const std::string text = quote_(read) + " lacks " + to_text(elements_[number]) + ", which ";
        return text + quote_(confirmed_by) + verb + " before it began";
    }

    const client_history& history_;
    freshness level_;
    step_meter& meter_;
    quoter quote_;
    value_numbers elements_;
    std::vector<element_facts> facts_;  // by element
    read_list reads_;
    std::uint64_t acknowledged_ = client_operation::never;  // the first acknowledgement of an add
};

std::string set_operation_error(const client_operation& operation) {
    if (is_add(operation))
        return operation.argument.nothing() ? wrong_argument(operation, "an element") : "";
    if (operation.function != "read") return unknown_function(operation, "add, broadcast or read");
    if (operation.outcome != response_kind::ok || operation.result.list() ||
        operation.result.nothing())
        return {};
    return wrong_result(operation, "a list of elements");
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
        std::ranges::sort(entries_, {}, &entry::time);
        totals sum;
        for (entry& each : entries_) {
            (each.amount > 0 ? sum.gains : sum.losses) += each.amount;
            each.sum = sum;
        }
    }
    /// Returns the totals up to and including `time`.
    [[nodiscard]] totals until(std::uint64_t time) const {
        const auto end = std::ranges::upper_bound(entries_, time, {}, &entry::time);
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

class counter_checker {
   public:
    counter_checker(const client_history& history, freshness level, step_meter& meter)
        : history_(history), level_(level), meter_(meter) {}

    /// Returns false if the sums overflow.
    bool add(std::size_t index) {
        const client_operation& operation = history_[index];
        if (operation.function == "read") {
            if (operation.outcome == response_kind::ok) reads_.push_back(index);
            return true;
        }
        const std::int64_t amount = *operation.argument.number();
        using limits = std::numeric_limits<std::int64_t>;
        if (amount == limits::min()) return false;
        const std::int64_t size = amount < 0 ? -amount : amount;
        if (size > limits::max() - absolute_sum_) return false;
        absolute_sum_ += size;
        invoked_.add(operation.invoked, amount);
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

    check_outcome check() {
        invoked_.finish();
        acknowledged_.finish();
        for (const std::size_t read : reads_) {
            if (!meter_.spend()) return bound_exceeded(meter_);
            check_outcome outcome = check_range(read);
            if (outcome.verdict != verdict::holds) return outcome;
        }
        return check_final_values();
    }

   private:
    check_outcome check_range(std::size_t read) {
        const client_operation& operation = history_[read];
        const auto possible = invoked_.until(operation.responded);
        sums_over_time::totals certain;
        if (level_ == freshness::immediate && operation.invoked > 0) {
            certain = acknowledged_.until(operation.invoked - 1);
        }
        const std::int64_t least = certain.gains + possible.losses;
        const std::int64_t most = certain.losses + possible.gains;
        const std::int64_t value = *operation.result.number();
        if (least <= value && value <= most) return holds(meter_);
        quoter quote(history_);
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
            if (exact ? !values.contains(value) : !within) return wrong_final_value(read, values);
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

    check_outcome wrong_final_value(std::size_t read, const std::set<std::int64_t>& values) {
        quoter quote(history_);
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
    sums_over_time invoked_;
    sums_over_time acknowledged_;
    std::vector<std::int64_t> unknown_;
    std::vector<std::size_t> reads_;
    std::int64_t sum_ = 0;           // of acknowledged adds
    std::int64_t absolute_sum_ = 0;  // sum of absolute values
    std::uint64_t last_add_ = 0;     // latest invocation or acknowledgement
    bool any_acknowledged_ = false;
};

std::string counter_operation_error(const client_operation& operation, bool grows_only) {
    if (operation.function == "add") {
        const std::int64_t* amount = operation.argument.number();
        if (amount == nullptr) return wrong_argument(operation, "a whole number");
        return grows_only && *amount < 0 ? wrong_argument(operation, "a non-negative number") : "";
    }
    if (operation.function != "read") return unknown_function(operation, "add or read");
    if (operation.outcome != response_kind::ok || operation.result.number()) return {};
    return wrong_result(operation, "a whole number");
}

}  // namespace
}  // namespace partita::detail

namespace partita {

result<check_outcome> check_set(const client_history& operations, freshness level,
                                const check_bounds& bounds) {
    using namespace detail;
    const auto status = validate(operations, set_operation_error);
    if (!status) return tl::unexpected(status.error());
    step_meter meter(bounds);
    std::map<history_value, set_checker> sets;
    for (std::size_t index = 0; index < operations.size(); ++index) {
        sets.try_emplace(operations[index].key, operations, level, meter).first->second.add(index);
    }
    bool acknowledged = false;
    bool was_read = false;
    for (auto& [key, set] : sets) {
        check_outcome outcome = set.check();
        if (outcome.verdict != verdict::holds) return outcome;
        acknowledged = acknowledged || set.any_acknowledged();
        was_read = was_read || set.any_read_afterwards();
    }
    return acknowledged && !was_read ? never_read(meter) : holds(meter);
}

result<check_outcome> check_unique_ids(const client_history& operations,
                                       const check_bounds& bounds) {
    using namespace detail;
    step_meter meter(bounds);
    value_numbers identifiers;
    std::vector<std::size_t> first_use;  // operation index, by identifier
    for (std::size_t index = 0; index < operations.size(); ++index) {
        const client_operation& operation = operations[index];
        if (operation.function != "generate") {
            return bad_input(operations, index, unknown_function(operation, "generate"));
        }
        if (operation.outcome != response_kind::ok) continue;
        if (operation.result.nothing()) {
            return bad_input(operations, index, "generate returned no identifier");
        }
        if (!meter.spend()) return bound_exceeded(meter);
        const std::uint32_t number = identifiers(operation.result);
        if (number == first_use.size()) {
            first_use.push_back(index);
            continue;
        }
        quoter quote(operations);
        std::string text = quote(index) + " returned an identifier that ";
        text += quote(first_use[number]) + " had returned";
        return violated("duplicate identifier", text, {index, first_use[number]}, meter);
    }
    return holds(meter);
}

result<check_outcome> check_counter(const client_history& operations, const counter_rules& rules,
                                    const check_bounds& bounds) {
    using namespace detail;
    step_meter meter(bounds);
    std::map<history_value, counter_checker> counters;
    for (std::size_t index = 0; index < operations.size(); ++index) {
        const client_operation& operation = operations[index];
        const std::string reason = counter_operation_error(operation, rules.grows_only);
        if (!reason.empty()) return bad_input(operations, index, reason);
        if (operation.outcome == response_kind::fail) continue;
        auto& counter =
            counters.try_emplace(operation.key, operations, rules.freshness, meter).first->second;
        if (!counter.add(index))
            return bad_input(operations, index, "the sum of all adds does not fit 64 bits");
    }
    check_outcome overall = holds(meter);
    for (auto& [key, counter] : counters) {
        check_outcome outcome = counter.check();
        if (outcome.verdict == verdict::violated || outcome.kind == "step bound") return outcome;
        if (outcome.verdict == verdict::inconclusive) overall = std::move(outcome);
    }
    overall.steps = meter.steps();
    return overall;
}

}  // namespace partita
