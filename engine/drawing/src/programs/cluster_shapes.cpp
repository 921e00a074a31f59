// The shapes for replicated systems, and for the steps of an operator. Each of their trials draws
// its own calls, around the times at which something changes. The odds are in search_odds.hpp.

#include <algorithm>
#include <map>
#include <utility>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/fault.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>

#include "actors/generate.hpp"
#include "program_generator.hpp"
#include "search_odds.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// Calls that begin this long before a step of an operator are under way at that step.
constexpr duration calls_lead = 2ms;
/// Calls begin at most this long before the beginning or the end of a fault.
constexpr duration fault_lead_max = 6ms;

/// From 1 ms to `most`, in whole milliseconds.
duration time_up_to(duration most, random_source& random) {
    return 1ms * random.between(1, std::max<std::int64_t>(most / 1ms, 1));
}

duration time_up_to_one_of(const auto& bounds, random_source& random) {
    return time_up_to(pick(bounds, random), random);
}

/// The node that has the most packets from and to other nodes. That is usually a leader.
node_id hub_of(const measured_trial& world, const std::vector<node_id>& nodes) {
    std::map<node_id, std::size_t> packets;
    for (const moment& each : world.moments) {
        if (each.kind == moment_kind::message || each.kind == moment_kind::heartbeat)
            ++packets[each.node];
    }
    return std::ranges::max(nodes, {}, [&](node_id it) { return packets[it]; });
}

fault_step cut_between(std::string_view form, const std::vector<node_id>& first,
                       const std::vector<node_id>& second) {
    fault_step line{std::string(form), {}};
    for (const std::vector<node_id>* const group : {&first, &second}) {
        line.arguments.emplace_back("{");
        for (const node_id each : *group) line.arguments.push_back(each.name());
        line.arguments.emplace_back("}");
    }
    return line;
}

}  // namespace

// ---- when the shapes apply ----

bool program_generator::is_replicated() const {
    return draws_workloads() && offer_ != nullptr && offer_->is_replicated();
}

rule_list program_generator::lasting_rules() const {
    rule_list rules = rules_;
    std::erase_if(rules, [&](const placement_rule* it) {
        return !row_of(it->kind).makes_faulty || !suits(*it, moment{}) ||
               !plan_.sizes.at(static_cast<std::size_t>(it->kind)).empty();
    });
    return rules;
}

std::vector<fault_kind> program_generator::full_stop_kinds() const {
    const std::vector<node_id>& servers = offer_->servers;
    const bool is_allowed =
        (plan_.allows_full_stop || plan_.tolerance >= servers.size()) &&
        std::ranges::all_of(servers, [&](node_id it) { return plan_.covers(it); });
    std::vector<fault_kind> kinds;
    // A kill comes first: it leaves all files, so that a loss after it is the plainer bug.
    for (const fault_kind kind : {fault_kind::kill, fault_kind::crash, fault_kind::stop}) {
        if (is_allowed && plan_.most_of(kind) >= nodes_.size() &&
            std::ranges::count(lasting_rules(), kind, &placement_rule::kind) != 0)
            kinds.push_back(kind);
    }
    return kinds;
}

std::uint32_t program_generator::weight_of_rounds() const {
    if (!is_replicated() || !can_place_any_ || plan_.tolerance == 0 || lasting_rules().empty() ||
        std::ranges::none_of(offer_->servers, [&](node_id it) { return plan_.covers(it); }))
        return 0;
    return rounds_ < cluster_odds.first_partitions ? cluster_odds.new_rounds : cluster_odds.rounds;
}

std::uint32_t program_generator::weight_of_full_stops() const {
    const bool applies = is_replicated() || (offer_ != nullptr && offer_->has_cold_start);
    const std::size_t kinds = applies && can_place_any_ ? full_stop_kinds().size() : 0;
    if (kinds == 0) return 0;
    return full_stops_ < std::min<std::size_t>(kinds, 2) ? cluster_odds.new_full_stop
                                                         : cluster_odds.full_stop;
}

