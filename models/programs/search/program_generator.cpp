#include "program_generator.hpp"

#include <algorithm>
#include <iterator>
#include <span>

#include <partita/text/duration.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/stalls.hpp>

#include "actors/generate.hpp"
#include "timed_steps.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// A new world must run from its beginning twice before trials share it.
constexpr std::uint64_t draws_per_world = 96;
/// Few users rank a failure in the very first start among their bugs, and it would hide the others.
constexpr std::uint64_t draws_before_first_start = 1'024;
/// If the steps start the clients, each of these turns tries other steps.
constexpr std::uint64_t turns_per_workload = 4;
constexpr std::size_t origins_max = 16;
constexpr std::size_t faults_max = 5;

template <typename Item>
void keep(std::deque<Item>& items, Item item) {
    items.push_back(std::move(item));
    if (items.size() > origins_max) items.pop_front();
}

/// Faults just after the last reply find what only final clients notice.
constexpr duration time_after_work = 100ms;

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

}  // namespace

program_generator::program_generator(const application& app, const given_lines& lines,
                                     fault_plan plan, std::uint64_t seed)
    : application_(app),
      base_(lines.background()),
      draws_workloads_(app.draw_workload && !lines.has_workload()),
      given_time_(lines.has_workload() ? lines.length() : duration{0}),
      plan_(std::move(plan)),
      nodes_(nodes_of(settings_of(app, base_.application).value())),
      random_(mix_bits(seed ^ name_hash("programs"))),
      placer_(plan_, nodes_, random_) {
    for (const fault_kind kind : all_fault_kinds()) {
        if (!check_fault_kind(app, kind)) (void)plan_.allow(kind, 0);
    }
}

// ---- learning ----

void program_generator::learn_kinds(const measured_trial& world) {
    has_syncs_ = std::ranges::any_of(world.moments, [&](const moment& it) {
        return it.kind == moment_kind::sync && it.time >= world.work_begin && plan_.covers(it.node);
    });
    for (const placement_rule& rule : placement_rules()) {
        const auto can_act = [&](const moment& it) {
            return it.time >= world.work_begin && plan_.covers(it.node) && suits(rule, it);
        };
        const bool is_tolerated = plan_.tolerance > 0 || !row_of(rule.kind).makes_faulty;
        if (plan_.allows(rule.kind) && nodes_.size() >= rule.nodes_min && is_tolerated &&
            std::ranges::any_of(world.moments, can_act))
            usable_rules_.push_back(&rule);
    }
    for (const fault_kind kind : all_fault_kinds()) {
        const program_role& role = row_of(kind).in_programs;
        if (!plan_.allows(kind) || !role.has_other_forms(plan_)) continue;
        if (role.is_hidden_by_tcp && nodes_.size() == 1) {
            packet_kinds_.push_back(kind);
            continue;
        }
        const bool has_better_kinds =
            std::ranges::any_of(usable_rules_, [](const placement_rule* it) {
                return !row_of(it->kind).in_programs.is_hidden_by_tcp;
            });
        if (role.is_hidden_by_tcp && !world.has_datagrams && has_better_kinds) {
            packet_kinds_.push_back(kind);
        } else {
            other_kinds_.push_back(kind);
        }
    }
}

bool program_generator::is_progress(const assertion_status& status) {
    const bool is_first = status.was_true && true_assertions_.insert(status.name).second;
    if (!status.score) return is_first;
    const auto [best, is_new] = best_scores_.emplace(status.name, *status.score);
    const bool is_closer = is_new || *status.score > best->second;
    best->second = std::max(best->second, *status.score);
    return is_first || is_closer;
}

void program_generator::learn(const schedule& input, const trial_report& report) {
    std::vector<duration> news;
    for (const output_mark& each : report.tally.timeline.lines) {
        if (wordings_.insert(each.wording).second) news.push_back(each.time);
    }
    for (const assertion_status& each : report.assertions) {
        if (is_progress(each)) news.push_back(each.time);
    }
    const bool is_first = worlds_.empty();
    if (!is_first && (report.verdict != verdict::holds || stall_count(input) != 0 ||
                      !report.tally.places.empty()))
        return;
    if (fault_count(input) == 0) {
        if (worlds_.size() == 2) worlds_.pop_back();
        worlds_.emplace_back(input, report, nodes_, application_.faulty_clients);
        if (is_first) learn_kinds(worlds_.front());
        // Another workload has come closer to an assertion.
        if (!is_first && draws_workloads_ && !news.empty() && can_place_any())
            keep(new_output_, {worlds_.back(), std::move(news)});
        return;
    }
    const bool has_restart = report.tally.effects[trial_tally::restarted] != 0;
    if (!can_place_any() || (!has_restart && news.empty())) return;
    measured_trial trial(input, report, nodes_, application_.faulty_clients);
    const timed_faults faults(application_, trial);
    if (faults.size() >= faults_max) return;
    std::erase_if(news, [&](duration it) { return it < faults.last_begin(); });
    if (!news.empty()) keep(new_output_, {trial, std::move(news)});
    if (!faults.restarts().empty()) keep(recoveries_, std::move(trial));
}

