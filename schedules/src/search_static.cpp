#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <stdexcept>

#include <partita/schedules/search.hpp>

#include "search_branching.hpp"

namespace partita {
namespace {

using detail::decision_number;
using detail::recorder;
using subset_counts = std::vector<std::uint64_t>;  ///< by size

// Sums and products that stay at UINT64_MAX instead of wrapping round.

std::uint64_t saturating_sum(std::uint64_t left, std::uint64_t right) {
    return left > UINT64_MAX - right ? UINT64_MAX : left + right;
}
std::uint64_t saturating_product(std::uint64_t left, std::uint64_t right) {
    return right != 0 && left > UINT64_MAX / right ? UINT64_MAX : left * right;
}
std::uint64_t total_of(const subset_counts& counts) {
    return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}, saturating_sum);
}

/// How many subsets of each size 0, 1, ..., at most size_max there are when of each site one of its
/// alternatives or none is chosen: the coefficients of the product of (1 + alternatives * x).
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

/// The decisions that a powerset is made of, those of one site side by side, sites in the order
/// met.
class site_list {
   public:
    /// Sorts what an undisturbed run offered by site; an offer made twice counts once.
    explicit site_list(const std::vector<decision>& offers) {
        std::map<site_id, std::size_t> place;
        std::vector<std::vector<decision>> by_site;
        for (const decision& offered : offers) {
            const std::size_t site = place.try_emplace(offered.site, by_site.size()).first->second;
            if (site == by_site.size()) by_site.emplace_back();
            auto& listed = by_site[site];
            if (std::find(listed.begin(), listed.end(), offered) == listed.end()) {
                listed.push_back(offered);
            }
        }
        for (const std::vector<decision>& listed : by_site) {
            site_of_.insert(site_of_.end(), listed.size(), alternatives_.size());
            begins_.push_back(decisions_.size());
            alternatives_.push_back(listed.size());
            decisions_.insert(decisions_.end(), listed.begin(), listed.end());
        }
    }

    [[nodiscard]] const std::vector<decision>& decisions() const { return decisions_; }
    [[nodiscard]] std::size_t sites() const { return alternatives_.size(); }
    [[nodiscard]] std::size_t site_of(std::size_t decision) const { return site_of_[decision]; }
    /// How many decisions each site has.
    [[nodiscard]] const std::vector<std::size_t>& alternatives() const { return alternatives_; }
    /// The first decision of a site; decisions().size() for the site after the last.
    [[nodiscard]] std::size_t begin_of(std::size_t site) const {
        return site < sites() ? begins_[site] : decisions_.size();
    }

   private:
    std::vector<decision> decisions_;
    std::vector<std::size_t> site_of_;  ///< by decision
    std::vector<std::size_t> begins_;
    std::vector<std::size_t> alternatives_;
};

// ---- every subset ------------------------------------------------------------------------------

/// Goes through the subsets of a site_list, fewest decisions first, those of one size in the
/// lexicographic order of their decisions. Begins at the empty set.
class powerset_walk {
   public:
    powerset_walk(const site_list& list, std::size_t size_max)
        : list_(list), size_max_(std::min(size_max, list.sites())) {}

    /// Goes to the next subset; false, and at the empty set again, after the last.
    bool advance() {
        for (std::size_t place = chosen_.size(); place-- > 0;) {
            if (choose_from(place, chosen_[place] + 1)) return true;
        }
        if (chosen_.size() >= size_max_) {
            chosen_.clear();
            return false;
        }
        chosen_.resize(chosen_.size() + 1);
        return choose_from(0, 0);
    }
    void spell(decision_set& set) const {
        set.clear();
        for (const std::size_t position : chosen_) set.push_back(list_.decisions()[position]);
    }

   private:
    /// Chooses `decision` at `place` and the first that may follow it behind; false when too few
    /// do.
    bool choose_from(std::size_t place, std::size_t decision) {
        if (decision >= list_.decisions().size()) return false;
        const std::size_t behind = chosen_.size() - place - 1;
        if (list_.site_of(decision) + behind >= list_.sites()) return false;
        chosen_[place] = decision;
        for (++place; place < chosen_.size(); ++place) {
            chosen_[place] = list_.begin_of(list_.site_of(chosen_[place - 1]) + 1);
        }
        return true;
    }

