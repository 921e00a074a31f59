// How a search of programs draws the faults of one trial. The odds are in search_odds.hpp.

#include <algorithm>
#include <array>
#include <bit>
#include <iterator>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>

#include "actors/generate.hpp"
#include "program_generator.hpp"
#include "search_odds.hpp"
#include "site_names.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Time for a restarted server to recover and to answer some requests.
constexpr duration usual_recovery_time = 3s;

/// For each step that starts work, the last reply before the next such step. Earlier ones may be
/// mere greetings.
std::vector<const moment*> last_replies_in(const application& app, const measured_trial& world,
                                           const fault_plan& plan) {
    const timed_steps timed(app, world.schedule.steps);
    std::map<duration, const moment*> replies;
    for (const moment& each : world.moments) {
        const auto next = timed.steps.upper_bound(each.time);
        if (each.kind == moment_kind::reply && plan.covers(each.node) &&
            next != timed.steps.begin())
            replies[std::prev(next)->first] = &each;
    }
    std::vector<const moment*> all;
    all.reserve(replies.size());
    for (const auto& [time, reply] : replies) all.push_back(reply);
    return all;
}

point_filter untorn_syncs() {
    return {.has_rule = [](const placement_rule& it) { return it.name == torn_write_name; },
            .turns_max = program_odds.tears_per_sync};
}

point_filter early_idle_resets() {
    return {.has_rule = [](const placement_rule& it) { return it.at_moments.idle != 0; },
            .turns_max = program_odds.resets_per_idle_class};
}

point_filter recovery_points() {
    return {.phases = {site_phase::after_restart, site_phase::after_fault}};
}

/// A kill stands for all faults here, or a power loss if the plan has no kills.
point_filter new_recovery_points(const fault_plan& plan) {
    const fault_kind kind = plan.allows(fault_kind::kill) ? fault_kind::kill : fault_kind::crash;
    point_filter filter = recovery_points();
    filter.has_rule = [kind](const placement_rule& it) { return it.kind == kind; };
    filter.turns_max = 1;
    filter.follows_fault = true;
    return filter;
}

/// Null if the application has no step that waits for its clients.
const command_definition* progress_command_of(const application& app) {
    const auto match =
        std::ranges::find(app.commands, command_effect::progress, &command_definition::effect);
    return match == app.commands.end() ? nullptr : &*match;
}

step wait_for_operations(const application& app, std::string count) {
    command request;
    request.name = progress_command_of(app)->name;
    request.arguments = {std::move(count)};
    return request;
}

moment without_site(moment place) {
    place.site = {};
    return place;
}

}  // namespace

// ---- when the shapes apply ----

/// Most drawn workloads are those of stores, and their most common bug is a reply before a sync.
bool program_generator::is_turn_of_durability() const {
    return draws_workloads() && losses_after_replies_ < program_odds.losses_after_replies &&
           (!is_replicated() || draws_ >= cluster_odds.losses_after) &&
           is_usable(fault_kind::crash) &&
           !last_replies_in(application_, *first_world_, plan_).empty();
}

bool program_generator::has_untorn_syncs() const {
    return draws_ >= program_odds.tears_after && points_.has(untorn_syncs());
}

bool program_generator::has_idle_connections() const { return points_.has(early_idle_resets()); }

bool program_generator::can_fail_together() const {
    return can_place_any_ && plan_.tolerance > 1 &&
           (plan_.nodes.empty() ? nodes_ : plan_.nodes).size() > 1 &&
           std::ranges::any_of(rules_, &placement_rule::hits_several_nodes);
}

/// Where steps start the operations, "work in a fault" does the same.
bool program_generator::can_count_operations() const {
    return can_place_any_ && first_world_->operations > 1 && !application_.draw_workload &&
           !lines_.has_steps() && progress_command_of(application_) != nullptr;
}

bool program_generator::has_recoveries() const {
    return draws_ >= program_odds.recoveries_after && points_.has(recovery_points());
}