// ---- when the shapes apply ----

bool program_generator::needs_world() {
    if (draws_workloads_ && ++turns_ % turns_per_workload == 0) return true;
    return can_place_any() && draws_ - draws_at_last_world_ >= draws_per_world &&
           !base_.application.parameters.contains("seed");
}

template <typename Field>
program_generator::rule_list program_generator::rules_with(Field fault_placement::*field,
                                                           Field value) const {
    rule_list rules = usable_rules_;
    std::erase_if(rules, [&](const placement_rule* it) { return it->*field != value; });
    return rules;
}

bool program_generator::is_usable(fault_kind kind) const {
    return std::ranges::count(usable_rules_, kind, &placement_rule::kind) != 0;
}

bool program_generator::can_place(fault_shape shape) const {
    return !rules_with(&fault_placement::shape, shape).empty();
}

bool program_generator::can_tear_write() const {
    return has_syncs_ && plan_.allows(fault_kind::writeback) && is_usable(fault_kind::crash);
}

/// Most drawn workloads are those of stores, and their most common bug is a reply before a sync.
bool program_generator::is_turn_of_durability() const {
    constexpr std::uint64_t turns = 3;
    return draws_workloads_ && losses_after_replies_ < turns && is_usable(fault_kind::crash) &&
           !last_replies_in(application_, worlds_.front(), plan_).empty();
}

std::uint64_t program_generator::turns_per_sync_class() const {
    // A tear does no harm if it spares the changed bytes, so one turn is not enough.
    constexpr std::uint64_t first_turns = 4;
    constexpr std::uint64_t draws_per_further_turn = 64;
    return first_turns + draws_ / draws_per_further_turn;
}

/// A torn write is a harsher fault than most, so others come first.
const measured_trial* program_generator::world_with_untorn_syncs() const {
    constexpr std::uint64_t draws_before = 5;
    if (!draws_workloads_ || draws_ < draws_before || !can_tear_write()) return nullptr;
    const auto world = std::ranges::find_if(worlds_, [this](const measured_trial& it) {
        return syncs_.has_due(it, turns_per_sync_class());
    });
    return world == worlds_.end() ? nullptr : &*world;
}

bool program_generator::can_fail_together() const {
    return plan_.tolerance > 1 && (plan_.nodes.empty() ? nodes_ : plan_.nodes).size() > 1 &&
           !rules_with(&fault_placement::hits_several_nodes, true).empty();
}

bool program_generator::is_turn_of_first_start() const {
    return can_place_any() && worlds_.front().work_begin > duration{0} &&
           draws_ >= draws_before_first_start;
}

void program_generator::name_gaps(explore_outcome& outcome) const {
    if (worlds_.empty()) return;
    std::vector<std::string>& lines = outcome.left_out;
    for (const placement_rule& rule : placement_rules()) {
        const bool is_drawn =
            is_usable(rule.kind) || std::ranges::count(other_kinds_, rule.kind) != 0;
        if (!plan_.allows(rule.kind) || is_drawn || row_of(rule.kind).in_programs.is_hidden_by_tcp)
            continue;
        lines.push_back(std::string(row_of(rule.kind).plural) +
                        (nodes_.size() < rule.nodes_min
                             ? ", which need a second server or a client in `faulty:`"
                             : ", which have no place here"));
        outcome.left_out_kinds.push_back(rule.kind);
    }
    if (!packet_kinds_.empty())
        lines.emplace_back(nodes_.size() == 1 ? "faults of single packets, which need two servers"
                                              : "faults of single packets, which TCP hides");
    std::ranges::copy(packet_kinds_, std::back_inserter(outcome.left_out_kinds));
    if (!can_place_any()) return;
    const measured_trial& world = worlds_.front();
    if (application_.prologue) lines.emplace_back("faults during the set-up");
    if (world.work_begin > duration{0} && !is_turn_of_first_start()) {
        lines.push_back("faults before the first request of a client, which begin after " +
                        std::to_string(draws_before_first_start) + " trials");
    }
    const duration end = last_moment_of(world);
    const std::string reason = end == given_time_  ? "when the given steps end"
                               : world.has_clients ? "just after the last packet of a client"
                                                   : "just after its last event";
    lines.push_back(
        "a first fault after " + to_text(std::chrono::ceil<std::chrono::milliseconds>(end)) +
        " of the undisturbed trial, " + reason + ": later work and final clients have no faults" +
        (draws_workloads_ ? "" : " (--with 'sleep N' extends this time)"));
}

