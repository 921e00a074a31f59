// Random schedules for replicated systems: those with quorums, and those with a leader.

#include <algorithm>
#include <iterator>

#include <partita/faults/fault.hpp>
#include <partita/faults/kind.hpp>

#include "generate.hpp"

namespace partita::detail {

fault_step split_after(std::size_t count, std::vector<node_id> nodes) {
    std::sort(nodes.begin(), iterator_at(nodes, count));
    std::sort(iterator_at(nodes, count), nodes.end());
    fault_step split{"partition", {"{"}};
    for (std::size_t index = 0; index < nodes.size(); ++index) {
        if (index == count) split.arguments.insert(split.arguments.end(), {"}", "{"});
        split.arguments.push_back(nodes[index].name());
    }
    split.arguments.emplace_back("}");
    return split;
}

node_id schedule_generator::draw_node_except(node_id other) {
    node_id chosen = other;
    while (chosen == other) chosen = pick(nodes_, random_);
    return chosen;
}

void schedule_generator::add_during(const std::optional<fault_step>& fault, std::vector<step> inner,
                                    schedule& draft) const {
    if (fault) insert_fault(inner, *fault, 0, inner.size());
    std::ranges::move(inner, std::back_inserter(draft.steps));
}

/// One command reaches only some replicas. Another then runs on several nodes in turn, each time
/// with a different node cut off, so that each run has its own quorum.
schedule schedule_generator::draw_quorums() {
    schedule draft = draw_empty();
    in_use_ = commands_;
    const auto command_at = [](command request, node_id target) {
        if (!request.node.empty()) request.node = target.name();
        request.background = false;
        return step{std::move(request)};
    };
    if (happens(actor_odds.quorums.earlier_command)) draft.steps.emplace_back(*draw_command());
    const node_id first = pick(nodes_, random_);
    const command change = *draw_command();
    if (names_object(change)) focus_ = change.arguments.front();
    std::vector<step> steps{command_at(change, first)};
    const bool is_alone = happens(actor_odds.quorums.coordinator_alone);
    const node_id victim = is_alone ? first : draw_node_except(first);
    // The other replicas may also seem to be more than they are.
    if (!is_alone && happens(actor_odds.quorums.faulty_replies)) {
        const kind_list kinds = allowed_of({fault_kind::duplication, fault_kind::late_copy,
                                            fault_kind::delay, fault_kind::reordering});
        if (const auto fault = draw_fault(kinds, draw_node_except(victim).name()))
            insert_fault(steps, *fault, 0, 1);
    }
    add_during(isolation(victim, nodes_), std::move(steps), draft);
    if (in_use_.size() > 1)
        std::erase_if(in_use_, [&](const auto* it) { return it->name == change.name; });
    const command query = *draw_command();
    node_id target = happens(actor_odds.quorums.query_at_victim) ? victim : pick(nodes_, random_);
    for (std::uint64_t left = 2 + random_.below(3); left > 0; --left) {
        const node_id next = draw_node_except(target);
        const node_id absent = target == victim || happens(actor_odds.quorums.another_absentee)
                                   ? draw_node_except(target)
                                   : victim;
        add_during(happens(actor_odds.quorums.cut_during_query)
                       ? std::optional(isolation(absent, nodes_))
                       : std::nullopt,
                   {command_at(query, target)}, draft);
        target = next;
    }
    return draft;
}

/// A command on the object in focus, if there is one, and of another name than `previous`.
command schedule_generator::draw_command_after(const std::string& previous) {
    constexpr int attempts = 12;
    command request;
    for (int attempt = 0; attempt < attempts; ++attempt) {
        request = *draw_command();
        if (focus_.empty() && names_object(request)) focus_ = request.arguments.front();
        if (request.name != previous && names_object(request) && request.arguments[0] == focus_)
            break;
    }
    request.background = false;
    return request;
}

/// Changing commands on one object, with long pauses. A fault begins before or just after one of
/// them, so a node misses it and returns with an old state.
schedule schedule_generator::draw_one_object() {
    schedule draft = draw_empty();
    in_use_ = commands_;
    std::string previous;
    const auto draw_next = [&] {
        command request = draw_command_after(previous);
        previous = request.name;
        return step{std::move(request)};
    };
    // Periodic work and expiry take longer than a command.
    const auto draw_pause = [this] { return draw_wait(0, std::int64_t{500} << random_.below(5)); };
    draft.steps = {draw_next(), draw_pause()};
    for (std::uint64_t parts = 1 + random_.below(3); parts > 0; --parts) {
        std::vector<step> steps;
        (happens(actor_odds.one_object.command_in_fault) ? steps : draft.steps)
            .push_back(draw_next());
        steps.push_back(draw_pause());
        steps.push_back(draw_next());
        add_during(can_cut() && happens(actor_odds.one_object.partition)
                       ? draw_cut_around(pick(nodes_, random_))
                       : draw_fault(kinds_),
                   std::move(steps), draft);
        if (happens(actor_odds.one_object.final_pause)) draft.steps.push_back(draw_pause());
    }
    return draft;
}

void schedule_generator::learn_leader(const schedule& input, const trial_report& report) {
    constexpr std::size_t faults_max = 4;
    constexpr std::size_t steps_max = 24;
    constexpr std::size_t trials_per_length = 16;
    const node_id initiator(report.tally.initiator);
    const std::size_t faults = fault_count(input) / 2;  // each begins and ends
    if (report.verdict != verdict::holds || std::ranges::count(nodes_, initiator) == 0 ||
        faults > faults_max || input.steps.size() > steps_max || (led_.empty() && faults != 0))
        return;
    // Each length has its own room, so that long series do not displace the short ones.
    led_.resize(std::max(led_.size(), faults + 1));
    led_[faults].keep({input, {}, initiator}, trials_per_length);
}

schedule schedule_generator::draw_first_leader() {
    schedule draft = draw_empty();
    // Some systems elect a leader only when there is work.
    if (happens(actor_odds.at_the_leader.first_command)) {
        draft.steps.emplace_back(*draw_command());
        std::get<command>(draft.steps.back()).background = false;
    }
    const std::int64_t scale = has_timeouts() ? undisturbed_latency_ms_ : time_scale_ms();
    draft.steps.push_back(draw_wait(scale, 2 * scale));
    return draft;
}

/// Appends an act to an earlier trial, whose leader is known. Repeating this gives long series of
/// leaders.
schedule schedule_generator::draw_at_leader() {
    if (led_.empty() || happens(actor_odds.at_the_leader.new_series)) return draw_first_leader();
    // Most bugs need few leaders.
    const std::size_t leaders_max = random_.below(led_.size() + 1);
    const tried_schedules& series = led_[std::min(random_.below(led_.size()), leaders_max)];
    const tried_schedule& origin = pick((series.all.empty() ? led_.front() : series).all, random_);
    schedule draft = origin.schedule;
    // A series that keeps to one command leaves more of its effects to conflict.
    if (happens(actor_odds.at_the_leader.one_command)) {
        in_use_ = {pick(commands_, random_)};
        if (fault_count(draft) != 0) use_only_last_command_of(draft);
    }
    add_act_at(origin.initiator, draft);
    return draft;
}

/// A delay that is shorter than a timeout, unless the plan has sizes.
std::optional<fault_step> schedule_generator::draw_slowness(node_id victim) {
    if (!plan_.reverses(fault_kind::delay) || !has_timeouts())
        return draw_fault(allowed_of({fault_kind::delay}), victim.name());
    const std::chrono::milliseconds delay(
        random_.between(undisturbed_latency_ms_ / 8, undisturbed_latency_ms_ / 2));
    return happens(actor_odds.at_the_leader.slow_egress) ? egress_delay(victim.name(), {}, delay)
                                                         : ingress_delay(victim.name(), {}, delay);
}

/// In a large cluster, other nodes may be cut off with it.
fault_step schedule_generator::draw_cut_around(node_id victim) {
    const std::size_t size_max = std::min<std::size_t>(nodes_.size() / 2, plan_.tolerance);
    std::vector<node_id> nodes = shuffled_nodes();
    std::iter_swap(nodes.begin(), std::ranges::find(nodes, victim));
    return split_after(size_max > 1 ? 1 + random_.below(size_max) : 1, std::move(nodes));
}

/// Usually the leader fails while it runs a command, until the others have replaced it. Sometimes
/// messages were slow before, so that old ones arrive during the failure.
void schedule_generator::add_act_at(node_id leader, schedule& draft) {
    constexpr std::array<std::uint64_t, 8> command_counts{0, 1, 1, 1, 1, 1, 2, 3};
    const std::int64_t scale = has_timeouts() ? undisturbed_latency_ms_ : time_scale_ms();
    // A node that returns can cause another election.
    if (happens(actor_odds.at_the_leader.only_wait))
        return draft.steps.push_back(draw_wait(2 * scale, 3 * scale));
    const bool was_slow = happens(actor_odds.at_the_leader.slowness);
    if (was_slow) {
        const node_id slow =
            happens(actor_odds.at_the_leader.slow_leader) ? leader : draw_node_except(leader);
        const auto wait = draw_wait(scale / 4, scale);
        add_during(draw_slowness(slow), {wait}, draft);
    } else if (happens(actor_odds.at_the_leader.first_wait)) {
        draft.steps.push_back(draw_wait(0, scale / 2));
    }
    const node_id victim =
        happens(actor_odds.at_the_leader.faulty_leader) ? leader : draw_node_except(leader);
    // A mute leader still accepts commands from everywhere.
    const bool is_mute = plan_.allows(fault_kind::omission) &&
                         happens(was_slow ? actor_odds.at_the_leader.mute_after_slowness
                                          : actor_odds.at_the_leader.mute);
    std::optional<fault_step> fault;
    if (is_mute) {
        fault = send_omission(victim.name());
    } else if (plan_.allows(fault_kind::partition) && happens(actor_odds.at_the_leader.partition)) {
        fault = draw_cut_around(victim);
    } else {
        fault = draw_fault(kinds_, victim.name());
    }
    // Another node falls behind, and need not be replaced.
    const bool is_leader = victim == leader;
    // The other nodes may notice the failure only through a command.
    const bool is_everywhere =
        happens(is_mute && !was_slow ? actor_odds.at_the_leader.everywhere_if_mute
                                     : actor_odds.at_the_leader.everywhere);
    std::vector<step> act;
    for (auto left = is_leader && !is_everywhere ? pick(command_counts, random_)
                                                 : 2 + random_.below(3);
         left > 0; --left)
        act.emplace_back(draw_command_at(is_everywhere ? pick(nodes_, random_) : leader));
    act.push_back(is_leader ? draw_wait(2 * scale, 4 * scale) : draw_wait(scale / 2, 3 * scale));
    add_during(fault, std::move(act), draft);
}

void schedule_generator::use_only_last_command_of(const schedule& input) {
    for (const step& each : input.steps) {
        const auto* const request = std::get_if<command>(&each);
        if (request == nullptr) continue;
        const auto match = std::ranges::find(commands_, request->name, &command_definition::name);
        if (match != commands_.end()) in_use_ = {*match};
    }
}

/// One command, and then another on several nodes, which may observe its effects.
schedule schedule_generator::draw_observed() {
    schedule draft = draw_quorums();
    std::erase_if(draft.steps,
                  [](const step& it) { return std::holds_alternative<fault_step>(it); });
    return draft;
}

/// Varies an earlier trial without faults: one early broadcast reaches at most one destination, so
/// its command stays half done.
schedule schedule_generator::draw_half_done() {
    const tried_schedule& origin = pick(fault_free_.all, random_);
    schedule draft = origin.schedule;
    std::vector<std::vector<std::string_view>> broadcasts = broadcasts_in(origin);
    if (broadcasts.empty()) return draft;
    const std::size_t early = std::min(broadcasts.size(), std::size_t{2} << random_.below(3));
    std::vector<std::string_view>& labels = broadcasts[random_.below(early)];
    random_.shuffle(labels);
    if (labels.size() > 1 && happens(actor_odds.half_done.one_arrives)) labels.pop_back();
    for (const std::string_view each : labels)
        draft.deviations.push_back({"omit", site_label(each), {}});
    return draft;
}

}  // namespace partita::detail