bool program_generator::has_new_recoveries() const {
    return points_.has(new_recovery_points(plan_));
}

bool program_generator::is_turn_of_first_start() const {
    return draws_ >= program_odds.first_start_after &&
           (worlds_.judges_first_start || worlds_.can_afford_setup()) &&
           points_.has({.phases = {site_phase::first_start}});
}

// ---- parts of a trial ----

program_generator::sketch program_generator::begin_in_world() {
    const shared_trial& world = program_odds.latest_world(random_) ? latest_world_ : first_world_;
    return {world, timed_faults(application_, *world)};
}

program_generator::sketch program_generator::begin_at_point(const point_filter& filter) {
    const chosen_point point = points_.take_turn(filter).value();
    sketch trial{point.trial, timed_faults(application_, *point.trial, point.place->time)};
    add_point(point, trial);
    return trial;
}

void program_generator::add_point(const chosen_point& point, sketch& trial) {
    placed_fault fault = placer_.draw(*point.rule, *point.place, *point.trial, trial.faults);
    trial.aims.push_back(
        {point, fault.line, trial.aims.empty() && lines_.is_undelayed_at(fault.time)});
    trial.faults.add(std::move(fault));
}

/// Draws the class before the moment, so that a rare event is as likely as a frequent one.
std::optional<program_generator::rule_at_moment> program_generator::draw_place(
    const rule_list& rules, const sketch& trial, std::pair<duration, duration> time,
    bool is_timed) {
    constexpr int attempts = 4;
    const std::vector<moment>& all = trial.origin->moments;
    std::vector<moment> places(std::ranges::lower_bound(all, time.first, {}, &moment::time),
                               std::ranges::upper_bound(all, time.second, {}, &moment::time));
    if (is_timed) {
        std::ranges::transform(places, places.begin(), without_site);
        for (const node_id each : nodes_) places.push_back({.time = time.second, .node = each});
    }
    std::erase_if(places, [&](const moment& it) { return trial.spared.contains(it.node); });
    for (int attempt = 0; attempt < attempts && !rules.empty(); ++attempt) {
        // A node that holds a lock or a lease may have no event for all that time.
        const bool is_between_events = is_timed && program_odds.between_events(random_);
        const placement_rule* const rule =
            pick_weighted(rules, random_, [](const placement_rule* it) { return it->weight; });
        std::map<std::uint64_t, std::vector<const moment*>> by_class;
        for (const moment& each : places) {
            if (is_between_events && rule->at_moments.time != 0 && each.kind != moment_kind::time)
                continue;
            if (suits(*rule, each) && has_room(plan_, *rule, each, trial.faults))
                by_class[each.series].push_back(&each);
        }
        if (by_class.empty()) continue;
        const auto& members = pick_weighted(by_class, random_, [&](const auto& it) {
                                  return rule->at_moments.of(it.second.front()->kind);
                              }).second;
        return std::pair(rule, *pick(members, random_));
    }
    return std::nullopt;
}

std::vector<node_id> program_generator::draw_victims(node_id first) {
    std::vector<node_id> victims = plan_.nodes.empty() ? nodes_ : plan_.nodes;
    std::erase(victims, first);
    random_.shuffle(victims);
    victims.insert(victims.begin(), first);
    return victims;
}

void program_generator::add_together(const placement_rule& rule, const moment& place,
                                     sketch& trial) {
    std::vector<node_id> victims = draw_victims(place.node);
    if (victims.size() > 2 && program_odds.only_two_together(random_)) victims.resize(2);
    const bool ends_together = program_odds.end_together(random_);
    std::optional<duration> length = placer_.draw_length(rule.kind);
    for (const node_id each : victims) {
        const moment at_victim{.time = place.time + 1us, .node = each};
        if (trial.spared.contains(each) || !has_room(plan_, rule, at_victim, trial.faults))
            continue;
        trial.faults.add_step(at_victim.time, node_step(rule.kind, each), length);
        if (!ends_together) length = placer_.draw_length(rule.kind);
    }
}

