#include <algorithm>
#include <map>
#include <numeric>

#include <partita/schedules/search.hpp>

#include "search_branching.hpp"

namespace partita {
namespace {

using detail::decision_number;
using detail::recorder;
using subset_counts = std::vector<std::uint64_t>;  ///< by size

// Arithmetic that saturates at UINT64_MAX.

std::uint64_t saturating_sum(std::uint64_t left, std::uint64_t right) {
    return left > UINT64_MAX - right ? UINT64_MAX : left + right;
}
std::uint64_t saturating_product(std::uint64_t left, std::uint64_t right) {
    return right != 0 && left > UINT64_MAX / right ? UINT64_MAX : left * right;
}
std::uint64_t total_of(const subset_counts& counts) {
    return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}, saturating_sum);
}

/// Counts the subsets of each size up to `size_max` with at most one alternative per site: the
/// coefficients of the product of (1 + alternatives * x).
subset_counts subsets_by_size(std::span<const std::size_t> alternatives, std::size_t size_max) {
    const std::size_t largest = std::min(alternatives.size(), size_max);
    subset_counts counts(largest + 1);
    counts[0] = 1;
    std::size_t sites = 0;
    for (const std::size_t choices : alternatives) {
        for (std::size_t size = std::min(++sites, largest); size > 0; --size) {
            counts[size] =
                saturating_sum(counts[size], saturating_product(counts[size - 1], choices));
        }
    }
    return counts;
}

/// The elements of the powerset: decisions grouped by site, in the order the sites were met.
struct site_list {
    /// Groups the offers of an undisturbed run by site and removes duplicates.
    explicit site_list(const std::vector<decision>& offers) {
        std::map<site_id, std::size_t> indexes;
        std::vector<std::vector<decision>> by_site;
        for (const decision& offer : offers) {
            const std::size_t site = indexes.try_emplace(offer.site, by_site.size()).first->second;
            if (site == by_site.size()) by_site.emplace_back();
            auto& choices = by_site[site];
            if (std::ranges::count(choices, offer) == 0) choices.push_back(offer);
        }
        for (const std::vector<decision>& choices : by_site) {
            site_of.insert(site_of.end(), choices.size(), sites());
            first_decision.push_back(decisions.size());
            alternatives.push_back(choices.size());
            decisions.insert(decisions.end(), choices.begin(), choices.end());
        }
    }

    [[nodiscard]] std::size_t sites() const { return alternatives.size(); }

    std::vector<decision> decisions;
    std::vector<std::size_t> site_of;         ///< by decision
    std::vector<std::size_t> first_decision;  ///< by site
    std::vector<std::size_t> alternatives;    ///< by site: the number of its decisions
};

// ---- every subset ------------------------------------------------------------------------------

/// Goes through the subsets of a site_list, fewest decisions first, those of one size in the
/// lexicographic order of their decisions. Begins at the empty set.
class powerset_walk {
   public:
    powerset_walk(const site_list& list, std::size_t size_max)
        : list_(list), size_max_(std::min(size_max, list.sites())) {}

    /// Moves to the next subset. After the last, resets to the empty set and returns false.
    bool advance() {
        for (std::size_t position = chosen_.size(); position-- > 0;) {
            if (choose_from(position, chosen_[position] + 1)) return true;
        }
        if (chosen_.size() >= size_max_) {
            chosen_.clear();
            return false;
        }
        chosen_.resize(chosen_.size() + 1);
        return choose_from(0, 0);
    }
    void copy_to(decision_set& set) const {
        set.clear();
        for (const std::size_t position : chosen_) set.push_back(list_.decisions[position]);
    }

   private:
    /// Puts `decision` at `position` and fills the rest with its earliest successors. Returns false
    /// if there are too few.
    bool choose_from(std::size_t position, std::size_t decision) {
        if (decision >= list_.decisions.size()) return false;
        const std::size_t remainder = chosen_.size() - position - 1;
        if (list_.site_of[decision] + remainder >= list_.sites()) return false;
        chosen_[position] = decision;
        for (++position; position < chosen_.size(); ++position) {
            chosen_[position] = list_.first_decision[list_.site_of[chosen_[position - 1]] + 1];
        }
        return true;
    }