std::uint32_t program_generator::weight_of_long_faults() const {
    const bool is_due = draws_ >= cluster_odds.long_faults_after &&
                        long_work_ * cluster_odds.work_per_long_work <= own_work_;
    return is_due && weight_of_rounds() != 0 ? cluster_odds.long_fault : 0;
}

std::uint32_t program_generator::weight_of_operations() const {
    if (offer_ == nullptr || (!offer_->draw_admin && !offer_->draw_changes)) return 0;
    return operations_ < cluster_odds.first_operations ? cluster_odds.new_operations
                                                       : cluster_odds.operations;
}

// ---- parts of a trial ----

program_generator::cluster_sketch program_generator::begin_cluster_trial() {
    const shared_trial world = begin_in_world().origin;
    cluster_sketch trial{world, timed_faults(application_, *world)};
    trial.admin_with_burst = pick(cluster_odds.admins_with_burst, random_);
    if (draws_workloads() && offer_->draw_calls) {
        (void)trial.faults.drop_calls_after(duration::min());
        add_burst(trial, 0ms);
        add_work(trial, time_up_to_one_of(cluster_odds.rests, random_));
    } else {
        // Written clients keep their own times.
        trial.time = std::chrono::ceil<std::chrono::milliseconds>(world->work_begin) +
                     time_up_to((world->work_end - world->work_begin) / 2, random_);
    }
    return trial;
}

std::vector<node_id> program_generator::draw_turns(const measured_trial& world) {
    std::vector<node_id> nodes = offer_->servers;
    std::erase_if(nodes, [&](node_id it) { return !plan_.covers(it); });
    random_.shuffle(nodes);
    if (!nodes.empty() && cluster_odds.hub_first(random_))
        std::iter_swap(nodes.begin(), std::ranges::find(nodes, hub_of(world, nodes)));
    return nodes;
}

void program_generator::add_burst(cluster_sketch& trial, duration time) {
    const std::int64_t calls =
        random_.between(cluster_odds.burst_calls_min, cluster_odds.burst_calls_max);
    trial.bursts.push_back({std::max<duration>(time, 0ms), pick(cluster_odds.burst_spans, random_),
                            static_cast<std::uint32_t>(calls)});
}

void program_generator::add_work(cluster_sketch& trial, duration length, node_id victim) {
    constexpr duration usual_gap = 1500ms;
    const std::int64_t bursts = std::min(1 + length / usual_gap, cluster_odds.bursts_per_wait_max);
    for (std::int64_t index = 0; index < bursts; ++index) {
        const duration part = length / bursts;
        const duration time = trial.time + std::chrono::floor<std::chrono::milliseconds>(
                                               index * part + time_up_to(part, random_));
        add_burst(trial, time);
        if (!offer_->draw_admin || !trial.admin_with_burst(random_)) continue;
        const bool is_for_victim = victim != node_id{} && cluster_odds.admin_for_victim(random_);
        const node_id server = is_for_victim ? victim : pick(offer_->servers, random_);
        trial.faults.add_work(time, offer_->draw_admin(server, random_));
    }
    trial.time += length;
}

/// Most cuts are complete. The others are in one direction, or spare some of the other nodes, which
/// then see both sides.
fault_step program_generator::draw_cut(node_id victim) {
    enum form : std::uint8_t { complete, mute, deaf, partial };
    constexpr std::array forms{complete, complete, complete, complete,
                               mute,     deaf,     partial,  partial};
    std::vector<node_id> others = nodes_;
    std::erase(others, victim);
    const form kind = pick(forms, random_);
    if (kind == mute) return cut_between("one_way", {victim}, others);
    if (kind == deaf) return cut_between("one_way", others, {victim});
    if (kind == partial && others.size() > 1) {
        random_.shuffle(others);
        others.resize(1 + random_.below(others.size() - 1));
        std::ranges::sort(others);
    }
    return cut_between("partition", {victim}, others);
}

