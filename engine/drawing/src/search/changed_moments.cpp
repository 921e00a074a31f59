#include "changed_moments.hpp"

#include <algorithm>

#include <partita/trials/timed_sites.hpp>

#include "fault_points.hpp"
#include "odds.hpp"
#include "rounds.hpp"

namespace partita::detail {

using namespace std::chrono_literals;

void changed_moments::compare(const shared_origin& trial, const trial_report& report,
                              std::uint64_t work) {
    if (!space_.options.sites_in_base || space_.is_off("changed")) return;
    const std::uint64_t work_per_base_work = std::min<std::uint64_t>(
        1 + comparisons_ / 2 + entries_.size(), odds::work_per_base_work_max);
    if (base_work_ * work_per_base_work > work) return;
    base_work_ += odds::base_start_work + report.work;
    ++comparisons_;
    const auto old_sites = space_.options.sites_in_base(trial->measured.schedule);
    if (!old_sites) return;
    const std::optional<timed_site> first =
        first_difference(timed_sites_of(report), *old_sites, 0s);
    if (!first) return;
    const duration time = trial->measured.time_in_schedule(first->time);
    const std::vector<moment>& all = trial->measured.moments;
    // A change that shifts all trials from their start says nothing about where it acts.
    if (all.empty() || time <= all.front().time) return;
    const auto [begin, end] = std::ranges::equal_range(all, time, {}, &moment::time);
    auto place =
        std::find_if(begin, end, [&](const moment& it) { return it.site.text() == first->site; });
    if (place == end) place = begin;
    place = std::find_if(place, all.end(), [this](const moment& it) {
        return !it.site.empty() && space_.allows_fault_at(it);
    });
    if (place != all.end()) keep({trial, static_cast<std::size_t>(place - all.begin())});
}

void changed_moments::keep(entry fresh) {
    if (std::ssize(entries_) < odds::changed_moments_max) {
        entries_.push_back(std::move(fresh));
    } else {
        *std::ranges::max_element(entries_, {}, &entry::turns) = std::move(fresh);
    }
}

std::uint64_t changed_moments::share() const {
    if (entries_.empty()) return 0;
    const bool has_fresh =
        std::ranges::min_element(entries_, {}, &entry::turns)->turns < odds::changed_turns;
    return has_fresh ? odds::changed_share : odds::sweep_share;
}

const moment& changed_moments::draw_site(const entry& origin) const {
    const auto later = std::span(origin.trial->measured.moments).subspan(origin.index);
    std::vector<const moment*> places;
    for (const moment& each : later) {
        if (each.node == later.front().node && !each.site.empty() && space_.allows_fault_at(each))
            places.push_back(&each);
    }
    // The changed code may do its harm only when it runs again.
    const std::int64_t last =
        *gen::coin() ? std::ssize(places) : std::min(std::ssize(places), odds::near_sites_max);
    return *places[*gen::magnitude(1, last) - 1];
}

const fault_form* changed_moments::draw_interruption(const moment& place) const {
    std::vector<const fault_form*> forms;
    for (const fault_form& each : space_.forms) {
        if (each.interrupts() && each.suits(place)) forms.push_back(&each);
    }
    if (forms.empty()) return nullptr;
    return gen::pick(forms, [&](const fault_form* it) { return it->weight_at(place); });
}

trial_draft changed_moments::take_turn() {
    // Each earlier fault makes the trial longer.
    entry& origin = gen::pick(entries_, [](const entry& it) {
        constexpr std::int64_t whole = 1 << 30;
        const duration time = it.trial->measured.moments[it.index].time;
        const std::int64_t faults =
            std::ranges::count_if(it.trial->draft.faults(),
                                  [time](const drafted_fault& each) { return each.time < time; });
        return 1 + whole / (it.turns + 2) / (it.turns + 2) / (faults + odds::rounds_min);
    });
    ++origin.turns;
    trial_draft draft = origin.trial->draft;
    if (!draft.odds || *gen::coin()) draft.odds = *odds_in(space_);
    const moment& place = draw_site(origin);
    draft.cut_after(place.time);
    duration end = place.time;
    // A missing sync needs a fault at once, and a wrong state needs further work.
    if (const fault_form* const form = *gen::coin() ? draw_interruption(place) : nullptr;
        form != nullptr && add_fault_at(space_, draft, *form, place, *origin.trial))
        end += draft.faults().back().length.value_or(0s);
    const std::int64_t rounds = *gen::seldom() ? *gen::magnitude(1, odds::later_rounds_max) : 0;
    // A restart may repair a replica that differs, but a single server shows nothing without one.
    draft.needs_restart = space_.app.find_command(examine_command) != nullptr &&
                          (!space_.offer.is_replicated() || *gen::coin());
    add_rounds(space_, draft,
               {.count = rounds, .begin = place.time, .end = end, .victim = place.node});
    return draft;
}

}  // namespace partita::detail