// ---- placing one fault ----

duration program_generator::last_moment_of(const measured_trial& trial) const {
    return std::max(trial.work_end + time_after_work, given_time_);
}

const measured_trial& program_generator::draw_origin() {
    return random_.chance(1, 3) ? worlds_.front() : worlds_.back();
}

/// Draws the kind of moment, then the series, then the moment, so that a rare event is as likely as
/// a frequent one. Of two series or moments it takes the one that this kind has had less often.
const moment* program_generator::draw_moment(const placement_rule& rule,
                                             const measured_trial& trial,
                                             const moment_filter& filter,
                                             const timed_faults& faults) {
    using series_list = std::map<std::uint64_t, std::vector<const moment*>>;
    std::map<node_id, std::map<moment_kind, series_list>> by_node;
    // Otherwise a node that clients never call would get few faults.
    const bool is_node_first = random_.chance(1, 2);
    for (const moment& each : trial.moments) {
        if (each.time < filter.begin || each.time > filter.end || each.node == filter.except ||
            (filter.only != node_id{} && each.node != filter.only) || !plan_.covers(each.node) ||
            !suits(rule, each))
            continue;
        const std::set<node_id> faulty = faults.faulty_at(each.time);
        if (faulty.contains(each.node) ||
            (row_of(rule.kind).makes_faulty && faulty.size() >= plan_.tolerance))
            continue;
        by_node[is_node_first ? each.node : node_id{}][each.kind][each.series].push_back(&each);
    }
    if (by_node.empty()) return nullptr;
    const auto& choices =
        std::next(by_node.begin(), static_cast<std::ptrdiff_t>(random_.below(by_node.size())))
            ->second;
    const series_list& all_series = pick_weighted(choices, random_, [&](const auto& it) {
                                        return rule.at_moments.of(it.first);
                                    }).second;
    const auto less_used = [&](const auto& items, const auto& key_of) -> decltype(auto) {
        const auto any = [&] {
            return std::next(items.begin(),
                             static_cast<std::ptrdiff_t>(random_.below(items.size())));
        };
        const auto one = any();
        const auto other = any();
        const auto chosen =
            uses_[{rule.kind, key_of(*one)}] <= uses_[{rule.kind, key_of(*other)}] ? one : other;
        ++uses_[{rule.kind, key_of(*chosen)}];
        return *chosen;
    };
    const auto& series = less_used(all_series, [](const auto& it) { return it.first; }).second;
    // The first of a series often differs from the rest, and leaves most of the workload to notice.
    const std::size_t count = random_.chance(1, 2)
                                  ? series.size()
                                  : std::min(series.size(), std::size_t{1} << random_.below(3));
    return less_used(std::span(series).first(count),
                     [](const moment* it) { return name_hash(it->site.text()); });
}

bool program_generator::add_fault(const rule_list& rules, const measured_trial& trial,
                                  const moment_filter& filter, timed_faults& faults) {
    constexpr int attempts = 4;
    for (int attempt = 0; attempt < attempts && !rules.empty(); ++attempt) {
        const placement_rule& rule =
            *pick_weighted(rules, random_, [](const placement_rule* it) { return it->weight; });
        const moment* const place = draw_moment(rule, trial, filter, faults);
        if (place == nullptr) continue;
        placer_.place(rule.kind, *place, trial, faults);
        return true;
    }
    return false;
}

std::vector<node_id> program_generator::draw_victims(node_id first) {
    std::vector<node_id> victims = plan_.nodes.empty() ? nodes_ : plan_.nodes;
    std::erase(victims, first);
    random_.shuffle(victims);
    victims.insert(victims.begin(), first);
    return victims;
}

