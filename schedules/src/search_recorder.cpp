#include "search_recorder.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

/// The key of an edge in minimal_sets::children_.
std::uint64_t edge_of(std::uint32_t parent, decision_number number) {
    return (std::uint64_t{parent} << 32) | number;
}

/// Copies a failing trial without the large fields that only branching needs.
failing_trial compact_trial(const decision_set& decisions, const trial_report& report) {
    failing_trial trial{decisions, {}};
    trial.report.verdict = report.verdict;
    trial.report.violation = report.violation;
    trial.report.trace_hash = report.trace_hash;
    trial.report.met = report.met;
    trial.report.occurred = report.occurred;
    return trial;
}

}  // namespace

// ---- tables ------------------------------------------------------------------------------------

decision_number decision_interner::number_of(const decision& choice) {
    const auto [number, is_new] = numbers_.insert(digest_of(choice));
    if (is_new) {
        number = static_cast<decision_number>(decisions_.size());
        decisions_.push_back(choice);
    }
    return number;
}

bool minimal_sets::add(std::span<const decision_number> numbers) {
    if (has_subset_of(numbers, 0)) return false;
    node current = 0;
    for (const decision_number number : numbers) {
        const auto [child, is_new] = children_.insert(edge_of(current, number));
        if (is_new) {
            if (ends_set_.size() >= UINT32_MAX) {
                throw interrupted("more minimal failing sets than an index of 2^32 nodes holds");
            }
            child = static_cast<node>(ends_set_.size());
            ends_set_.push_back(false);
        }
        current = child;
    }
    ends_set_[current] = true;
    return true;
}

bool minimal_sets::has_subset_of(std::span<const decision_number> numbers, node root) const {
    if (ends_set_[root]) return true;
    for (std::size_t index = 0; index < numbers.size(); ++index) {
        const node* const child = children_.find(edge_of(root, numbers[index]));
        if (child != nullptr && has_subset_of(numbers.subspan(index + 1), *child)) return true;
    }
    return false;
}

// ---- the certificate ---------------------------------------------------------------------------

recorder::recorder(const exhaust_options& options, const progress_function& on_progress,
                   const failing_function& on_failure)
    : options_(options),
      on_progress_(on_progress),
      on_failure_(on_failure),
      stopped_(options.trials_max == 0) {}

void recorder::count(const decision_set& decisions, const trial_report& report) {
    if (report.vain) {
        ++summary.vain;
        return;
    }
    ++summary.trials;
    traces_.push_digest(report.trace_hash);
    summary.digest = mix_bits(summary.digest ^ report.trace_hash);
    const std::size_t size = deviations_of(decisions);
    if (size < options_.decisions_max) {
        summary.commuting += report.commuting;
        summary.unobservable += report.unobservable;
    }
    if (size >= summary.by_decisions.size()) {
        summary.by_decisions.resize(size + 1);
        summary.failing_by_decisions.resize(size + 1);
        summary.minimal_by_decisions.resize(size + 1);
    }
    ++summary.by_decisions[size];
    if (size != 0) record_tried(decisions.back());
    summary.virtual_time_max = std::max(summary.virtual_time_max, report.virtual_time);
    summary.overlapping_max = std::max(summary.overlapping_max, report.overlapping);
    summary.has_drawn = summary.has_drawn || report.has_drawn;
    summary.lost += report.lost ? 1 : 0;
    summary.passed += report.verdict == verdict::holds ? 1 : 0;
    summary.inconclusive += report.verdict == verdict::inconclusive ? 1 : 0;
    if (report.verdict == verdict::inconclusive && !summary.first_inconclusive)
        summary.first_inconclusive = report.violation;
    for (std::uint64_t bits = report.occurred; bits != 0; bits &= bits - 1) {
        ++summary.occurred[static_cast<std::size_t>(std::countr_zero(bits))];
    }
    if (report.verdict == verdict::violated) {
        ++summary.failed;
        ++summary.failing;
        ++summary.failing_by_decisions[size];
        if (on_failure_) on_failure_(compact_trial(decisions, report));
        stopped_ = options_.stop_at_first;
    }
    stopped_ = stopped_ || summary.trials == options_.trials_max;
}

void recorder::record(const decision_set& decisions, const trial_report& report) {
    if (options_.part.index != 0 && decisions.size() < part_decisions) {
        if (report.verdict == verdict::violated) (void)is_minimal(decisions);
        return;
    }
    count(decisions, report);
    if (report.verdict == verdict::violated) keep_if_minimal(decisions, report);
    report_progress();
}