void program_generator::bound_lengths() {
    placer_.length_max = pick(program_odds.length_bounds, random_);
}

/// The first fault moves all later events, so the others have only a time. Many clients keep to a
/// timetable, so the moments of the measured trial are still the best guess. Faults mask each
/// other, so a trial has only some of the kinds (swarm testing, Groce et al., ISSTA 2012).
void program_generator::fill(sketch& trial, std::size_t turns_max) {
    timed_faults& faults = trial.faults;
    rule_list rules = rules_;
    std::erase_if(rules, [&](const auto*) { return !program_odds.kind_in_filling(random_); });
    if (rules.empty()) rules = rules_;
    if (!trial.aims.empty() && program_odds.one_kind_in_filling(random_)) {
        const placement_rule* const first = trial.aims.front().point.rule;
        if (suits(*first, moment{})) rules = {first};
    }
    // The other services then keep working, and meet each fault.
    if (!trial.aims.empty() && program_odds.one_service_in_filling(random_)) {
        const name_map& hosts = application_.host_names;
        const std::string service = service_of(hosts, trial.aims.front().point.place->node);
        for (const node_id each : nodes_) {
            if (service_of(hosts, each) != service) trial.spared.insert(each);
        }
    }
    const duration gap_max = pick(program_odds.filling_gaps_max, random_);
    // Clients that wait for their answers end later.
    const duration end = last_moment_of(*trial.origin) + (faults.last_end() - faults.last_begin());
    duration time{0};
    for (std::size_t turn = 0; turn < turns_max; ++turn) {
        const bool overlaps = program_odds.overlap_in_filling(random_);
        time = std::max(time, overlaps ? faults.last_begin() : faults.last_end()) + 1ms;
        if (time > end) break;
        const duration reach = 1ms * random_.between(gap_max / 2ms, gap_max / 1ms);
        const auto choice = draw_place(rules, trial, {time, time + reach}, true);
        if (!choice) {
            time += reach;
        } else if (choice->first->hits_several_nodes && program_odds.together_in_filling(random_)) {
            add_together(*choice->first, choice->second, trial);
        } else {
            faults.add(placer_.draw(*choice->first, choice->second, {}, faults));
        }
    }
}

bool program_generator::fits_overlap(const timed_faults& faults, const placement_rule& rule,
                                     std::set<node_id>& faulty, duration gap) const {
    std::set<node_id> all = faults.faulty_at(faults.last_begin());
    if (offer_ != nullptr && offer_->draw_changes) all = faults.unreliable_at(faults.last_begin());
    all.insert(faulty.begin(), faulty.end());
    const bool is_first = faults.size() == 1;  // which the inventory has checked
    if (!is_first && (gap <= 1us || all.size() > plan_.tolerance ||
                      faults.count_until(duration::max(), rule.kind) > plan_.most_of(rule.kind)))
        return false;
    faulty = std::move(all);
    return true;
}

program_draft program_generator::follow_up(sketch trial) {
    if (is_replicated()) {
        redraw_late_calls(trial);
    } else if (draws_workloads() && program_odds.early_end(random_)) {
        trial.faults.drop_idle_launches(usual_recovery_time);
    }
    return finish(trial.faults.to_schedule(), std::move(trial.aims));
}

/// timed_faults knows when each fault lasts, so only the steps' groups are left for the tolerance.
program_draft program_generator::finish(schedule draft, std::vector<program_draft::aim> aims) {
    ++draws_;
    placer_.length_max = duration::max();
    // The commands are those of a trial that has run, so all of them stay.
    constexpr workload_bounds any_commands{.commands = SIZE_MAX, .clients = SIZE_MAX};
    std::vector<deviation> deviations = std::exchange(draft.deviations, {});
    draft = restrict_to_plan(application_, plan_, any_commands, std::move(draft));
    draft.deviations = std::move(deviations);
    fault_plan counts_only = plan_;
    counts_only.tolerance = fault_plan::unbounded;
    return {restrict_to_plan(application_, counts_only, any_commands, std::move(draft)),
            std::move(aims)};
}

