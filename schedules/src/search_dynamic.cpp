#include <algorithm>
#include <bit>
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

/// Whether a proper subset with at least part_decisions decisions fails. Every part already knows
/// the smaller ones.
bool contains_failing(runner& trials, const schedule& base, const decision_set& set) {
    constexpr std::size_t tried_max = 16;  // decisions; more would need 2^17 trials per set
    if (set.size() <= detail::part_decisions || set.size() > tried_max) return false;
    std::vector<decision_set> subsets;
    for (std::uint32_t mask = 1; mask + 1 < 1U << set.size(); ++mask) {
        if (static_cast<std::size_t>(std::popcount(mask)) < detail::part_decisions) continue;
        decision_set& subset = subsets.emplace_back();
        for (std::size_t index = 0; index < set.size(); ++index) {
            if ((mask >> index & 1) != 0) subset.push_back(set[index]);
        }
    }
    std::vector<trial_request> requests;
    requests.reserve(subsets.size());
    for (const decision_set& each : subsets) requests.push_back({&base, each, wanted::verdict});
    bool fails = false;
    trials.run(requests, [&](std::size_t, const trial_report& report) {
        fails = fails || report.verdict == verdict::violated;
    });
    return fails;
}

/// Removes failing sets that contain a failing set from another part of the search.
void keep_minimal(runner& trials, const schedule& base, certificate& summary) {
    std::erase_if(summary.minimal_failing, [&](const failing_trial& each) {
        if (!contains_failing(trials, base, each.decisions)) return false;
        --summary.minimal;
        --summary.minimal_by_decisions[deviations_of(each.decisions)];
        return true;
    });
}

}  // namespace

certificate exhaust_dynamic(runner& trials, const schedule& base, const exhaust_options& options,
                            const progress_function& on_progress,
                            const failing_function& on_failure) {
    detail::recorder record(options, on_progress, on_failure);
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
        if (options.part.count > 1)
            record.attempt([&] { keep_minimal(trials, base, record.summary); });
    }
    certificate summary = record.finish();
    summary.schedules = summary.trials;
    return summary;
}

}  // namespace partita
