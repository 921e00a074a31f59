#include "actor_points.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

std::uint64_t deviation_digest(const deviation& line) {
    return mix_bits(line.site.id().value ^ action_id_of(line.action, line.arguments).value);
}

/// The deviations are summands, so subtracting one gives the digest of the schedule without it.
std::uint64_t additive_digest(const schedule& input) {
    site_hasher words;
    for (const auto& [name, value] : input.application.parameters)
        words = words.word(name).word(value);
    for (const step& each : input.steps) words = words.word(to_text(each));
    std::uint64_t sum = words.id().value;
    for (const deviation& each : input.deviations) sum += deviation_digest(each);
    return sum;
}

/// The site of the action, for a label of a trial. Trials list a local event only as `NODE after
/// EVENT`, so the result is empty for a local wait at any other label.
std::string_view site_for_action(const site_action& action, std::string_view label) {
    if (action.form->place != site_place::local) return label;
    const site_parts site(label);
    return site.relation() == site_relation::after ? site.event() : std::string_view();
}

}  // namespace

actor_points::actor_points(const search_setting& search, schedule_generator& generator)
    : generator_(generator),
      actions_(generator.actions()),
      base_faults_(search.options.base ? fault_count(*search.options.base) : 0),
      random_(mix_bits(search.options.seed ^ name_hash("fault points"))) {
    std::erase_if(actions_, [](const site_action& it) { return it.kind == fault_kind::heal; });
    if (!search.plan.allows(fault_kind::local_order)) return;
    for (const site_form& each : row_of(fault_kind::local_order).sites) {
        if (each.argument == fault_word::bit)
            actions_.push_back({fault_kind::local_order, &each, {}});
    }
}

bool actor_points::learn(const schedule& input, const trial_report& report, bool is_fresh) {
    const std::vector<const deviation*> faults = effective_faults(input, report);
    if (!is_fresh && faults.empty() && !actor_odds.fault_point.examined.draw(random_)) return false;
    const auto trial =
        std::make_shared<examined_trial>(examined_trial{.schedule = input,
                                                        .sites = report.sites,
                                                        .occurrences = {},
                                                        .trace_hash = report.trace_hash,
                                                        .time = report.tally.time});
    trial->occurrences = sites_.classify(input, trial->sites);
    classes_.resize(sites_.size());
    const std::size_t old_size = points_.size();
    const bool is_expensive = generator_.draws_workloads() &&
                              report.tally.events > long_wait_events_max &&
                              longest_wait(input) >= long_wait;
    if (report.verdict == verdict::holds && !is_expensive) keep_as_origin(trial);
    bool has_progress = points_.size() != old_size;
    if (report.verdict == verdict::inconclusive) return has_progress;
    for (const deviation* const each : faults)
        has_progress = note_tried(*trial, *each) || has_progress;
    return has_progress;
}

/// A fault can meet its site and do nothing: its message is already lost, or the trial is settling.
/// So this returns only the deviations without which an earlier trial had another trace.
std::vector<const deviation*> actor_points::effective_faults(const schedule& input,
                                                             const trial_report& report) {
    constexpr std::size_t hashes_max = 16'384;
    if (trace_hashes_.size() >= hashes_max) trace_hashes_.clear();
    const std::uint64_t digest = additive_digest(input);
    trace_hashes_.insert(digest).value = report.trace_hash;
    std::vector<const deviation*> faults;
    for (std::size_t index = 0; index < std::min(input.deviations.size(), report.met.size());
         ++index) {
        const deviation& line = input.deviations[index];
        const std::uint64_t* const earlier = trace_hashes_.find(digest - deviation_digest(line));
        if (report.met[index] && earlier != nullptr && *earlier != report.trace_hash)
            faults.push_back(&line);
    }
    return faults;
}

/// Returns true if the point of the fault had not been tried.
bool actor_points::note_tried(const examined_trial& trial, const deviation& line) {
    const auto action = parse_action(line);
    if (!action) return false;
    for (const auto& [label, class_id] : trial.occurrences) {
        if (site_for_action(*action, label) != line.site.text()) continue;
        const auto& candidates = classes_[class_id].candidates;
        const auto match = candidates.find(action->kind);
        const auto id = match == candidates.end() ? std::nullopt : match->second.id;
        if (!id || inventory_.is_tried(*id)) continue;
        inventory_.note_tried(*id);
        return true;
    }
    return false;
}

void actor_points::keep_as_origin(const trial_pointer& trial) {
    constexpr std::size_t origins_max = 16;
    // With more, the application makes little progress, and the plan seldom has room for another.
    constexpr std::size_t faults_max = 2;
    // The plan may never allow a candidate, so it is not asked in each trial.
    constexpr std::uint64_t sightings_per_check = 64;
    const bool has_few_faults = fault_count(trial->schedule) <= base_faults_ + faults_max;
    std::vector<bool> is_visited(classes_.size());
    for (const actor_sites::occurrence& each : trial->occurrences) {
        if (is_visited[each.class_id]) continue;
        is_visited[each.class_id] = true;
        class_state& state = classes_[each.class_id];
        if (state.sightings++ == 0) state.candidates = candidates_at(each);
        if (state.candidates.empty()) continue;
        if (state.origins.size() < origins_max) {
            state.origins.push_back(trial);
        } else if (has_few_faults) {
            state.origins[random_.below(origins_max)] = trial;
        }
        if (state.sightings <= origins_max || state.sightings % sightings_per_check == 0)
            add_points(trial, each);
    }
}