    const site_list& list_;
    std::size_t size_max_;
    std::vector<std::size_t> chosen_;  ///< positions in site_list::decisions(), ascending
};

/// Runs every subset but the empty one. `total`: how many trials there may be.
void run_all(runner& trials, const schedule& base, recorder& record, powerset_walk walk,
             std::uint64_t total, wanted answer) {
    detail::trial_batch batch(trials, base, answer);
    const auto take = [&](std::size_t index, const trial_report& report) {
        if (record.stopped()) return record.cut_by_stop();
        record.record(batch[index], report);
    };
    record.expect(total);
    bool more = walk.advance();
    while (more && !record.stopped()) {
        walk.spell(batch.add());
        more = walk.advance();
        if (more && !batch.full(record.trials_left())) continue;
        record.attempt([&] { batch.run(take); });
    }
    if (more) record.cut_by_stop();
}

// ---- one trial for all subsets that are equal to it --------------------------------------------

/// Branches only on decisions of the undisturbed run, and knows for how many subsets of the
/// powerset each trial stands: a trial in which the decisions P were met is also the trial of P
/// with any decisions of sites that it never meets. Those sites are counted by class, which is
/// their number of alternatives.
class powerset_rule {
   public:
    /// The list must outlive the rule. Requires: the interner has not numbered anything yet, so
    /// that a decision's number is its place in the list.
    powerset_rule(const site_list& list, detail::decision_interner& decisions, std::size_t size_max)
        : list_(list), decisions_(decisions), size_max_(std::min(size_max, list.sites())) {
        for (const decision& listed : list.decisions()) (void)decisions.number_of(listed);
        for (const std::size_t alternatives : list.alternatives()) {
            const auto found = std::find(classes_.begin(), classes_.end(), alternatives);
            class_of_.push_back(static_cast<std::size_t>(found - classes_.begin()));
            if (found == classes_.end()) classes_.push_back(alternatives);
            sites_in_.resize(classes_.size());
            ++sites_in_[class_of_.back()];
        }
    }

    void operator()(detail::branching_search& search, const detail::tree_position& place,
                    const trial_report& report) {
        const site_id last =
            place.decisions.empty() ? site_id{} : decisions_[place.decisions.back()].site;
        decision_set listed;
        std::vector<decision_number> offers;
        for (const decision& offered : report.offers) {
            const decision_number number = decisions_.number_of(offered);
            if (number >= list_.decisions().size() || offered.site == last) continue;
            listed.push_back(offered);
            offers.push_back(number);
        }
        // What is remembered of a set: the sites met until its last decision.
        std::vector<std::uint32_t> memory(classes_.size());
        std::ranges::copy(place.memory, memory.begin());
        count_sites(place.offers_passed, memory);
        key_.assign(memory.begin(), memory.end());
        count_sites(offers, key_);
        for (std::size_t at = 0; at < key_.size(); ++at) key_[at] = sites_in_[at] - key_[at];
        key_.push_back(static_cast<std::uint32_t>(place.decisions.size()));
        ++tallies_[key_][static_cast<std::size_t>(report.verdict)];
        search.add(listed, memory);
    }

    /// The subsets of the powerset whose trials had one of these verdicts.
    [[nodiscard]] subset_counts subsets(std::initializer_list<verdict> verdicts) const {
        subset_counts sums(size_max_ + 1);
        std::vector<std::size_t> unmet;  // alternatives of each site
        for (const auto& [key, tally] : tallies_) {
            unmet.clear();
            for (std::size_t at = 0; at < classes_.size(); ++at) {
                unmet.insert(unmet.end(), key[at], classes_[at]);
            }
            std::uint64_t trials = 0;
            for (const verdict each : verdicts) trials += tally[static_cast<std::size_t>(each)];
            const std::size_t decisions = key.back();
            const auto added = subsets_by_size(unmet, size_max_ - decisions);
            for (std::size_t more = 0; more < added.size(); ++more) {
                std::uint64_t& sum = sums[decisions + more];
                sum = saturating_sum(sum, saturating_product(added[more], trials));
            }
        }
        return sums;
    }
    [[nodiscard]] subset_counts subsets() const {
        return subsets({verdict::holds, verdict::violated, verdict::inconclusive});
    }