// ---- the shapes ----

// The other shapes run all tests, and keep their share of the work.
std::uint32_t program_generator::weight_of_calls() const {
    return sweep_ && sweep_->has_single() ? program_odds.each_call * sweep_->saving() : 0;
}

std::uint32_t program_generator::weight_of_call_pairs() const {
    const bool is_due = sweep_ && !sweep_->has_single() && sweep_->has_pair();
    return is_due ? program_odds.call_pairs * sweep_->saving() : 0;
}

program_draft program_generator::as_draft(std::pair<sweep_turn, schedule> lines) {
    program_draft draft = finish(std::move(lines.second));
    draft.stands_alone = call_sweep::is_lasting(draft.schedule);
    draft.turn = std::move(lines.first);
    return draft;
}

program_draft program_generator::draw_one_point() { return follow_up(begin_at_point({})); }

program_draft program_generator::draw_at_each_sync() {
    return follow_up(begin_at_point(untorn_syncs()));
}

program_draft program_generator::draw_idle_reset() {
    return follow_up(begin_at_point(early_idle_resets()));
}

program_draft program_generator::draw_in_recovery() {
    return follow_up(
        begin_at_point(has_new_recoveries() ? new_recovery_points(plan_) : recovery_points()));
}

/// The times of all sites but the first are unknown, so any of these faults may overlap.
program_draft program_generator::draw_several_points() {
    std::vector<chosen_point> points{points_.take_turn({}).value()};
    sketch trial{points.front().trial, timed_faults(application_, *points.front().trial)};
    for (std::int64_t left = random_.between(2, program_odds.points_max - 1); left > 0; --left) {
        if (auto point =
                points_.take_turn({.phases = {site_phase::work}, .trial = trial.origin.get()}))
            points.push_back(std::move(*point));
    }
    std::ranges::stable_sort(points, {}, [](const chosen_point& it) { return it.place->time; });
    bound_lengths();
    std::set<node_id> faulty;
    std::optional<duration> previous;
    for (const chosen_point& each : points) {
        sketch extended = trial;
        add_point(each, extended);
        if (!fits_overlap(extended.faults, *each.rule, faulty,
                          previous ? each.place->time - *previous : 1s)) {
            points_.note_missed(each.id, false);
            continue;
        }
        trial = std::move(extended);
        previous = each.place->time;
    }
    // A final restart could overlap a late fault too.
    if (nodes_.size() <= plan_.tolerance) return follow_up(std::move(trial));
    return finish(trial.faults.to_schedule(), std::move(trial.aims));
}

program_draft program_generator::draw_filled() {
    bound_lengths();
    sketch trial = begin_at_point({.is_early = true});
    fill(trial, program_odds.filling_max);
    return follow_up(std::move(trial));
}

program_draft program_generator::draw_together() {
    rule_list rules = rules_;
    std::erase_if(rules, [](const placement_rule* it) { return !it->hits_several_nodes; });
    sketch trial = begin_in_world();
    const auto choice =
        draw_place(rules, trial, {trial.origin->work_begin, last_moment_of(*trial.origin)}, true);
    if (!choice) return draw_one_point();
    const bool is_filled = program_odds.filling_after_together(random_);
    if (is_filled) bound_lengths();
    add_together(*choice->first, choice->second, trial);
    if (is_filled) fill(trial, program_odds.filling_max);
    return follow_up(std::move(trial));
}