/// Under `at most`, a node counts as faulty until it is ready again. Otherwise a fault may come at
/// any time, and one during another node's recovery is worth trying.
void program_generator::await_recovery(cluster_sketch& trial, node_id victim) {
    trial.recovering.insert(victim);
    if (plan_.allows_full_stop || trial.recovering.size() <= plan_.tolerance || !offer_->ready_step)
        return;
    trial.recovering = {victim};
    trial.faults.add_work(trial.time, *offer_->ready_step);
    // The calls that lead up to the fault must follow that step.
    trial.time += fault_lead_max + 1ms;
}

/// Calls are under way when the fault begins and when it ends, and others follow at once.
void program_generator::add_round(cluster_sketch& trial, const placement_rule& rule, node_id victim,
                                  duration length) {
    await_recovery(trial, victim);
    const fault_step line =
        rule.kind == fault_kind::partition ? draw_cut(victim) : node_step(rule.kind, victim);
    add_burst(trial, trial.time - time_up_to(fault_lead_max, random_));
    trial.faults.add_step(trial.time, line, length);
    const duration reaction = trial.time + time_up_to_one_of(cluster_odds.reactions, random_);
    add_burst(trial, reaction);
    if (offer_->draw_admin && cluster_odds.admin_in_fault(random_)) {
        trial.faults.add_work(reaction + time_up_to(cluster_odds.reactions.front(), random_),
                              offer_->draw_admin(victim, random_));
    }
    add_work(trial, length, victim);
    add_burst(trial,
              trial.time + time_up_to_one_of(cluster_odds.reactions, random_) - fault_lead_max);
}

/// Has no effect if the plan allows no such fault.
void program_generator::add_any_round(cluster_sketch& trial, node_id victim) {
    const rule_list rules = lasting_rules();
    if (rules.empty() || plan_.tolerance == 0 || !plan_.covers(victim)) return;
    const placement_rule& rule =
        *pick_weighted(rules, random_, [](const placement_rule* it) { return it->weight; });
    placer_.length_max = cluster_odds.round_length_max;
    add_round(trial, rule, victim, placer_.draw_length(rule.kind).value());
}

schedule program_generator::with_calls(cluster_sketch trial) {
    if (draws_workloads() && offer_->draw_calls) {
        for (timed_command& each : offer_->draw_calls({}, trial.bursts, random_))
            trial.faults.add_work(each.time, std::move(each.line));
    }
    return trial.faults.to_schedule();
}

/// The calls before the last fault at a site stay, because the site depends on them.
void program_generator::redraw_late_calls(sketch& trial) {
    duration fixed_until{0};
    for (const program_draft::aim& each : trial.aims)
        fixed_until = std::max(fixed_until, each.point.place->time);
    std::vector<duration> changes = trial.faults.changes();
    std::erase_if(changes, [&](duration it) { return it < fixed_until; });
    if (!cluster_odds.calls_after_last_fault(random_))
        std::erase_if(changes, [&](duration it) { return it >= trial.faults.last_begin(); });
    cluster_sketch late{trial.origin, trial.faults};
    // A fault without a site needs earlier calls too.
    if (trial.aims.empty()) changes.emplace_back(0ms);
    for (const duration time : changes) {
        const duration begin = std::chrono::ceil<std::chrono::milliseconds>(time);
        add_burst(late, begin + time_up_to_one_of(cluster_odds.reactions, random_));
        add_burst(late, begin + time_up_to_one_of(cluster_odds.rests, random_));
    }
    random_.shuffle(late.bursts);
    late.bursts.resize(std::min(late.bursts.size(), cluster_odds.late_bursts_max));
    const std::vector<step> earlier = trial.faults.drop_calls_after(fixed_until);
    for (timed_command& each : offer_->draw_calls(earlier, late.bursts, random_))
        trial.faults.add_work(each.time, std::move(each.line));
}

// ---- the shapes ----

