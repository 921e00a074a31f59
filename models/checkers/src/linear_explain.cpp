#include "linear_explain.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "linear_window.hpp"
#include "report.hpp"

namespace partita::detail {
namespace {

constexpr std::uint64_t explanation_steps_max = 4'000'000;
constexpr std::size_t states_tried_max = 24;
constexpr std::size_t alternatives_max = 4;
/// With more, proving the alternatives would use the steps that finding short evidence needs.
constexpr std::size_t claims_with_alternatives_max = 200;
constexpr std::size_t others_quoted_max = 6;
/// The sizes of the windows before the illegal operation in which a proof is tried first.
constexpr std::size_t window_min = 2;
constexpr std::size_t window_max = 512;
/// A history up to this size is explained from its beginning.
constexpr std::size_t claims_without_window_max = 32;

/// Explains why claims have no legal order. Finds the shortest illegal prefix in real time, the
/// illegal operation, the states that it could meet, and the operations that the proof needs.
class order_explainer {
   public:
    order_explainer(const search_context& context, operation_constraints claims,
                    std::uint64_t reached, std::uint64_t steps_max)
        : context_(context), claims_(std::move(claims)), reached_(reached), steps_max_(steps_max) {}

    [[nodiscard]] std::uint64_t steps() const { return steps_; }