/// timed_faults knows when each fault lasts, so only the steps' groups are left for the tolerance.
schedule program_generator::finish(const timed_faults& faults) {
    ++draws_;
    // The commands are those of a trial that has run, so all of them stay.
    constexpr workload_bounds any_commands{.commands = SIZE_MAX, .clients = SIZE_MAX};
    schedule draft = faults.to_schedule();
    std::vector<deviation> deviations = std::exchange(draft.deviations, {});
    draft = restrict_to_plan(application_, plan_, any_commands, std::move(draft));
    draft.deviations = std::move(deviations);
    fault_plan counts_only = plan_;
    counts_only.tolerance = fault_plan::unbounded;
    return restrict_to_plan(application_, counts_only, any_commands, std::move(draft));
}

schedule program_generator::with_one_fault(const rule_list& rules, const measured_trial& trial,
                                           const moment_filter& filter) {
    timed_faults faults(application_, trial);
    (void)add_fault(rules, trial, filter, faults);
    return finish(faults);
}

// ---- the shapes ----

schedule program_generator::draw_world() {
    constexpr std::uint64_t seeds = 1'000'000;
    schedule draft = base_;
    if (draws_workloads_) {
        application_.draw_workload(draft, random_);
        // With the same seed, the trial shares the set-up.
        if (draws_ - draws_at_last_world_ < draws_per_world && can_place_any()) return draft;
    }
    draws_at_last_world_ = draws_;
    draft.application.parameters.try_emplace("seed", std::to_string(1 + random_.below(seeds)));
    if (random_.chance(1, 2))
        draft.application.parameters.try_emplace("latency", jittering_latency);
    return draft;
}

schedule program_generator::draw_one(fault_shape shape) {
    const measured_trial& world = draw_origin();
    return with_one_fault(rules_with(&fault_placement::shape, shape), world,
                          {world.work_begin, last_moment_of(world)});
}

schedule program_generator::draw_torn_write() {
    placement_rule at_syncs{*crash_row.in_programs.placement, fault_kind::crash};
    at_syncs.at_moments = {.sync = 1};
    constexpr int attempts = 8;
    const measured_trial& world = draw_origin();
    timed_faults faults(application_, world);
    for (int attempt = 0; attempt < attempts; ++attempt) {
        const moment* const place =
            draw_moment(at_syncs, world, {world.work_begin, last_moment_of(world)}, faults);
        if (place != nullptr && placer_.place_torn_write(*place, world, faults)) break;
    }
    return finish(faults);
}

schedule program_generator::draw_loss_after_reply() {
    const measured_trial& world = worlds_.front();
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
    return finish(faults);
}

schedule program_generator::draw_at_each_sync() {
    constexpr std::uint64_t usual_turns = 2;
    // A drawn workload may be too short for a second checkpoint, and the usual one is not.
    const measured_trial* world =
        syncs_.has_due(worlds_.front(), usual_turns) ? &worlds_.front() : &draw_origin();
    if (!syncs_.has_due(*world, turns_per_sync_class())) world = world_with_untorn_syncs();
    PARTITA_ASSERT(world != nullptr);
    timed_faults faults(application_, *world);
    placer_.place_torn_file(syncs_.draw(*world, turns_per_sync_class(), random_), *world, faults);
    return finish(faults);
}

/// A short workload would otherwise end before a long fault has any effect, such as an election.
schedule program_generator::draw_work_in_fault() {
    constexpr duration recovery_time = 2s;
    const measured_trial& world = draw_origin();
    timed_faults faults(application_, world);
    const duration middle = (world.work_begin + world.work_end) / 2;
    if (!add_fault(usable_rules_, world, {world.work_begin, middle}, faults)) return draw_any();
    const duration first = faults.last_begin() + 1ns;
    const duration last = std::max(first, faults.last_end());
    if (random_.chance(1, 2)) {
        faults.move_launches(first, last);
    } else {
        faults.move_launches(std::max(first, last - recovery_time), last + recovery_time);
    }
    return finish(faults);
}

schedule program_generator::draw_any() {
    const measured_trial& world = draw_origin();
    return with_one_fault(usable_rules_, world, {world.work_begin, last_moment_of(world)});
}

schedule program_generator::draw_in_first_start() {
    const measured_trial& world = draw_origin();
    return with_one_fault(usable_rules_, world, {duration{0}, world.work_begin});
}