schedule program_generator::draw_cluster_world(world_purpose purpose, schedule usual) {
    if (purpose != world_purpose::dense_workload && purpose != world_purpose::operations)
        return usual;
    measured_trial world;
    world.schedule = std::move(usual);
    cluster_sketch trial{nullptr, timed_faults(application_, world)};
    duration length = first_world_->work_end;
    if (draws_workloads() && offer_->draw_calls) {
        (void)trial.faults.drop_calls_after(duration::min());
        const duration gap_max = pick(cluster_odds.reactions, random_);
        length = 0ms;
        for (std::int64_t left = cluster_odds.dense_bursts; left > 0; --left)
            add_burst(trial, std::exchange(length, length + time_up_to(gap_max, random_)));
    }
    if (purpose == world_purpose::dense_workload) return with_calls(std::move(trial));
    // The search then tries its faults at the sites that only these steps have.
    for (const node_id each :
         offer_->draw_admin ? draw_turns(*first_world_) : std::vector<node_id>{})
        trial.faults.add_work(time_up_to(length, random_), offer_->draw_admin(each, random_));
    if (offer_->draw_changes) {
        trial.faults.add_work(time_up_to(length / 2, random_),
                              offer_->draw_changes(random_).front());
        // Faults find the change at work only while the calls go on.
        trial.time = length;
        add_work(trial, cluster_odds.rests.back());
    }
    return with_calls(std::move(trial));
}

program_draft program_generator::draw_rounds() {
    const rule_list rules = lasting_rules();
    const auto cut = std::ranges::find(rules, fault_kind::partition, &placement_rule::kind);
    const bool only_cuts = cut != rules.end() && (rounds_ < cluster_odds.first_partitions ||
                                                  cluster_odds.partition_in_rounds(random_));
    ++rounds_;
    cluster_sketch trial = begin_cluster_trial();
    std::vector<node_id> victims = draw_turns(*trial.world);
    victims.resize(std::min(victims.size(), cluster_odds.rounds_max));
    placer_.length_max = cluster_odds.round_length_max;
    for (const node_id each : victims) {
        if (only_cuts) {
            add_round(trial, **cut, each, placer_.draw_length(fault_kind::partition).value());
        } else {
            add_any_round(trial, each);
        }
        add_work(trial, time_up_to_one_of(cluster_odds.rests, random_));
    }
    return finish(with_calls(std::move(trial)));
}

program_draft program_generator::draw_full_stop() {
    // Long enough for some of the last calls to be acknowledged, and too short for a periodic sync.
    constexpr std::array<duration, 3> leads{10ms, 50ms, 300ms};
    // A program that is asked to stop must have ended before the first starts again.
    constexpr duration stop_time = 11s;
    constexpr duration outage_max = 1s;
    constexpr duration start_gap_max = 3s;
    const std::vector<fault_kind> kinds = full_stop_kinds();
    const fault_kind kind = kinds[full_stops_++ % kinds.size()];
    cluster_sketch trial = begin_cluster_trial();
    for (const duration lead : leads) add_burst(trial, trial.time + leads.back() - lead);
    trial.time += leads.back();
    const duration outage =
        (kind == fault_kind::stop ? stop_time : 0ms) + time_up_to(outage_max, random_);
    const bool starts_together = program_odds.end_together(random_);
    // That includes the nodes which are not there yet, because a given step may let them join.
    for (const node_id each : draw_victims(pick(offer_->servers, random_))) {
        if (std::ranges::count(application_.faulty_clients, each) != 0) continue;
        trial.faults.add_step(
            trial.time, node_step(kind, each),
            outage + (starts_together ? 0ms : time_up_to(start_gap_max, random_)));
    }
    trial.time = trial.faults.last_end();
    if (cluster_odds.calls_after_full_stop(random_)) add_work(trial, cluster_odds.round_length_max);
    ++draws_;
    return {.schedule = with_calls(std::move(trial)), .stands_alone = true};
}

