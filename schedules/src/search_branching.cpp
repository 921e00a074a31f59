#include "search_branching.hpp"

#include <algorithm>
#include <utility>

#include <partita/text/number.hpp>

namespace partita::detail {
namespace {

std::size_t met_count_of(const decision_set& set, const trial_report& report) {
    // In `report.met`, the decisions follow the deviations of the base schedule.
    const auto count = static_cast<std::ptrdiff_t>(std::min(report.met.size(), set.size()));
    return static_cast<std::size_t>(std::count(report.met.end() - count, report.met.end(), true));
}

}  // namespace

// ---- batches -----------------------------------------------------------------------------------

trial_batch::trial_batch(runner& trials, const schedule& base, recorder& record, wanted contents)
    : trials_(trials),
      recorder_(record),
      sets_(std::max<std::size_t>(1, trials.batch_size())),
      requests_(sets_.size(), trial_request{&base, {}, contents}) {}

void trial_batch::run(const runner::sink& callback) {
    struct abandoned {};
    for (std::size_t index = 0; index < size_; ++index) requests_[index].decisions = sets_[index];
    try {
        trials_.run({requests_.data(), size_}, [&](std::size_t index, const trial_report& report) {
            if (recorder_.stopped()) throw abandoned{};  // a batch of slow trials could take hours
            callback(index, report);
        });
    } catch (const abandoned&) {
        recorder_.cut_by_stop();
    }
    size_ = 0;
}

// ---- the search --------------------------------------------------------------------------------

branching_search::branching_search(runner& trials, const schedule& base, recorder& record,
                                   branch_rule rule, std::uint32_t decisions_max, search_part part)
    : trials_(trials),
      base_(base),
      recorder_(record),
      rule_(std::move(rule)),
      decisions_max_(decisions_max),
      part_(part),
      batch_(trials, base, record, wanted::offers) {}

void branching_search::add(std::span<const decision> offers, std::span<const std::uint32_t> memory,
                           bool is_postponed) {
    for (const bool deviates : {false, true}) {
        const auto fits = [&](const decision& each) {
            return deviates != (each.action == wait_longer);
        };
        if (deviates && deviations_ >= decisions_max_) {
            const auto count = static_cast<std::uint64_t>(std::ranges::count_if(offers, fits));
            if (count != 0) recorder_.cut_by_decisions(count);
            return;
        }
        offers_.clear();
        for (const decision& each : offers)
            if (fits(each)) offers_.push_back(recorder_.decisions().number_of(each));
        if (offers_.empty()) continue;
        push(is_postponed ? postponed_ : levels_, deviations_ + (deviates ? 1 : 0), memory);
        if (is_postponed) recorder_.summary.uncontested += offers_.size();
    }
}

void branching_search::push(std::vector<level>& levels, std::size_t deviations,
                            std::span<const std::uint32_t> memory) {
    if (levels.size() <= deviations) levels.resize(deviations + 1);
    level& target = levels[deviations];
    target.branches.push_list(decisions_);
    target.branches.push_list(offers_);
    target.branches.push_list(memory);
    target.sets += offers_.size();
}

void branching_search::resume_postponed() {
    levels_.resize(std::max(levels_.size(), postponed_.size()));
    for (std::size_t index = 0; index < postponed_.size(); ++index) {
        spill_queue& branches = postponed_[index].branches;
        while (branches.size() != 0) levels_[index].branches.push(branches.pop());
        levels_[index].sets += postponed_[index].sets;
    }
    postponed_.clear();
}

void branching_search::run(const trial_report& baseline) {
    rule_(*this, {}, baseline);
    for (;;) {
        const auto next = std::ranges::find_if(levels_, &level::sets);
        const auto deviations = static_cast<std::uint32_t>(next - levels_.begin());
        if (recorder_.is_cut_by_stop()) return;
        if (postponed_.empty()) recorder_.summary.uncontested = 0;
        if (next == levels_.end()) return recorder_.complete(std::max(deviations, 1U) - 1, 0);
        const std::uint64_t sets = next->sets / (deviations == part_decisions ? part_.count : 1);
        recorder_.complete(deviations - 1, sets);
        if (deviations == decisions_max_)
            recorder_.expect(recorder_.summary.trials + recorder_.summary.deviations_next);
        recorder_.attempt([&] { run_level(deviations); });
    }
}

/// A longer wait is not a separate deviation, so the level can grow while it runs.
void branching_search::run_level(std::size_t deviations) {
    while (levels_[deviations].branches.size() != 0) {
        if (!parents_.empty() && (pending_.empty() || pending_.back().parent != &parents_.back()))
            parents_.pop_back();
        spill_queue& queue = levels_[deviations].branches;
        const branch& parent =
            parents_.emplace_back(branch{queue.pop_list(), queue.pop_list(), queue.pop_list()});
        const bool is_distributed = parent.decisions.size() + 1 == part_decisions;
        for (std::uint32_t offer = 0; offer < parent.offers.size(); ++offer) {
            if (recorder_.stopped()) return recorder_.cut_by_stop();
            if (!is_distributed || distributed_++ % part_.count == part_.index)
                extend(parent, offer);
        }
        if (levels_[deviations].branches.size() == 0) run_batch();
    }
    levels_[deviations] = {};
}

void branching_search::extend(const branch& parent, std::uint32_t offer) {
    decision_set& set = batch_.add();
    set.clear();
    for (const decision_number each : parent.decisions) set.push_back(recorder_.decisions()[each]);
    set.push_back(recorder_.decisions()[parent.offers[offer]]);
    if (is_wanted_ && !is_wanted_(set)) return batch_.drop();
    const bool is_reduced = symmetry_ && symmetry_filter::applies_to(set);
    if (is_reduced && !symmetry_->is_new(set)) {
        ++recorder_.summary.symmetric;
        return batch_.drop();
    }
    const auto samples = is_reduced ? symmetry_->samples_of(set) : std::vector<decision_set>{};
    pending_.push_back({&parent, offer});
    if (batch_.full()) run_batch();
    for (const decision_set& each : samples) {
        batch_.add() = each;
        pending_.push_back({&parent, offer, true});
        if (batch_.full()) run_batch();
    }
}

void branching_search::run_batch() {
    if (pending_.empty()) return;
    batch_.run([this](std::size_t index, const trial_report& report) {
        take(pending_[index], batch_[index], report);
    });
    pending_.clear();
    while (parents_.size() > 1) parents_.pop_front();
}

void require_met(const decision_set& set, const trial_report& report) {
    const std::size_t met_count = met_count_of(set, report);
    if (met_count < set.size()) {
        throw decision_missed("a trial met " + std::to_string(met_count) + " of the " +
                                  counted(set.size(), "decision") + " that were offered to it",
                              set);
    }
}

void branching_search::take(const pending& trial, const decision_set& set,
                            const trial_report& report) {
    // A revisit adds the wait of an earlier message. If that wait is the oldest when the world is
    // quiescent, it ends in vain, and the trial with it, before the later decisions. The offers of
    // such a trial precede these decisions, so they belong to other branches.
    const bool ends_early = report.vain && is_wait(set.back()) && !report.met.empty() &&
                            report.met.back() && met_count_of(set, report) < set.size();
    if (ends_early) return recorder_.record(set, report);
    if (!trial.is_sample) require_met(set, report);
    if (symmetry_ && symmetry_filter::applies_to(set) && !symmetry_->agrees(set, report)) {
        recorder_.summary.asymmetry = asymmetry_message(trials_.describe({&base_, set}));
        return recorder_.stop();
    }
    if (trial.is_sample) return;
    recorder_.record(set, report);
    const auto prefix = std::span(trial.parent->offers).first(trial.offer + 1);
    decisions_ = trial.parent->decisions;
    decisions_.push_back(prefix.back());
    deviations_ = deviations_of(set);
    rule_(*this, {decisions_, prefix, trial.parent->memory}, report);
}

}  // namespace partita::detail