schedule program_generator::draw_other_kind() {
    const measured_trial& world = draw_origin();
    timed_faults faults(application_, world);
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
    const bool is_at_site = !actions.empty() && random_.chance(2, 3);
    const site_action* const action = is_at_site ? &pick(actions, random_) : nullptr;
    std::vector<const moment*> places;
    for (const moment& each : world.moments) {
        if (each.time < world.work_begin || each.time > last_moment_of(world) ||
            !plan_.covers(each.node))
            continue;
        const std::string_view label = is_at_site ? label_for(*action->form, each) : "";
        if (!is_at_site || (!label.empty() && is_site_of(action->form->place, label)))
            places.push_back(&each);
    }
    if (places.empty()) return finish(faults);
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
    return finish(faults);
}

schedule program_generator::draw_together() {
    const measured_trial& world = draw_origin();
    timed_faults faults(application_, world);
    const placement_rule& rule =
        *pick_weighted(rules_with(&fault_placement::hits_several_nodes, true), random_,
                       [](const placement_rule* it) { return it->weight; });
    const moment* const place =
        draw_moment(rule, world, {world.work_begin, last_moment_of(world)}, faults);
    if (place == nullptr) return finish(faults);
    std::vector<node_id> victims = draw_victims(place->node);
    const std::size_t count_max = std::min<std::size_t>(victims.size(), plan_.tolerance);
    victims.resize(random_.chance(1, 2) ? count_max : 2);
    const bool ends_together = random_.chance(1, 2);
    std::optional<duration> length = placer_.draw_length(rule.kind);
    for (const node_id each : victims) {
        faults.add_step(place->time + 1us, node_step(rule.kind, each), length);
        if (!ends_together) length = placer_.draw_length(rule.kind);
    }
    return finish(faults);
}

/// The first fault moves all later events, so the others have only a time.
schedule program_generator::draw_series() {
    const measured_trial& world = draw_origin();
    timed_faults faults(application_, world);
    const duration span = last_moment_of(world) - world.work_begin;
    (void)add_fault(usable_rules_, world, {world.work_begin, world.work_begin + span / 2}, faults);
    rule_list timed_rules = usable_rules_;
    std::erase_if(timed_rules, [](const placement_rule* it) { return !suits(*it, moment{}); });
    if (timed_rules.empty()) return finish(faults);
    for (std::uint64_t left = 1 + random_.below(faults_max - 1); left > 0; --left) {
        const bool overlaps = plan_.tolerance > 1 && random_.chance(1, 2);
        const duration pause = 1ms * random_.between(1, random_.chance(1, 2) ? 300 : 3'000);
        const duration time = (overlaps ? faults.last_begin() : faults.last_end()) + pause;
        if (time > last_moment_of(world) + span / 4) break;
        const moment place{.time = time,
                           .node = pick(plan_.nodes.empty() ? nodes_ : plan_.nodes, random_)};
        const std::set<node_id> faulty = faults.faulty_at(time);
        if (faulty.contains(place.node) || faulty.size() >= plan_.tolerance) continue;
        const fault_kind kind =
            pick_weighted(timed_rules, random_, [](const auto* it) { return it->weight; })->kind;
        placer_.place(kind, place, measured_trial(), faults);
    }
    return finish(faults);
}

schedule program_generator::draw_in_recovery() {
    const measured_trial& origin = pick(recoveries_, random_);
    timed_faults faults(application_, origin);
    const auto& [node, restart] =
        *std::ranges::max_element(faults.restarts(), {}, [](const auto& it) { return it.second; });
    constexpr std::array<duration, 3> reaches{20ms, 500ms, 4s};
    moment_filter filter{std::max(restart, faults.last_begin()) + 1ns,
                         restart + pick(reaches, random_)};
    if (nodes_.size() > 1 && random_.chance(1, 2)) {
        filter.except = node;
    } else {
        filter.only = node;
    }
    const rule_list ends = rules_with(&fault_placement::interrupts_recovery, true);
    if (!add_fault(ends.empty() || random_.chance(1, 3) ? usable_rules_ : ends, origin, filter,
                   faults))
        return draw_any();
    return finish(faults);
}

schedule program_generator::draw_after_new_output() {
    const trial_with_news& origin = pick(new_output_, random_);
    timed_faults faults(application_, origin.trial);
    const duration time = std::max(pick(origin.times, random_), faults.last_begin() + 1ns);
    const duration reach = random_.chance(1, 2) ? 10ms : 500ms;
    if (!add_fault(usable_rules_, origin.trial, {time, time + reach}, faults)) return draw_any();
    return finish(faults);
}

}  // namespace partita::detail