    const site_list& list_;
    std::size_t size_max_;
    std::vector<std::size_t> chosen_;  ///< positions in site_list::decisions, ascending
};

/// Runs every subset but the empty one.
void run_all(runner& trials, const schedule& base, recorder& record, powerset_walk walk,
             wanted contents) {
    detail::trial_batch batch(trials, base, record, contents);
    const auto take = [&](std::size_t index, const trial_report& report) {
        record.record(batch[index], report);
    };
    bool more = walk.advance();
    while (more && !record.stopped()) {
        walk.copy_to(batch.add());
        more = walk.advance();
        if (more && !batch.full()) continue;
        record.attempt([&] { batch.run(take); });
    }
    if (more) record.cut_by_stop();
}

// ---- one trial for each class of equal subsets -------------------------------------------------

/// Branches only on decisions of the undisturbed run, and counts the subsets that each trial
/// represents. A trial that met the decisions P also represents P plus any decisions at sites that
/// it never meets. Those sites are counted by class (their number of alternatives).
class powerset_rule {
   public:
    /// The list must outlive the rule. Requires: the interner has not numbered anything yet, so
    /// that a decision's number is its index in the list.
    powerset_rule(const site_list& list, detail::decision_interner& decisions, std::size_t size_max)
        : list_(list), decisions_(decisions), size_max_(std::min(size_max, list.sites())) {
        for (const decision& choice : list.decisions) (void)decisions.number_of(choice);
        for (const std::size_t alternatives : list.alternatives) {
            const auto match = std::find(classes_.begin(), classes_.end(), alternatives);
            class_of_.push_back(static_cast<std::size_t>(match - classes_.begin()));
            if (match == classes_.end()) classes_.push_back(alternatives);
            sites_in_.resize(classes_.size());
            ++sites_in_[class_of_.back()];
        }
    }

    void operator()(detail::branching_search& search, const detail::tree_position& position,
                    const trial_report& report) {
        const site_id last =
            position.decisions.empty() ? site_id{} : decisions_[position.decisions.back()].site;
        decision_set choices;
        std::vector<decision_number> offers;
        for (const decision& offer : report.offers) {
            const decision_number number = decisions_.number_of(offer);
            if (number >= list_.decisions.size() || offer.site == last) continue;
            choices.push_back(offer);
            offers.push_back(number);
        }
        // For each set, store the counts of sites met up to its last decision.
        std::vector<std::uint32_t> memory(classes_.size());
        std::ranges::copy(position.memory, memory.begin());
        count_sites(position.offers_passed, memory);
        key_.assign(memory.begin(), memory.end());
        count_sites(offers, key_);
        for (std::size_t index = 0; index < key_.size(); ++index)
            key_[index] = sites_in_[index] - key_[index];
        key_.push_back(static_cast<std::uint32_t>(position.decisions.size()));
        ++tallies_[key_][static_cast<std::size_t>(report.verdict)];
        search.add(choices, memory);
    }

    /// The subsets of the powerset whose trials had one of these verdicts.
    [[nodiscard]] subset_counts subsets(std::initializer_list<verdict> verdicts) const {
        subset_counts sums(size_max_ + 1);
        std::vector<std::size_t> unmet;  // alternatives of each site
        for (const auto& [key, tally] : tallies_) {
            unmet.clear();
            for (std::size_t index = 0; index < classes_.size(); ++index) {
                unmet.insert(unmet.end(), key[index], classes_[index]);
            }
            std::uint64_t trials = 0;
            for (const verdict each : verdicts) trials += tally[static_cast<std::size_t>(each)];
            const std::size_t decisions = key.back();
            const auto counts = subsets_by_size(unmet, size_max_ - decisions);
            for (std::size_t more = 0; more < counts.size(); ++more) {
                std::uint64_t& sum = sums[decisions + more];
                sum = saturating_sum(sum, saturating_product(counts[more], trials));
            }
        }
        return sums;
    }
    [[nodiscard]] subset_counts subsets() const {
        return subsets({verdict::holds, verdict::violated, verdict::inconclusive});
    }

