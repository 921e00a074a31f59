// The shapes with which a long search gets deeper: extensions of the trials that it has kept, and
// trials that are many times longer than usual. The odds are in search_odds.hpp.

#include <algorithm>
#include <bit>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/trials/supervision.hpp>

#include "actors/generate.hpp"
#include "program_generator.hpp"
#include "search_odds.hpp"

namespace partita::detail {

using namespace std::chrono_literals;

// ---- extensions ----

std::uint32_t program_generator::weight_of_extensions() const {
    constexpr std::uint32_t whole_percent = 100;
    if (!can_place_any_ || kept_trials_.all().empty()) return 0;
    const std::uint64_t trials = earlier_trials_ + draws_;
    const std::uint64_t rise = (program_odds.last_extensions - program_odds.first_extensions) *
                               trials / (trials + program_odds.extension_trials);
    const std::uint32_t urgency =
        trials < program_odds.bursts_after ? 0 : kept_trials_.urgency_percent();
    return program_odds.first_extensions + static_cast<std::uint32_t>(rise) +
           program_odds.extension_burst * urgency / whole_percent;
}

/// Takes a kind of fault and a class of site that no extension of this trial has drawn first. A
/// disk operation or a message counts once for each request that can precede it. An early
/// occurrence leaves most of the workload for a further stage.
std::optional<program_generator::rule_at_moment> program_generator::draw_new_place(
    kept_trials::entry& origin, const timed_faults& faults, duration begin, bool is_first) {
    constexpr std::uint64_t whole_weight = 64;
    struct choice {
        const placement_rule* rule;
        std::uint64_t context;
        const std::vector<const moment*>* places;
    };
    const duration end = last_placed_time(*origin.trial);
    std::map<std::uint64_t, std::vector<const moment*>> by_context;
    std::map<std::uint64_t, std::uint64_t> contexts_of_class;
    std::map<node_id, std::uint64_t> last_requests;
    for (const moment& each : origin.trial->moments) {
        if (each.kind == moment_kind::request) last_requests[each.node] = each.series;
        if (each.time <= begin || each.time > end || each.kind == moment_kind::output) continue;
        const bool follows_request = each.kind <= moment_kind::message;
        auto& members =
            by_context[each.series ^ (follows_request ? mix_bits(last_requests[each.node]) : 0)];
        contexts_of_class[each.series] += members.empty() ? 1 : 0;
        members.push_back(&each);
    }
    std::vector<choice> choices;
    for (const placement_rule* const rule : rules_) {
        for (const auto& [context, members] : by_context) {
            if (!origin.used.contains({rule->name, context}) && suits(*rule, *members.front()))
                choices.push_back({rule, context, &members});
        }
    }
    if (choices.empty()) origin.used.clear();
    constexpr int attempts = 4;
    for (int attempt = 0; attempt < attempts && !choices.empty(); ++attempt) {
        const choice& next = pick_weighted(choices, random_, [&](const choice& it) {
            const moment& place = *it.places->front();
            return it.rule->weight * it.rule->at_moments.of(place.kind) *
                   (1 + whole_weight / contexts_of_class.at(place.series));
        });
        std::vector<const moment*> places = *next.places;
        std::erase_if(places, [&](const moment* it) {
            return !suits(*next.rule, *it) || !has_room(plan_, *next.rule, *it, faults);
        });
        if (places.empty()) continue;
        if (is_first) origin.used.emplace(next.rule->name, next.context);
        const bool is_early = is_first && program_odds.early_in_extension(random_);
        return rule_at_moment{next.rule, *(is_early ? places.front() : pick(places, random_))};
    }
    return std::nullopt;
}

/// A sign is a poor start for a further stage if it comes late, or if the rest of the workload runs
/// in the shadow of a fault. So this ends the faults at the sign, or moves the last of them to an
/// earlier site of its class. Returns nothing if neither is due.
std::optional<timed_faults> program_generator::with_more_room(kept_trials::entry& origin) {
    constexpr duration time_to_clear = 1ms;
    const measured_trial& measured = *origin.trial;
    const duration end = origin.sign.time + time_to_clear;
    if (!std::exchange(origin.is_cleared, true) &&
        timed_faults(application_, measured).last_end() > end)
        return timed_faults(application_, measured, origin.sign.time, end);
    if (!program_odds.earlier_sign(random_)) return std::nullopt;

    const deviation* last = nullptr;
    duration last_time{0};
    for (std::size_t index = 0; index < measured.deviation_times.size(); ++index) {
        const deviation& line = measured.schedule.deviations[index];
        const duration time = measured.deviation_times[index];
        if (time > origin.sign.time || time < last_time ||
            parse_action(line).value().kind == fault_kind::writeback)
            continue;
        last = &line;
        last_time = time;
    }
    if (last == nullptr) return std::nullopt;
    const auto own = std::ranges::find(measured.moments, last->site, &moment::site);
    if (own == measured.moments.end()) return std::nullopt;
    for (const moment& each : measured.moments) {
        if (each.series != own->series || each.node != own->node || each.site.empty() ||
            each.time <= origin.earlier_sites_after || each.time >= last_time)
            continue;
        timed_faults faults(application_, measured, each.time - 1ns, each.time);
        origin.earlier_sites_after = each.time;
        deviation moved = *last;
        moved.site = each.site;
        faults.add_deviation(each.time, std::move(moved));
        if (faults.unreliable_at(each.time).size() <= plan_.tolerance) return faults;
    }
    return std::nullopt;
}

program_draft program_generator::as_extension(const timed_faults& faults,
                                              const measured_trial& origin) {
    program_draft draft = finish(faults.to_schedule());
    draft.is_extension = true;
    draft.keeps_setup = injects_power_loss(origin.schedule);
    return draft;
}

/// The trial is the kept one up to its first new fault. That moves the later sites, so the other
/// new faults may overlap it and each other.
program_draft program_generator::draw_extension() {
    kept_trials::entry& origin = kept_trials_.take_turn(random_);
    const measured_trial& measured = *origin.trial;
    sketch trial{origin.trial, timed_faults(application_, measured)};
    std::vector<rule_at_moment> places;
    const duration begin =
        program_odds.from_first_news(random_) ? origin.first_news : origin.sign.time;
    // A program prints a line when it begins something, which a fault may then interrupt.
    const bool is_printed = origin.sign.sort != sign_sort::fault_point;
    if (++origin.extensions <= program_odds.reaches_after_output.size() && is_printed) {
        const duration reach = program_odds.reaches_after_output.at(origin.extensions - 1);
        const duration end = std::min(begin + reach, last_placed_time(measured));
        if (auto place = draw_place(rules_, trial, {std::min(begin, end), end}, false))
            places.push_back(std::move(*place));
    } else if (const auto faults = is_printed ? with_more_room(origin) : std::nullopt) {
        return as_extension(*faults, measured);
    }
    // Short faults seldom mask each other, so one trial can try many.
    const auto dense_max = std::min(program_odds.dense_extension_points_max,
                                    static_cast<std::int64_t>(origin.room / 2));
    const bool is_dense = places.empty() && dense_max > program_odds.extension_points_max &&
                          program_odds.dense_extension(random_);
    for (auto left = is_dense         ? random_.between(dense_max / 2, dense_max)
                     : places.empty() ? random_.between(1, program_odds.extension_points_max)
                                      : 0;
         left > 0; --left) {
        if (auto place = draw_new_place(origin, trial.faults, begin, places.empty()))
            places.push_back(std::move(*place));
    }
    if (places.empty()) return draw_one_point();
    std::ranges::stable_sort(places, {}, [](const rule_at_moment& it) { return it.second.time; });
    if (places.size() > 1) bound_lengths();
    if (is_dense) placer_.length_max = program_odds.dense_extension_length;
    trial.faults = timed_faults(application_, measured, places.front().second.time);
    std::set<node_id> faulty = trial.faults.unreliable_at(places.front().second.time);
    std::optional<duration> previous;
    for (const auto& [rule, place] : places) {
        timed_faults extended = trial.faults;
        extended.add(placer_.draw(*rule, place, measured, extended));
        if (!fits_overlap(extended, *rule, faulty, previous ? place.time - *previous : 1s))
            continue;
        trial.faults = std::move(extended);
        previous = place.time;
    }
    return as_extension(trial.faults, measured);
}

// ---- growth ----

/// Recoveries can show new points indefinitely, so a search need not wait for the last of those.
void program_generator::begin_growth_if_due() {
    constexpr std::uint64_t trials_per_point = 2;
    constexpr std::size_t points_per_waiting_point = 10;
    const std::uint64_t trials = earlier_trials_ + draws_;
    if (growth_begin_ || trials < program_odds.growth_after) return;
    const std::size_t points = points_.inventory().size();
    const bool is_tried =
        !points_.has({.turns_max = 1}) && (points_.waiting() * points_per_waiting_point <= points ||
                                           trials >= trials_per_point * points);
    // An earlier search has probably grown already.
    if (is_tried) growth_begin_ = std::max(trials - earlier_trials_ / 2, program_odds.growth_after);
}

bool program_generator::is_turn_of_growth() const {
    return can_place_any_ && growth_begin_ && growth_bound_ > 1 && !lines_.has_steps() &&
           grown_work_ * program_odds.work_per_grown_work <= own_work_ + grown_work_;
}

/// Nothing has measured this trial, so its faults have only times. Written clients do no more work
/// than usual, but they and the servers meet more faults for longer.
program_draft program_generator::draw_grown() {
    const std::uint64_t trials = earlier_trials_ + draws_ - growth_begin_.value();
    const std::uint64_t most =
        std::min<std::uint64_t>(2 + trials / program_odds.trials_per_growth, growth_bound_);
    // Each doubling is equally likely.
    const std::uint64_t high =
        std::max<std::uint64_t>(most >> random_.below(std::bit_width(most / 2)), 2);
    const auto growth = static_cast<std::uint32_t>(high - random_.below(high / 2));

    const shared_trial world = begin_in_world().origin;
    auto grown = std::make_shared<measured_trial>();
    grown->schedule = world->schedule;
    grown->work_end = std::max<duration>(last_moment_of(*first_world_), 1s) * growth;
    if (draws_workloads() && application_.grow_workload) {
        application_.grow_workload(grown->schedule, growth, random_);
        grown->work_end = timed_steps(application_, grown->schedule.steps).length;
    }
    sketch trial{grown, timed_faults(application_, *grown)};
    bound_lengths();
    fill(trial, program_odds.filling_max * growth);
    program_draft draft = finish(trial.faults.to_schedule());
    draft.cost = draft.growth = growth;
    grown_work_ += growth * usual_work_;  // an estimate, until the trial has run
    return draft;
}

}  // namespace partita::detail