void recorder::keep_if_minimal(const decision_set& decisions, const trial_report& report) {
    if (!is_minimal(decisions)) return;
    ++summary.minimal;
    ++summary.minimal_by_decisions[deviations_of(decisions)];
    if (summary.minimal_failing.size() < options_.failing_kept_max) {
        summary.minimal_failing.push_back(compact_trial(decisions, report));
    }
}

void recorder::record_unordered(const decision_set& decisions, const trial_report& report) {
    count(decisions, report);
    if (report.verdict == verdict::violated) unordered_.push_back(compact_trial(decisions, report));
}

std::vector<failing_trial> recorder::take_unordered() {
    std::ranges::stable_sort(unordered_, {}, [](const auto& it) { return it.decisions.size(); });
    for (const failing_trial& each : unordered_) keep_if_minimal(each.decisions, each.report);
    return std::exchange(unordered_, {});
}

bool recorder::is_minimal(const decision_set& decisions) {
    numbers_.clear();
    for (const decision& choice : decisions) {
        if (choice.action != wait_longer) numbers_.push_back(decisions_.number_of(choice));
    }
    std::sort(numbers_.begin(), numbers_.end());
    return minimal_.add(numbers_);
}

/// The other decisions of the set were recorded with its prefixes.
void recorder::record_tried(const decision& last) {
    const decision_number number = decisions_.number_of(last);
    if (number >= is_tried_.size()) is_tried_.resize(number + 1);
    if (is_tried_[number]) return;
    is_tried_[number] = true;
    summary.tried.push_back(last);
}

void recorder::report_progress() const {
    if (!on_progress_ || summary.by_decisions.empty()) return;
    const std::uint64_t total = std::min(trials_expected_, options_.trials_max);
    const auto decisions = static_cast<std::uint32_t>(summary.by_decisions.size() - 1);
    const bool is_next = decisions > summary.deviations_completed;
    // The expected number can be an estimate, which says nothing once the search has passed it.
    const bool is_total_known = total != UINT64_MAX && total >= summary.trials;
    on_progress_({summary.trials, is_total_known ? std::optional(total) : std::nullopt,
                  summary.failed, decisions, summary.deviations_completed, summary.deviations_next,
                  is_next ? summary.by_decisions.back() : 0});
}

void recorder::complete(std::uint32_t deviations, std::uint64_t next) {
    if (offered_ != 0 && deviations < summary.by_decisions.size() &&
        summary.by_decisions[deviations] != 0)
        yield_ =
            static_cast<double>(summary.by_decisions[deviations]) / static_cast<double>(offered_);
    offered_ = next;
    summary.deviations_completed = deviations;
    summary.deviations_next = estimate(next);
}

/// Offers and schedules differ: a wait gives one schedule per event, and reductions skip some.
std::uint64_t recorder::estimate(std::uint64_t offers) const {
    constexpr double estimate_max = 1e19;
    return static_cast<std::uint64_t>(
        std::min(std::ceil(yield_ * static_cast<double>(offers)), estimate_max));
}

void recorder::attempt(const std::function<void()>& part) {
    try {
        part();
    } catch (const interrupted& signal) {
        interrupted_by_ = signal.reason;
        stopped_ = cut_by_stop_ = true;
    }
}

certificate recorder::finish() {
    summary.executions = count_distinct(std::exchange(traces_, {}));
    summary.complete = !cut_by_stop_ && !cut_by_decisions_;
    summary.stopped = cut_by_stop_;
    if (summary.deviations_completed >= options_.decisions_max) {
        summary.deviations_completed = options_.decisions_max;
        summary.deviations_next = estimate(sets_skipped_);
    }
    summary.bound = cut_by_stop_ ? stop_reason() : "";
    if (cut_by_decisions_) {
        const std::string bound =
            "at most " + counted(options_.decisions_max, "deviation") + " a schedule";
        summary.bound += cut_by_stop_ ? " (the bound was " + bound + ")" : bound;
    }
    return std::exchange(summary, {});
}

std::string recorder::stop_reason() const {
    if (interrupted_by_ != nullptr) {
        return "stopped: " + std::string(interrupted_by_) + " after " +
               counted(summary.trials, "trial");
    }
    if (options_.stop_at_first && summary.failed > 0) return "stopped at the first failing trial";
    return "stopped after " + counted(summary.trials, "trial");
}

std::optional<trial_report> run_undisturbed(runner& trials, const schedule& base,
                                            recorder& record) {
    if (record.stopped()) {
        record.cut_by_stop();
        return std::nullopt;
    }
    std::optional<trial_report> baseline;
    record.attempt([&] {
        baseline = trials.run_one({&base, {}, wanted::offers});
        record.record({}, *baseline);
    });
    return baseline;
}

}  // namespace partita::detail
