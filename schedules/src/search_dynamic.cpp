#include <algorithm>
#include <set>
#include <span>
#include <vector>

#include <partita/schedules/search.hpp>

#include "search_branching.hpp"

namespace partita {
namespace {

/// Every offer is a branch, and so is the wait of an earlier message that races for the first time:
/// a backward revisit (Kokologiannakis et al., Truly Stateless, Optimal Dynamic Partial Order
/// Reduction, POPL 2022). A branch remembers the messages whose wait is still open.
class dynamic_rule {
   public:
    /// Tries waits only at the `contested` nodes, until a trial contests another node.
    dynamic_rule(detail::decision_interner& decisions, std::uint64_t contested)
        : decisions_(decisions), contested_(contested) {}

    void operator()(detail::branching_search& search, const detail::tree_position& position,
                    const trial_report& report) {
        if ((report.contested & ~contested_) != 0) {
            contested_ = UINT64_MAX;
            search.resume_postponed();
        }
        open_.clear();
        offers_ = report.offers;
        postponed_.clear();
        revisits_.clear();
        for (const possible_wait& each : report.waits) {
            if (each.is_earlier && std::ranges::count(position.memory, number_of(each)) == 0)
                continue;
            if (!each.races) {
                open_.push_back(number_of(each));
            } else if (each.is_earlier) {
                revisits_.push_back(&each);
            } else if ((contested_ >> each.node & 1) == 0) {
                std::erase(offers_, each.decision);
                postponed_.push_back(each.decision);
            }
        }
        search.add(offers_, open_);
        search.add(postponed_, open_, true);
        // A revisit leaves only later revisits open, so that each pair is tried once.
        for (auto each = revisits_.rbegin(); each != revisits_.rend(); ++each) {
            open_.push_back(number_of(**each));
            search.add({&(*each)->decision, 1}, open_);
        }
    }

   private:
    std::uint32_t number_of(const possible_wait& wait) {
        return decisions_.number_of({wait.message, {}});
    }

    detail::decision_interner& decisions_;
    std::uint64_t contested_;
    std::vector<std::uint32_t> open_;
    decision_set offers_;
    decision_set postponed_;
    std::vector<const possible_wait*> revisits_;
};

/// Accepts the sets whose deviations are all in one of some failing sets. The length of a wait does
/// not matter, as in the recorder's test of minimality.
class subset_filter {
   public:
    explicit subset_filter(const std::vector<failing_trial>& failures) {
        for (const failing_trial& each : failures) {
            const decision_set& set = sets_.emplace_back(sorted_deviations(each.decisions));
            for (const decision& choice : set)
                containing_.insert(detail::digest_of(choice)).value.push_back(sets_.size() - 1);
        }
    }

    /// Requires: the set has a deviation.
    bool operator()(const decision_set& decisions) const {
        const decision_set set = sorted_deviations(decisions);
        const std::vector<std::size_t>* fewest = nullptr;
        for (const decision& choice : set) {
            const auto* const indexes = containing_.find(detail::digest_of(choice));
            if (indexes == nullptr) return false;
            if (fewest == nullptr || indexes->size() < fewest->size()) fewest = indexes;
        }
        return fewest != nullptr && std::ranges::any_of(*fewest, [&](std::size_t index) {
                   return std::ranges::includes(sets_[index], set);
               });
    }

   private:
    static decision_set sorted_deviations(decision_set set) {
        std::erase_if(set, [](const decision& each) { return each.action == wait_longer; });
        std::ranges::sort(set);
        return set;
    }

    std::vector<decision_set> sets_;
    digest_table<std::vector<std::size_t>> containing_;  // by decision: indexes of `sets_`
};

/// Removes the failures of a part that are not minimal in the whole search. It repeats the whole
/// search, restricted to the subsets of these failures. That meets the same smaller failures as a
/// single search, in the same order, so exactly one part keeps each minimal one.
void keep_minimal(runner& trials, const schedule& base, const trial_report& baseline,
                  certificate& summary) {
    const exhaust_options options{.failing_kept_max = SIZE_MAX};
    const progress_function no_progress;
    const failing_function no_failure;
    detail::recorder record(options, no_progress, no_failure);
    record.record({}, baseline);
    detail::branching_search search(trials, base, record,
                                    dynamic_rule(record.decisions(), UINT64_MAX), UINT32_MAX);
    const subset_filter filter(summary.minimal_failing);
    search.restrict_to(std::cref(filter));
    search.run(baseline);
    if (record.is_cut_by_stop()) throw interrupted();
    std::set<decision_set> minimal;
    for (failing_trial& each : record.summary.minimal_failing)
        minimal.insert(std::move(each.decisions));
    std::erase_if(summary.minimal_failing, [&](const failing_trial& each) {
        if (minimal.contains(each.decisions)) return false;
        --summary.minimal;
        --summary.minimal_by_decisions[deviations_of(each.decisions)];
        return true;
    });
}

}  // namespace

certificate exhaust_dynamic(runner& trials, const schedule& base, const exhaust_options& options,
                            const progress_function& on_progress,
                            const failing_function& on_failure) {
    // A part needs all its candidates to count the minimal ones.
    exhaust_options bounds = options;
    if (options.part.count > 1) bounds.failing_kept_max = SIZE_MAX;
    detail::recorder record(bounds, on_progress, on_failure);
    if (const auto baseline = run_undisturbed(trials, base, record)) {
        const bool sees_all = options.decisions_max == UINT32_MAX && options.part.count == 1;
        const dynamic_rule rule(record.decisions(), sees_all ? baseline->contested : UINT64_MAX);
        detail::branching_search search(trials, base, record, rule, options.decisions_max,
                                        options.part);
        if (options.alike.size() > 1) {
            detail::symmetry_filter filter(trials, options.alike);
            record.attempt(
                [&] { record.summary.asymmetry = filter.difference(trials, base, *baseline); });
            if (!record.summary.asymmetry.empty()) return record.finish();
            search.reduce_by(std::move(filter));
        }
        search.run(*baseline);
        if (options.part.count > 1) {
            runner& checks = options.minimality_runner ? *options.minimality_runner : trials;
            record.attempt([&] { keep_minimal(checks, base, *baseline, record.summary); });
        }
    }
    certificate summary = record.finish();
    summary.schedules = summary.trials;
    if (summary.minimal_failing.size() > options.failing_kept_max)
        summary.minimal_failing.resize(options.failing_kept_max);
    return summary;
}

}  // namespace partita