    /// Whether the prefix before `end` is illegal. If so, drops the rest.
    bool breaks_before(std::uint64_t end) {
        operation_constraints prefix = prefix_until(end - 1);
        if (decide(prefix, 100'000) != search_end::impossible) return false;
        claims_ = std::move(prefix);
        return true;
    }

    /// Truncates to the shortest illegal prefix and returns its end.
    std::uint64_t shorten() {
        end_ = cut_to_first_illegal();
        // If a failure ends the prefix, an earlier response has observed the failed operation.
        for (const operation_constraint& each : claims_) {
            if (each.failed && each.responded == end_) failure_ = each.index;
        }
        std::erase_if(claims_, [](const operation_constraint& it) { return it.failed; });
        const std::uint64_t illegal_end = failure_ == absent ? end_ : cut_to_first_illegal();
        for (const operation_constraint& each : claims_) {
            if (each.required && each.responded == illegal_end) illegal_ = each.index;
        }
        return end_;
    }

    /// The caller sets `verdict`, `kind` and `steps`.
    check_outcome explain() {
        check_outcome outcome;
        if (!is_shortest_) {
            outcome.explanation =
                "the operations up to " + quote(illegal_) +
                " have no order; the search for the first wrong response reached its bound.";
            return outcome;
        }
        if (illegal_ == absent) {
            const operation_constraints all = claims_;
            relax_others();  // also sets illegal_
            claims_ = all;
        }
        find_unreachable_state();
        if (unreachable_state_.empty()) cut_to_window();
        const operation_constraints original = claims_;
        if (unreachable_state_.empty() && claims_.size() <= claims_with_alternatives_max)
            find_alternatives();
        if (unreachable_state_.empty()) relax_others();
        claims_ = original;
        add_causes();
        if (failure_ != absent) others_.push_back(failure_);

        outcome.evidence.push_back(illegal_);
        outcome.evidence.insert(outcome.evidence.end(), others_.begin(), others_.end());
        outcome.prefix_end = end_;
        outcome.explanation = quote(illegal_) + contrast() + evidence_text();
        return outcome;
    }

   private:
    linear_search search_of(const operation_constraints& claims) const {
        search_reductions reductions = context_.options.reductions;
        reductions.observations = reductions.observations && first_states_.empty();
        linear_search search(context_, claims, reductions);
        search.begin_in_any(first_states_);
        return search;
    }

    search_end decide(const operation_constraints& claims, std::uint64_t steps_max) {
        if (steps_ >= steps_max_) {
            ++undecided_;
            return search_end::running;
        }
        linear_search search = search_of(claims);
        const std::uint64_t budget = steps_max_ - std::min(steps_max_, steps_);
        const search_end end =
            search.run(std::min(steps_max + 4 * claims.size(), budget), context_.bytes_max);
        steps_ += search.steps() + claims.size() / 2;
        if (end == search_end::found) last_order_ = search.order();
        if (end == search_end::running || end == search_end::no_memory) ++undecided_;
        return end;
    }

    operation_constraint& illegal_in(operation_constraints& claims) const {
        return *std::ranges::find(claims, illegal_, &operation_constraint::index);
    }

    /// Returns the claim with an unknown outcome: it may have any result, or no effect.
    operation_constraint unknown(operation_constraint claim) {
        const auto [number, fresh] = unknown_numbers_.try_emplace(claim.index, 0);
        if (fresh) {
            client_operation request = context_.history[claim.index];
            request.outcome = response_kind::unknown;
            request.result = {};
            number->second = context_.objects[claim.object]->add(request);
        }
        claim.number = number->second;
        claim.required = false;
        claim.failed = false;
        claim.responded = client_operation::never;
        return claim;
    }

    /// Returns the prefix up to and including position `end`.
    operation_constraints prefix_until(std::uint64_t end) {
        operation_constraints prefix;
        for (const operation_constraint& each : claims_) {
            if (each.invoked > end) continue;
            prefix.push_back((each.required || each.failed) && each.responded > end ? unknown(each)
                                                                                    : each);
        }
        return prefix;
    }

    /// Prefixes of a legal history are legal, so binary search finds the shortest illegal one.
    /// Finding an order is fast and refuting all orders is slow, so only the result is refuted.
    std::uint64_t cut_to_first_illegal() {
        std::vector<std::uint64_t> ends;
        for (const operation_constraint& each : claims_) {
            if ((each.required || each.failed) && each.responded >= reached_)
                ends.push_back(each.responded);
        }
        sort_unique(ends);
        auto last = ends.end() - 1;  // known to have no order
        for (auto first = ends.begin(); first < last && is_shortest_; ++first) {
            first = std::partition_point(first, last, [&](const std::uint64_t& end) {
                const search_end outcome = decide(prefix_until(end), 20'000 + 4 * claims_.size());
                if (outcome == search_end::impossible) last = ends.begin() + (&end - ends.data());
                return outcome == search_end::found;
            });
            if (first == last) break;
            const search_end outcome = decide(prefix_until(*first), steps_max_ / 2);
            if (outcome == search_end::impossible) last = first;
            is_shortest_ = outcome != search_end::running && outcome != search_end::no_memory;
        }
        claims_ = prefix_until(*last);
        return *last;
    }

    /// Keeps only the operations near the illegal one, if they have no order from any state that
    /// the earlier ones can leave. Where values repeat, a proof from the beginning would have to
    /// cite every earlier write of a value, only to show that it had ended.
    void cut_to_window() {
        if (context_.order != kept_order::real_time || claims_.size() <= claims_without_window_max)
            return;
        first_states_ = reachable_states(context_, claims_, steps_);
        for (std::size_t size = window_min; size <= window_max && !first_states_.empty();
             size *= 2) {
            const std::uint64_t begin = window_begin(claims_, illegal_in(claims_), size);
            operation_constraints window;
            for (const operation_constraint& each : claims_) {
                // One that spans the beginning may have taken effect before it.
                if (each.responded >= begin)
                    window.push_back(each.invoked < begin ? unknown(each) : each);
            }
            if (window.size() == claims_.size()) break;
            if (decide(window, 200'000) != search_end::impossible) continue;
            claims_ = std::move(window);
            return;
        }
        first_states_.clear();
    }

    /// Whether the claims have no order, and the illegal operation can meet no states other than
    /// the alternatives.
    bool is_proved_by(operation_constraints claims, std::uint64_t steps_max) {
        if (decide(claims, steps_max) != search_end::impossible) return false;
        if (alternative_states_.empty()) return true;
        operation_constraint& illegal = illegal_in(claims);
        illegal.number = unknown(illegal).number;
        illegal.never_at = &alternative_states_;
        return decide(claims, steps_max) == search_end::impossible;
    }

    /// Adds operations to the evidence until they suffice to reach each alternative.
    void add_causes() {
        for (std::size_t next = 0; next < alternative_states_.size();) {
            const operation_constraints all = pinned_to(alternative_states_[next++], claims_);
            const auto is_quoted = [&](std::size_t index) {
                return index == illegal_ || std::ranges::binary_search(others_, index);
            };
            operation_constraints quoted;
            operation_constraints optional;
            for (const operation_constraint& each : all) {
                if (is_quoted(each.index)) quoted.push_back(each);
                optional.push_back(is_quoted(each.index) ? each : unknown(each));
            }
            if (decide(quoted, 20'000) != search_end::impossible ||
                decide(optional, 20'000) != search_end::found)
                continue;
            std::erase_if(last_order_, is_quoted);
            others_.insert(others_.end(), last_order_.begin(), last_order_.end());
            std::ranges::sort(others_);
            if (!last_order_.empty()) next = 0;
        }
    }

    operation_constraints relaxed(const std::vector<std::size_t>& indices) {
        operation_constraints subset;
        for (const operation_constraint& each : claims_) {
            const bool is_relaxed = std::binary_search(indices.begin(), indices.end(), each.index);
            // A refused operation changed nothing, but without its response it could have.
            const operation_constraint claim = is_relaxed ? unknown(each) : each;
            if (!is_relaxed || !context_.objects[claim.object]->read_only(claim.number))
                subset.push_back(claim);
        }
        return subset;
    }

    /// Drops the responses that the proof does not need, in batches of decreasing size. `claims_`
    /// remains illegal.
    void relax_others() {
        others_.clear();
        for (const operation_constraint& each : claims_) {
            if (each.required && each.index != illegal_) others_.push_back(each.index);
        }
        std::sort(others_.begin(), others_.end());
        // In a long history the latest operations usually suffice.
        for (std::ptrdiff_t latest = 32; latest <= 2'048 && 2 * latest < std::ssize(others_);
             latest *= 2) {
            operation_constraints subset = relaxed({others_.begin(), others_.end() - latest});
            if (!is_proved_by(subset, 200'000)) continue;
            claims_ = std::move(subset);
            others_.erase(others_.begin(), others_.end() - latest);
        }
        for (std::size_t size = std::max<std::size_t>(1, others_.size() / 2);; size /= 2) {
            const std::size_t undecided_before = undecided_;
            for (std::size_t offset = 0; offset < others_.size() && steps_ < steps_max_;) {
                const std::size_t count = std::min(size, others_.size() - offset);
                const auto begin = others_.begin() + static_cast<std::ptrdiff_t>(offset);
                const auto end = begin + static_cast<std::ptrdiff_t>(count);
                operation_constraints subset = relaxed({begin, end});
                if (is_proved_by(subset, 20'000)) {
                    claims_ = std::move(subset);
                    others_.erase(begin, end);
                } else {
                    offset += count;
                }
            }
            is_minimal_ = undecided_ == undecided_before && steps_ < steps_max_;
            if (size == 1) break;
        }
        if (illegal_ == absent) {  // blame the last operation invoked
            illegal_ = others_.back();
            others_.pop_back();
        }
    }

    /// Returns the states in which the search can try the illegal operation, without applying it.
    std::vector<std::uint32_t> states_tried() {
        operation_constraints claims = claims_;
        operation_constraint& illegal = illegal_in(claims);
        illegal.number = unknown(illegal).number;  // its result must not steer the search
        illegal.blocked = true;
        linear_search search = search_of(claims);
        search.run(std::min<std::uint64_t>(200'000, steps_max_ / 4), context_.bytes_max);
        steps_ += search.steps();
        std::vector<std::uint32_t> states = search.tried_in();
        if (states.size() > states_tried_max) states.resize(states_tried_max);
        return states;
    }

    /// Returns the claims with the illegal operation pinned to `state` and given the model's result
    /// there.
    operation_constraints pinned_to(std::uint32_t state, operation_constraints claims) {
        operation_constraint& illegal = illegal_in(claims);
        numbered_object& object = *context_.objects[illegal.object];
        client_operation other = context_.history[illegal_];
        other.result = object.answer(state, illegal.number).value_or(other.result);
        illegal.number = object.add(other);
        illegal.only_at = state;
        return claims;
    }

    /// Finds every result that the illegal operation could have had, or none: the text says "only".
    void find_alternatives() {
        const operation_constraint& illegal = illegal_in(claims_);
        const numbered_object& object = *context_.objects[illegal.object];
        for (const std::uint32_t state : states_tried()) {
            if (alternatives_.size() > alternatives_max) break;
            const auto answer = object.answer(state, illegal.number);
            if (!answer || decide(pinned_to(state, claims_), 100'000) != search_end::found)
                continue;
            std::string text = object.describe(state);
            states_described_ = !text.empty();
            if (text.empty()) text = to_text(*answer);
            alternatives_.emplace(*answer, text);
            alternative_states_.push_back(state);
        }
        if (alternatives_.size() <= alternatives_max && is_proved_by(claims_, 200'000)) return;
        alternatives_.clear();
        alternative_states_.clear();
    }

    /// Sets `unreachable_state_` if the illegal operation needs a state that no operation can
    /// produce. If only a refusal rules that out, the explanation must cite the refusal instead.
    void find_unreachable_state() {
        operation_constraints claims = claims_;
        for (operation_constraint& each : claims) {
            const client_operation& operation = context_.history[each.index];
            if (each.index != illegal_ && each.required && operation.result == history_value{false})
                each = unknown(each);
        }
        const linear_search search(context_, claims, context_.options.reductions);
        const search_problem& problem = search.problem();
        for (const search_operation& each : problem.operations) {
            if (each.claim.index != illegal_ || each.needs == none) continue;
            const bool is_reachable = problem.watched[each.needs].producers > 0 ||
                                      problem.anywhere[each.object] > 0 ||
                                      each.before == numbered_object::initial;
            if (!is_reachable) unreachable_state_ = each.states->describe(each.before);
        }
    }

    // ---- formatting ----

    /// `process 3 read x = 1 (lines 4 and 9)`.
    std::string quote(std::size_t index) const {
        const client_operation& operation = context_.history[index];
        client_operation request = operation;
        request.outcome = response_kind::fail;  // its text is short and always the same
        std::string text = to_text(request);
        text = shortened(text.substr(0, text.size() - std::string_view(" : fail").size()));
        const bool shows_null =  // null is a result of these functions
            operation.function == "read" || operation.function == "get" ||
            operation.function == "dequeue";
        if (operation.outcome == response_kind::ok && (!operation.result.nothing() || shows_null)) {
            text += " = " + shortened(to_text(operation.result));
        }
        if (operation.outcome == response_kind::fail) text += ", which failed";
        if (operation.response_line == 0 || operation.response_line == operation.line)
            return text + " (" + location(context_.history, index) + ")";
        return text + " (lines " + std::to_string(operation.line) + " and " +
               std::to_string(operation.response_line) + ")";
    }

    /// Contrasts the illegal operation's result with the possible ones.
    std::string contrast() const {
        const bool real_time = context_.order == kept_order::real_time;
        const history_value& key = context_.history[illegal_].key;
        const std::string object = key.nothing() ? context_.family.noun : name_of_key(key);
        if (!unreachable_state_.empty()) {
            return ", but nothing " + std::string(real_time ? "up to then " : "") +
                   "could have made " + object + " " + unreachable_state_ + ".";
        }
        if (alternatives_.empty()) {
            return real_time
                       ? ", but no order of the operations up to this response lets it answer so."
                       : ", but no order that keeps that of every process lets it answer so.";
        }
        std::vector<std::string> parts;
        for (const auto& [answer, text] : alternatives_) parts.push_back(text);
        return (real_time ? ", but at that point "
                          : ", but if every process keeps its own order ") +
               (states_described_ ? object : "the answer") + " can only be " +
               enumerated(parts, "or") + ".";
    }

    std::string evidence_text() const {
        if (others_.empty()) return {};
        std::vector<std::string> parts;
        for (const std::size_t each :
             std::span(others_).last(std::min(others_.size(), others_quoted_max)))
            parts.push_back(quote(each));
        if (others_.size() > parts.size()) {
            parts.push_back(std::to_string(others_.size() - parts.size()) + " more");
        }
        return " That follows from " + enumerated(parts, "and") +
               (first_states_.empty() ? "." : ", in any state that earlier operations can leave.") +
               (is_minimal_ ? ""
                            : " Fewer operations may suffice: the search for a shorter proof ran "
                              "out of steps.");
    }

    search_context context_;
    operation_constraints claims_;
    std::uint64_t reached_;
    std::uint64_t steps_max_;
    std::uint64_t steps_ = 0;
    std::uint64_t end_ = client_operation::never;
    std::map<std::size_t, std::uint32_t> unknown_numbers_;  // by index in the history

    std::size_t illegal_ = absent;     // its index in the history
    std::vector<std::size_t> others_;  // other indices that the proof needs
    std::set<std::pair<history_value, std::string>> alternatives_;  // results, descriptions
    std::vector<std::uint32_t> alternative_states_;
    std::vector<std::size_t> last_order_;      // the last that decide() found
    std::size_t failure_ = absent;             // the operation whose failure ends the prefix
    bool is_shortest_ = true;                  // false: a bound ended the search for the prefix
    bool is_minimal_ = true;                   // false: a bound ended the search for less evidence
    std::size_t undecided_ = 0;                // searches that a bound has ended
    std::vector<std::uint32_t> first_states_;  // if `claims_` is a window: where it may begin
    bool states_described_ = true;
    std::string unreachable_state_;  // an unreachable state that the illegal operation needs
};

}  // namespace

check_outcome explain_violation(const search_context& context, const operation_constraints& claims,
                                std::uint64_t reached,
                                const std::vector<const operation_constraints*>& undecided,
                                std::uint64_t steps_max, std::uint64_t& steps) {
    const auto explainer_of = [&](const operation_constraints& part, std::uint64_t legal_until) {
        const std::uint64_t budget = std::min(steps_max - std::min(steps_max, steps),
                                              explanation_steps_max + 2 * steps + 64 * part.size());
        return std::make_unique<order_explainer>(context, part, legal_until, budget);
    };
    auto first = explainer_of(claims, reached);
    std::uint64_t end = context.order == kept_order::real_time ? first->shorten() : 0;
    for (const operation_constraints* part : undecided) {
        auto other = explainer_of(*part, 0);
        if (other->breaks_before(end)) {
            end = other->shorten();
            std::swap(first, other);
        }
        steps += other->steps();
    }
    check_outcome outcome = first->explain();
    steps += first->steps();
    return outcome;
}

std::string enumerated(const std::vector<std::string>& parts, const std::string& last) {
    std::string text;
    for (std::size_t index = 0; index < parts.size(); ++index) {
        if (index > 0) text += index + 1 == parts.size() ? " " + last + " " : ", ";
        text += parts[index];
    }
    return text;
}

}  // namespace partita::detail