/// A lease, a session or a member expires only in such a fault. The shortest comes first, and then
/// the longest. From there the lengths halve, because a shorter timer may have hidden behind it.
program_draft program_generator::draw_long_fault() {
    constexpr duration margin = 5s;
    constexpr int tenths = 10;
    const duration timer = std::max(next_timer_, cluster_odds.timer_min);
    next_timer_ = timer == cluster_odds.timer_min ? longest_timer_ : timer / 2;
    outlasted_timer_ = std::max(outlasted_timer_, timer);
    const rule_list rules = lasting_rules();
    const placement_rule& rule =
        *pick_weighted(rules, random_, [](const placement_rule* it) { return it->weight; });
    cluster_sketch trial = begin_cluster_trial();
    add_round(trial, rule, draw_turns(*trial.world).front(),
              std::chrono::ceil<std::chrono::seconds>(timer + timer / tenths + margin));
    add_work(trial, cluster_odds.rests.back());
    program_draft draft = finish(with_calls(std::move(trial)));
    draft.stands_alone = draft.has_long_fault = true;
    return draft;
}

/// A node counts as faulty until its change has ended, which the step `await` waits for.
program_draft program_generator::draw_operations() {
    ++operations_;
    cluster_sketch trial = begin_cluster_trial();
    const bool has_changes = offer_->draw_changes &&
                             (!offer_->draw_admin || cluster_odds.changes_in_operations(random_));
    const auto rest = [&] { add_work(trial, time_up_to_one_of(cluster_odds.rests, random_)); };
    for (const command& change :
         has_changes ? offer_->draw_changes(random_) : std::vector<command>{}) {
        const node_id changed = offer_->changed_node(change).value();
        add_burst(trial, trial.time - calls_lead);
        trial.faults.add_work(trial.time, change);
        add_work(trial, time_up_to_one_of(cluster_odds.reactions, random_));
        if (cluster_odds.fault_in_change(random_))
            add_any_round(trial, plan_.tolerance > 1 ? pick(nodes_, random_) : changed);
        rest();
        trial.faults.add_work(trial.time, await_step{});
        trial.time += 1ms;
        rest();
        if (!cluster_odds.fault_after_change(random_)) continue;
        const bool is_same = cluster_odds.same_node_after_change(random_);
        add_any_round(trial, is_same ? changed : pick(nodes_, random_));
        rest();
    }
    for (const node_id each : has_changes ? std::vector<node_id>{} : draw_turns(*trial.world)) {
        add_burst(trial, trial.time - calls_lead);
        trial.faults.add_work(trial.time, offer_->draw_admin(each, random_));
        trial.time += time_up_to_one_of(cluster_odds.reactions, random_);
        add_any_round(trial, pick(offer_->servers, random_));
        rest();
    }
    program_draft draft = finish(with_calls(std::move(trial)));
    draft.stands_alone = has_changes;
    return draft;
}

// ---- the report ----

void program_generator::name_unused_operations(explore_outcome& outcome) const {
    if (offer_ == nullptr) return;
    std::vector<std::string> untried;
    for (const std::string& name : offer_->operations) {
        const auto counts = std::ranges::find(outcome.operated, name, &function_outcomes::function);
        if (counts == outcome.operated.end()) {
            untried.push_back("`" + name + "`");
        } else if (counts->ok == 0) {
            outcome.add_shortfall("a successful `" + name + "`: each attempt has failed");
        }
    }
    if (!untried.empty()) outcome.add_shortfall("the operations " + joined(untried));
    if (weight_of_full_stops() != 0 && full_stops_ == 0)
        outcome.add_shortfall("a full stop of all servers");
    if (weight_of_rounds() == 0) return;
    const duration timer = std::max(longest_timer_, cluster_odds.timer_min);
    const std::string length = to_text(duration(std::chrono::ceil<std::chrono::seconds>(timer)));
    if (outlasted_timer_ < timer) {
        outcome.add_shortfall("a fault that outlasts a timer of " + length);
    } else {
        outcome.left_out.push_back("faults that outlast timers of more than " + length);
    }
}

}  // namespace partita::detail