   private:
    /// Adds to `met`, by class, the sites of these decisions.
    void count_sites(std::span<const decision_number> offers, std::span<std::uint32_t> met) const {
        // Alternatives of one site are offered one after the other.
        std::size_t counted_last = list_.sites();
        for (const decision_number number : offers) {
            const std::size_t site = list_.site_of(number);
            if (site != counted_last) ++met[class_of_[site]];
            counted_last = site;
        }
    }

    const site_list& list_;
    detail::decision_interner& decisions_;
    std::size_t size_max_;
    std::vector<std::size_t> classes_;     ///< the numbers of alternatives that sites have
    std::vector<std::uint32_t> sites_in_;  ///< by class
    std::vector<std::size_t> class_of_;    ///< by site
    /// How many trials had each verdict, by sites not met of each class, then decisions.
    std::map<std::vector<std::uint32_t>, std::array<std::uint64_t, 3>> tallies_;
    std::vector<std::uint32_t> key_;  ///< scratch
};

/// Replaces counts of trials by counts of the subsets they stand for.
void weigh(certificate& found, const powerset_rule& rule) {
    found.by_decisions = rule.subsets();
    found.failing_by_decisions = rule.subsets({verdict::violated});
    found.minimal_by_decisions.resize(found.by_decisions.size());
    found.failing = total_of(found.failing_by_decisions);
    found.inconclusive = total_of(rule.subsets({verdict::inconclusive}));
    found.pruned = total_of(found.by_decisions) - found.trials;
}

/// Fills in how far the search came. `sizes`: all subsets, up to one decision beyond the bound.
void note_levels(certificate& found, const subset_counts& sizes) {
    std::size_t next = 1;
    while (next < std::min(sizes.size(), found.by_decisions.size()) &&
           (!found.stopped || found.by_decisions[next] == sizes[next]))
        ++next;
    found.deviations_completed = static_cast<std::uint32_t>(next - 1);
    found.deviations_next = next < sizes.size() ? sizes[next] : 0;
}

}  // namespace

certificate exhaust_static(runner& trials, const schedule& base, const exhaust_options& options,
                           const progress_function& tell, const failing_function& failing) {
    recorder record(options, tell, failing);
    auto undisturbed = run_undisturbed(trials, base, record);
    if (!undisturbed) return record.finish();
    record.attempt([&] {
        std::erase_if(undisturbed->offers, [&](const decision& each) {
            return is_wait(each) && trials.run_one({&base, {&each, 1}, wanted::offers}).vain;
        });
    });
    // Only a trial that is asked for offers finds out whether a wait is in vain.
    const bool has_waits = std::ranges::any_of(undisturbed->offers, is_wait);
    const site_list list(undisturbed->offers);
    const subset_counts sizes = subsets_by_size(list.alternatives(), options.decisions_max);
    const subset_counts all_sizes =
        subsets_by_size(list.alternatives(), std::size_t{options.decisions_max} + 1);
    if (list.sites() > options.decisions_max)
        record.cut_by_decisions(all_sizes[options.decisions_max + 1]);
    certificate found;
    if (options.reduce && !has_waits) {
        powerset_rule rule(list, record.decisions(), options.decisions_max);
        detail::branching_search(trials, base, record, std::ref(rule), options.decisions_max)
            .run(*undisturbed);
        // A search that ran to its end must have accounted for every subset.
        if (!record.is_cut_by_stop() && rule.subsets() != sizes) {
            throw std::logic_error(
                "a decision of the undisturbed run is not offered every time its site is met: "
                "search without the reduction");
        }
        found = record.finish();
        weigh(found, rule);
    } else {
        run_all(trials, base, record, powerset_walk(list, options.decisions_max), total_of(sizes),
                has_waits ? wanted::offers : wanted::verdict);
        found = record.finish();
    }
    found.schedules = total_of(sizes);
    note_levels(found, all_sizes);
    return found;
}

}  // namespace partita
