// The trials that a search of programs keeps: for extensions, surveys and later searches.

#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

#include <partita/trials/supervision.hpp>

#include "program_generator.hpp"
#include "search_odds.hpp"

namespace partita::detail {
namespace {

/// See kept_trials::candidate. Replies measure a workload best, but not all systems have clients.
std::vector<duration> free_times_of(const application& app, const measured_trial& trial) {
    const timed_faults faults(app, trial);
    const bool has_replies =
        std::ranges::count(trial.moments, moment_kind::reply, &moment::kind) != 0;
    std::vector<duration> times;
    for (const moment& each : trial.moments) {
        const bool is_progress =
            has_replies ? each.kind == moment_kind::reply : each.kind <= moment_kind::message;
        if (is_progress && faults.faulty_at(each.time).empty()) times.push_back(each.time);
    }
    std::ranges::sort(times);
    return times;
}

}  // namespace

void program_generator::offer_to_keep(const program_draft& draft, const shared_trial& trial,
                                      sign_log::signs signs, const moment* new_point) {
    const duration end = last_placed_time(*trial);
    std::erase_if(signs.all, [end](const trial_sign& it) { return it.time > end; });
    signs.news = signs_.claim(signs.all);
    if (draft.recalled) {
        const auto sign =
            std::ranges::find(signs.all, draft.recalled->second.sign, &trial_sign::digest);
        const auto has_sign = [&](const auto& it) { return it.sign.digest == sign->digest; };
        if (sign != signs.all.end() && std::ranges::none_of(kept_trials_.all(), has_sign))
            signs.news = {*sign};
    }
    if (new_point != nullptr && new_point->time <= end)
        signs.news.push_back({new_point->series | 1U, sign_sort::fault_point, new_point->time});
    const std::vector<duration> free_times = free_times_of(application_, *trial);
    kept_trials_.learn({.trial = trial,
                        .faults = fault_count(trial->schedule),
                        .free_times = free_times,
                        .signs = signs.all,
                        .news = signs.news,
                        .is_extension = draft.is_extension,
                        .extensions = draft.recalled ? draft.recalled->second.extensions : 0});
}

// ---- surveys ----

/// A trial without news takes the place of the last such one.
void program_generator::offer_for_survey(unsurveyed_trial added) {
    constexpr std::size_t trials_max = 32;
    if (!added.news) std::erase_if(unsurveyed_, [](const auto& it) { return !it.news; });
    unsurveyed_.push_back(std::move(added));
    if (unsurveyed_.size() > trials_max)
        unsurveyed_.erase(std::ranges::min_element(unsurveyed_, {}, &unsurveyed_trial::news));
}

/// A new sign is the best evidence of new code, and a new kind of fault the next best. After a
/// disk error a server may refuse work, which leaves a race without a verdict. So two of three
/// surveys prefer a trial without one.
std::optional<program_draft> program_generator::take_trial_for_survey() {
    if (unsurveyed_.empty()) return std::nullopt;
    const bool avoids_disk_errors = ++fault_surveys_ % 3 != 0;
    const auto best = std::ranges::max_element(unsurveyed_, {}, [&](const unsurveyed_trial& it) {
        return std::tuple(avoids_disk_errors && !injects_disk_errors(it.trial->schedule), it.news,
                          std::popcount(it.kinds & ~surveyed_kinds_));
    });
    surveyed_kinds_ =
        (best->kinds & ~surveyed_kinds_) == 0 ? best->kinds : best->kinds | surveyed_kinds_;
    program_draft draft{
        .schedule = best->trial->schedule, .keeps_setup = true, .surveys_fault = true};
    unsurveyed_.erase(best);
    return draft;
}

// ---- earlier searches ----

std::uint32_t program_generator::weight_of_recalled() const {
    constexpr std::size_t waiting_points_min = 32;
    if (!recall_ || recall_->empty()) return 0;
    if (recall_->is_next_failure()) return program_odds.recalled_failure;
    if (!can_place_any_) return 0;
    const bool is_needed = recall_->is_next_kept() || points_.waiting() < waiting_points_min;
    return is_needed ? program_odds.needed_recalled : program_odds.recalled;
}

program_draft program_generator::draw_recalled() {
    auto recalled = recall_.value().take();
    program_draft draft{.schedule = std::move(recalled.second.schedule), .keeps_setup = true};
    if (fault_count(draft.schedule) == 0) draft.purpose = world_purpose::other_workload;
    draft.recalled = std::move(recalled);
    return draft;
}

/// Its fault point counts as tried, so a later search could otherwise hold without a fix.
void program_generator::remember_failure(const program_draft& draft, const violation& problem) {
    constexpr std::size_t failures_max = 16;
    const auto is_same = [&](const auto& it) { return same_failure(it.first, problem); };
    if (recall_ && failures_.size() < failures_max && std::ranges::none_of(failures_, is_same))
        failures_.emplace_back(problem, draft.schedule);
}

search_memory program_generator::memory_after(std::uint64_t trials) const {
    constexpr std::uint32_t extensions_max = 512;
    search_memory memory = recall_.value().memory();
    memory.trials += trials;
    memory.signs.assign(signs_.digests.begin(), signs_.digests.end());
    points_.inventory().remember(memory);
    for (const shared_trial& each : points_.origins_of_untried())
        recall_->add_origin(memory, {each->schedule});
    for (const kept_trials::entry& each : kept_trials_.all()) {
        const bool is_worth_it =
            each.sign.sort == sign_sort::condition ||
            (each.sign.sort == sign_sort::wording && each.extensions < extensions_max);
        if (is_worth_it)
            recall_->add_origin(memory, {each.trial->schedule, each.sign.digest, each.extensions});
    }
    for (const auto& [problem, failing] : failures_)
        recall_->add_origin(memory, {failing, search_recall::failure_sign});
    return memory;
}

}  // namespace partita::detail