std::map<fault_kind, actor_points::candidate> actor_points::candidates_at(
    const actor_sites::occurrence& site) const {
    std::map<fault_kind, candidate> all;
    if (!generator_.may_affect(site_parts(site.label))) return all;
    const bool is_unsynced = sites_.class_at(site.class_id).phase == actor_sites::phase::unsynced;
    for (const site_action& each : actions_) {
        const site_place place = each.form->place;
        if (is_unsynced == (place == site_place::unsynced) &&
            is_site_of(place, site_for_action(each, site.label)))
            all[each.kind].actions.push_back(&each);
    }
    return all;
}

/// Adds the candidates of the site's class that the plan allows in this trial.
void actor_points::add_points(const trial_pointer& trial, const actor_sites::occurrence& site) {
    const actor_sites::description& text = sites_.class_at(site.class_id);
    for (auto& [kind, each] : classes_[site.class_id].candidates) {
        if (each.id) continue;
        const site_action& action = *pick(each.actions, random_);
        const std::optional<schedule> draft = with_fault(*trial, site.label, action);
        if (!draft) continue;
        const bool is_after = text.is_after && !action.form->waits();
        each.id = inventory_.add({std::string(to_text(kind)), std::string(text.sort),
                                  (is_after ? "after " : "") + text.event},
                                 {.follows_fault = fault_count(trial->schedule) > base_faults_});
        if (*each.id < points_.size()) continue;
        points_.push_back({.class_id = site.class_id,
                           .kind = kind,
                           .first_origin = trial,
                           .first_fault = draft->deviations.back()});
    }
}

/// The new fault is the last deviation. Returns nothing if the plan does not allow it.
std::optional<schedule> actor_points::with_fault(const examined_trial& origin,
                                                 std::string_view label,
                                                 const site_action& action) {
    if (!generator_.may_affect(site_parts(label))) return std::nullopt;
    deviation line =
        draw_deviation_at(site_for_action(action, label), action, origin.sites, random_);
    if (std::ranges::count(origin.schedule.deviations, line.site, &deviation::site) != 0)
        return std::nullopt;
    schedule draft = origin.schedule;
    draft.deviations.push_back(std::move(line));
    if (!generator_.allows_faults_of(draft)) return std::nullopt;
    return draft;
}

schedule actor_points::draw() {
    if (next_draw_) return std::exchange(next_draw_, std::nullopt).value();
    const auto& chances = actor_odds.fault_point;
    std::optional<fault_inventory::point_id> turn;
    if (!inventory_.has_new_points() && chances.repeat_of_crash.draw(random_)) {
        turn = inventory_.take_turn(random_, [this](fault_inventory::point_id it) {
            return points_[it].kind == fault_kind::crash;
        });
    }
    const fault_inventory::point_id id = turn ? *turn : inventory_.take_turn(random_).value();
    schedule draft = draw_at(id);
    if (!inventory_.is_tried(id) || !chances.final_command.draw(random_)) return draft;
    return generator_.with_final_command(std::move(draft));
}

schedule actor_points::draw_at(fault_inventory::point_id id) {
    constexpr int attempts = 8;
    const point_state& point = points_[id];
    const class_state& state = classes_[point.class_id];
    for (int attempt = 0; attempt < attempts; ++attempt) {
        const examined_trial& one = *pick(state.origins, random_);
        const examined_trial& other = *pick(state.origins, random_);
        const examined_trial& origin =
            fault_count(one.schedule) < fault_count(other.schedule) ? one : other;
        std::vector<std::string_view> labels;
        for (const auto& [label, class_id] : origin.occurrences) {
            if (class_id == point.class_id) labels.push_back(label);
        }
        const std::string_view label = labels[inventory_.occurrence_of(id, labels.size())];
        const site_action& action = *pick(state.candidates.at(point.kind).actions, random_);
        if (auto draft = with_fault(origin, label, action))
            return completed(id, origin, std::move(*draft));
    }
    schedule draft = point.first_origin->schedule;
    draft.deviations.push_back(point.first_fault);
    return completed(id, *point.first_origin, std::move(draft));
}

/// Ensures that effective_faults() can compare the draft with a trial without its new fault.
schedule actor_points::completed(fault_inventory::point_id id, const examined_trial& origin,
                                 schedule draft) {
    draft = canonical(std::move(draft));
    if (inventory_.is_tried(id) || inventory_.turns_of(id) % 2 != 0) {
        trace_hashes_.insert(additive_digest(origin.schedule)).value = origin.trace_hash;
        return draft;
    }
    // The last turn had no effect. A partition or a custom fault cannot begin after the last step,
    // so this turn waits for the work that follows it: first without the fault, and then with it.
    const wait_step rest{std::chrono::ceil<std::chrono::milliseconds>(
        std::min<duration>(origin.time, long_wait / 2))};
    draft.steps.emplace_back(rest);
    next_draw_ = std::move(draft);
    schedule longer = origin.schedule;
    longer.steps.emplace_back(rest);
    return longer;
}

}  // namespace partita::detail