/// Finds what each recovery leaks or leaves behind. The repeats either follow the sites of the
/// first fault, or have times and may go from node to node.
program_draft program_generator::draw_repeated() {
    bound_lengths();
    sketch trial = begin_at_point({.is_early = true});
    const chosen_point first = trial.aims.front().point;
    const placement_rule& rule = *first.rule;
    const std::int64_t repeats =
        random_.between(program_odds.repeats_min, program_odds.repeats_max);
    const duration gap = pick(program_odds.repeat_gaps_max, random_);
    moment place = without_site(*first.place);
    if (const auto* const line = std::get_if<deviation>(&trial.aims.front().line);
        line != nullptr && (!suits(rule, place) || program_odds.repeats_at_sites(random_))) {
        const site_parts site = line->site.parts();
        const std::int64_t stride = random_.between(1, program_odds.repeat_stride_max);
        for (std::int64_t turn = 1; turn < repeats; ++turn) {
            const auto ordinal = site.ordinal() + static_cast<std::uint64_t>(turn * stride);
            trial.faults.add_deviation(
                first.place->time,
                {line->action, site_label(site.with_ordinal(ordinal)), line->arguments}, 0s);
        }
        return finish(trial.faults.to_schedule(), std::move(trial.aims));
    }
    std::vector<node_id> victims = draw_victims(place.node);
    if (place.kind == moment_kind::idle || !program_odds.rotation(random_)) victims.resize(1);
    if (victims.size() > 1) place.peer = {};
    for (std::int64_t turn = 1; turn < repeats; ++turn) {
        place.time = std::max(place.time, trial.faults.last_end()) +
                     1ms * random_.between(gap / 2ms, gap / 1ms);
        place.node = victims[static_cast<std::size_t>(turn) % victims.size()];
        if (has_room(plan_, rule, place, trial.faults))
            trial.faults.add(placer_.draw(rule, place, {}, trial.faults));
    }
    return follow_up(std::move(trial));
}

/// A node that misses a few operations catches up from a log, and one that misses nearly all from a
/// snapshot. No length in seconds fits every workload.
program_draft program_generator::draw_for_operations() {
    constexpr std::int64_t parts = 32;
    rule_list rules = rules_;
    std::erase_if(rules, [&](const placement_rule* it) {
        return (!row_of(it->kind).makes_faulty && it->kind != fault_kind::disk) ||
               !plan_.sizes.at(static_cast<std::size_t>(it->kind)).empty();
    });
    const sketch trial = begin_in_world();
    const measured_trial& world = *trial.origin;
    const bool is_nearly_all = program_odds.nearly_all_operations(random_);
    const duration reach = (world.work_end - world.work_begin) / (is_nearly_all ? 2 * parts : 2);
    const auto choice =
        draw_place(rules, trial, {world.work_begin, world.work_begin + reach}, true);
    if (!choice) return draw_one_point();
    const std::uint64_t all = std::max<std::uint64_t>(world.operations, 2);
    const std::uint64_t count = is_nearly_all
                                    ? all - 1 - all / parts
                                    : std::uint64_t{1} << random_.below(std::bit_width(all / 2));
    const placed_fault fault = placer_.draw(*choice->first, choice->second, {}, trial.faults);
    const auto& line = std::get<fault_step>(fault.line);
    timed_steps steps;
    steps.steps.emplace(fault.time, line);
    steps.tail = {wait_for_operations(application_, std::to_string(count)),
                  ending_of(application_, line)};
    return finish({world.schedule.application, steps.in_order(), {}});
}

/// The trial has no other fault, so its failure is known to need this one.
program_draft program_generator::draw_in_first_start() {
    const chosen_point point = points_.take_turn({.phases = {site_phase::first_start}}).value();
    placer_.length_max = 100ms;
    placed_fault fault = placer_.draw(*point.rule, *point.place, *point.trial,
                                      timed_faults(application_, *point.trial));
    schedule lines = point.trial->schedule;
    lines.deviations = std::move(fault.details);
    lines.deviations.push_back(std::get<deviation>(fault.line));
    program_draft draft = finish(std::move(lines), {{point, fault.line}});
    ++first_start_draws_;
    draft.disturbs_first_start = true;
    draft.cost = worlds_.charge_setup();
    return draft;
}