   private:
    /// Adds the sites of `offers` to `counts`, by class.
    void count_sites(std::span<const decision_number> offers,
                     std::span<std::uint32_t> counts) const {
        // Alternatives of one site are offered one after the other.
        std::size_t counted_last = list_.sites();
        for (const decision_number number : offers) {
            const std::size_t site = list_.site_of[number];
            if (site != counted_last) ++counts[class_of_[site]];
            counted_last = site;
        }
    }

    const site_list& list_;
    detail::decision_interner& decisions_;
    std::size_t size_max_;
    std::vector<std::size_t> classes_;     ///< the numbers of alternatives that sites have
    std::vector<std::uint32_t> sites_in_;  ///< by class
    std::vector<std::size_t> class_of_;    ///< by site
    /// Trials per verdict. Key: the unmet sites of each class, then the number of decisions.
    std::map<std::vector<std::uint32_t>, std::array<std::uint64_t, 3>> tallies_;
    std::vector<std::uint32_t> key_;  ///< scratch
};

/// Replaces counts of trials by counts of the subsets that they represent.
void count_subsets(certificate& summary, const powerset_rule& rule) {
    summary.by_decisions = rule.subsets();
    summary.failing_by_decisions = rule.subsets({verdict::violated});
    summary.minimal_by_decisions.resize(summary.by_decisions.size());
    summary.failing = total_of(summary.failing_by_decisions);
    summary.inconclusive = total_of(rule.subsets({verdict::inconclusive}));
    summary.pruned = total_of(summary.by_decisions) - summary.trials;
}

/// Records the completed levels. `sizes` counts all subsets up to one beyond the bound.
void record_levels(certificate& summary, const subset_counts& sizes) {
    std::size_t next = 1;
    while (next < std::min(sizes.size(), summary.by_decisions.size()) &&
           (!summary.stopped || summary.by_decisions[next] == sizes[next]))
        ++next;
    summary.deviations_completed = static_cast<std::uint32_t>(next - 1);
    summary.deviations_next = next < sizes.size() ? sizes[next] : 0;
}

}  // namespace

certificate exhaust_static(runner& trials, const schedule& base, const exhaust_options& options,
                           const progress_function& on_progress,
                           const failing_function& on_failure) {
    recorder record(options, on_progress, on_failure);
    auto baseline = run_undisturbed(trials, base, record);
    if (!baseline) return record.finish();
    record.attempt([&] {
        std::erase_if(baseline->offers, [&](const decision& each) {
            return is_wait(each) && trials.run_one({&base, {&each, 1}, wanted::offers}).vain;
        });
    });
    // Only a trial that collects offers detects a redundant wait.
    const bool has_waits = std::ranges::any_of(baseline->offers, is_wait);
    const site_list list(baseline->offers);
    const subset_counts sizes = subsets_by_size(list.alternatives, options.decisions_max);
    const subset_counts all_sizes =
        subsets_by_size(list.alternatives, std::size_t{options.decisions_max} + 1);
    if (list.sites() > options.decisions_max)
        record.cut_by_decisions(all_sizes[options.decisions_max + 1]);
    certificate summary;
    if (options.reduce && !has_waits) {
        powerset_rule rule(list, record.decisions(), options.decisions_max);
        detail::branching_search(trials, base, record, std::ref(rule), options.decisions_max)
            .run(*baseline);
        // A search that ran to its end must have accounted for every subset.
        if (!record.is_cut_by_stop() && rule.subsets() != sizes) {
            throw trial_diverged(
                "a decision of the undisturbed run is not offered every time its site is met: "
                "search without the reduction");
        }
        summary = record.finish();
        count_subsets(summary, rule);
    } else {
        record.expect(total_of(sizes));
        run_all(trials, base, record, powerset_walk(list, options.decisions_max),
                has_waits ? wanted::offers : wanted::verdict);
        summary = record.finish();
    }
    summary.schedules = total_of(sizes);
    record_levels(summary, all_sizes);
    return summary;
}

}  // namespace partita