program_draft program_generator::draw_loss_after_reply() {
    const measured_trial& world = *first_world_;
    const std::vector<const moment*> replies = last_replies_in(application_, world, plan_);
    // The first trial has the first step, which makes the smallest counterexample.
    const moment& reply =
        *(losses_after_replies_++ == 0 ? replies.front() : pick(replies, random_));
    std::vector<node_id> victims = draw_victims(reply.node);
    victims.resize(std::min<std::size_t>(victims.size(), plan_.tolerance));
    timed_faults faults(application_, world);
    const std::optional<duration> length = placer_.draw_length(fault_kind::crash);
    for (const node_id each : victims)
        faults.add_step(reply.time + 1us, node_step(fault_kind::crash, each), length);
    (void)faults.take_late_launches();
    return finish(faults.to_schedule());
}

/// A short workload would otherwise end before a long fault has any effect, such as an election.
program_draft program_generator::draw_work_in_fault() {
    constexpr duration recovery_time = 2s;
    sketch trial = begin_at_point({.is_early = true});
    timed_faults& faults = trial.faults;
    const duration first = faults.last_begin() + 1ns;
    const duration last = std::max(first, faults.last_end());
    if (program_odds.work_within_fault(random_)) {
        faults.move_launches(first, last);
    } else {
        faults.move_launches(std::max(first, last - recovery_time), last + recovery_time);
    }
    return follow_up(std::move(trial));
}

/// The inventory has no points for these kinds, so this shape lets them meet all others.
program_draft program_generator::draw_other_kind() {
    sketch trial = begin_in_world();
    add_other_kind(trial);
    if (program_odds.second_other_kind(random_)) add_other_kind(trial);
    if (can_place_any_ && program_odds.faults_after_other_kind(random_)) {
        bound_lengths();
        fill(trial, program_odds.filling_max);
    }
    return finish(trial.faults.to_schedule());
}

void program_generator::add_other_kind(sketch& trial) {
    const measured_trial& world = *trial.origin;
    timed_faults& faults = trial.faults;
    const fault_kind kind = pick(other_kinds_, random_);
    const std::vector<fault_step> custom = sample_custom_faults(application_);
    std::vector<site_action> actions = actions_of({plan_, application_.rewrites, nodes_, custom});
    std::erase_if(actions, [&](const site_action& it) { return it.kind != kind; });
    // The site of a packet that leaves its node has no prefix.
    const auto label_for = [](const site_form& form, const moment& place) {
        const site_parts site = place.site.parts();
        if (form.at_node()) return site.text();
        const bool is_inside =
            place.kind == moment_kind::message || place.kind == moment_kind::heartbeat;
        return is_inside && site.is_at_send() ? site.message_label() : std::string_view();
    };
    const bool is_at_site = !actions.empty() && program_odds.other_kind_at_site(random_);
    const site_action* const action = is_at_site ? &pick(actions, random_) : nullptr;
    std::vector<const moment*> places;
    for (const moment& each : world.moments) {
        const bool is_too_early =
            faults.size() == 0 ? each.time < world.work_begin : each.time <= faults.last_begin();
        if (is_too_early || each.time > last_moment_of(world) || !plan_.covers(each.node) ||
            !faults.unreliable_at(each.time).empty())
            continue;
        const std::string_view label = is_at_site ? label_for(*action->form, each) : "";
        if (!is_at_site || (!label.empty() && is_site_of(action->form->place, label)))
            places.push_back(&each);
    }
    if (places.empty()) return;
    const moment& place = *pick(places, random_);
    if (is_at_site) {
        faults.add_deviation(place.time,
                             {std::string(action->form->verb),
                              site_label(label_for(*action->form, place)), words_of(*action)},
                             action->arguments.time);
    } else if (const auto fault =
                   row_of(kind).draw({place.node, static_cast<std::uint32_t>(random_.next()),
                                      nodes_, plan_, custom})) {
        faults.add_step(place.time, *fault, 1s * random_.between(1, 5));
    }
}

}  // namespace partita::detail
