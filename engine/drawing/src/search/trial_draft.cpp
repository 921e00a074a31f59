#include "trial_draft.hpp"

#include <algorithm>
#include <set>

#include <partita/faults/active_faults.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/trials/supervision.hpp>

#include "allowed.hpp"

namespace partita::detail {

namespace {

using namespace std::chrono_literals;

bool fails_disk(const drafted_fault& fault) {
    return fault.kind == fault_kind::disk &&
           std::visit([](const auto& it) { return is_disk_error(it); }, fault.line);
}

bool holds_node(const drafted_fault& fault) {
    return row_of(fault.kind).impact != node_impact::none;
}

/// Whether they have one site, or the end of one would end the other.
bool collide(const drafted_fault& one, const drafted_fault& other) {
    const auto* const first = std::get_if<deviation>(&one.line);
    const auto* const second = std::get_if<deviation>(&other.line);
    if (first != nullptr && second != nullptr && first->site.id() == second->site.id() &&
        !one.is_ambush() && !other.is_ambush())
        return true;
    if (!one.is_timed || !other.is_timed || one.time >= other.end() || other.time >= one.end())
        return false;
    return one.line == other.line ||
           (holds_node(one) && holds_node(other) &&
            std::ranges::find_first_of(one.faulty, other.faulty) != one.faulty.end());
}

}  // namespace

trial_draft::trial_draft(const search_space& space, const schedule& input)
    : world(input.application), work(space.app, input.steps), space_(&space) {
    for (auto it = work.steps.begin(); it != work.steps.end();) {
        const auto* const words = std::get_if<fault_step>(&it->second);
        const auto parsed =
            words != nullptr ? parse_fault(space.app, *words) : result<read_fault>{};
        if (words == nullptr || parsed.value().ends || parsed->nodes().empty()) {
            ++it;
            continue;
        }
        drafted_fault fault{
            {it->first, *words, std::nullopt}, parsed->kind, parsed->nodes().front()};
        complete(fault);
        const auto last = std::find_if(std::next(it), work.steps.end(), [&](const auto& other) {
            return fault.ending && other.second == step{*fault.ending};
        });
        if (last != work.steps.end()) {
            fault.length = last->first - fault.time;
            work.steps.erase(last);
        }
        faults_.push_back(std::move(fault));
        it = work.steps.erase(it);
    }
    for (const deviation& each : input.deviations) {
        const site_action action = parse_action(each).value();
        faults_.push_back(
            {{0s, each, length_of(action)}, action.kind, node_id(each.site.parts().node())});
        faults_.back().is_timed = false;
        complete(faults_.back());
    }
}

void trial_draft::complete(drafted_fault& fault) const {
    const bool makes_faulty = row_of(fault.kind).makes_faulty;
    fault.faulty.clear();
    if (const auto* const words = std::get_if<fault_step>(&fault.line)) {
        const read_fault parsed = parse_fault(space_->app, *words).value();
        if (makes_faulty) fault.faulty = parsed.faulty();
        if (parsed.form->ended_by == parsed.form->name) {
            fault.length = 0s;
        } else {
            fault.ending = parsed.ending().words;
        }
    } else if (makes_faulty) {
        fault.faulty = {fault.node};
        const site_action action = parse_action(std::get<deviation>(fault.line)).value();
        if (fault.is_ambush() && !length_of(action))
            fault.ending = ending_of(space_->app, node_step(fault.kind, fault.node));
        for (const auto& group : action.arguments.groups)
            fault.faulty.insert(fault.faulty.end(), group.begin(), group.end());
    }
    if (fails_disk(fault)) fault.faulty = {fault.node};
    fault.faulty.insert(fault.faulty.end(), fault.companions.begin(), fault.companions.end());
}

bool trial_draft::awaits_readiness() const {
    return !space_->plan.allows_full_stop && space_->offer.ready_step &&
           space_->plan.tolerance < space_->nodes.size();
}

bool trial_draft::disturbs_setup() const {
    const auto entry = world.parameters.find(std::string(first_start_parameter));
    return entry != world.parameters.end() && entry->second == setup_commands_value;
}

duration trial_draft::end_of_next(const step& line, duration from) const {
    const auto next = std::find_if(work.steps.upper_bound(from), work.steps.end(),
                                   [&](const auto& it) { return it.second == line; });
    // All that happens while the step waits has its time.
    return next == work.steps.end() ? duration::max() : next->first + 1ns;
}

// After a disk error, a server may refuse work until it has restarted.
duration trial_draft::end_of_effect(const drafted_fault& fault) const {
    if (!fails_disk(fault)) return std::max(fault.end(), fault.time + 1ns);
    duration end = duration::max();
    for (const drafted_fault& each : faults_) {
        if (each.is_timed && each.node == fault.node && each.time > fault.end() &&
            row_of(each.kind).impact == node_impact::ends)
            end = std::min(end, each.end());
    }
    return end;
}

bool trial_draft::may_last_at(const drafted_fault& fault, duration time) const {
    if (!fault.is_timed) return !fault.faulty.empty();
    return fault.time <= time && time <= end_of_effect(fault);
}

std::vector<duration> trial_draft::ready_times() const {
    std::vector<duration> times;
    if (!awaits_readiness()) return times;
    const step ready = *space_->offer.ready_step;
    for (const auto& each : work.steps) {
        const auto lasts = [&](const drafted_fault& it) { return may_last_at(it, each.first); };
        if (each.second == ready && std::ranges::none_of(faults_, lasts))
            times.push_back(each.first);
    }
    return times;
}

bool trial_draft::spoils_ready_step(const drafted_fault& fault) const {
    return std::ranges::any_of(ready_times(), [&](duration time) {
        return may_last_at(fault, time) && std::ranges::any_of(faults_, [&](const auto& it) {
                   return it.time > time && !it.faulty.empty();
               });
    });
}

void trial_draft::add_outages(const drafted_fault& fault, const std::vector<duration>& waits,
                              std::vector<outage>& all) const {
    for (const node_id node : fault.faulty) {
        if (!fault.is_timed) {
            // Nodes that restart at once are never down together, so all of them count as one.
            const bool is_instant = fault.kind == fault_kind::crash && fault.length == 0s;
            for (const bool is_recovery : {true, false})
                all.push_back({0s, duration::max(), is_instant ? node_id{} : node, is_recovery});
            continue;
        }
        const duration end = end_of_effect(fault);
        duration ready = awaits_readiness() ? duration::max() : end;
        if (const auto next = std::ranges::upper_bound(waits, end); next != waits.end())
            ready = *next + 1ns;
        // A system that may lose its majority still needs some nodes that have their memory. So
        // the recoveries count then, but only among each other.
        const bool needs_majority = 2 * std::size_t{space_->plan.tolerance} <= space_->nodes.size();
        if (!needs_majority &&
            (fails_disk(fault) || row_of(fault.kind).impact == node_impact::ends))
            all.push_back({fault.time, ready, node, true});
        all.push_back({fault.time, needs_majority ? ready : end, node});
    }
}

bool trial_draft::tolerates(std::vector<outage> added, bool is_full_stop) const {
    if (added.empty() || space_->plan.tolerance >= space_->nodes.size()) return true;
    const outage own = added.front();
    std::vector<outage> all;
    const std::vector<duration> waits = ready_times();
    for (const drafted_fault& each : faults_) add_outages(each, waits, all);
    for (const auto& [time, each] : work.steps) {
        const auto* const request = std::get_if<command>(&each);
        if (request == nullptr || !space_->offer.changed_node) continue;
        if (const auto node = space_->offer.changed_node(*request))
            all.push_back({time, end_of_next(await_step{}, time), *node});
    }
    std::erase_if(all,
                  [&](const outage& it) { return it.begin >= own.end || own.begin >= it.end; });
    if (is_full_stop) return all.empty();
    all.insert(all.end(), added.begin(), added.end());
    return std::ranges::all_of(all, [&](const outage& latest) {
        std::set<node_id> faulty;
        for (const outage& each : all) {
            if (each.is_recovery == latest.is_recovery && each.begin <= latest.begin &&
                latest.begin < each.end)
                faulty.insert(each.node);
        }
        return faulty.size() <= space_->plan.tolerance;
    });
}

bool trial_draft::add(drafted_fault fault) {
    const fault_plan& plan = space_->plan;
    // A script begins after all steps, so only a step without an end can meet it.
    if (space_->app.script &&
        (fault.is_ambush() || std::holds_alternative<fault_step>(fault.line))) {
        if (fault.is_ambush() ||
            (fault.length && holds_node(fault) && space_->has_sizes(fault.kind)))
            return false;
        fault.time = 0s;
        fault.length.reset();
    }
    complete(fault);
    std::size_t count = 1 + fault.companions.size();
    for (const drafted_fault& each : faults_) {
        if (collide(each, fault)) return false;
        if (each.kind == fault.kind) count += 1 + each.companions.size();
    }
    if (count > plan.most_of(fault.kind) || !plan.covers(fault.node) ||
        !std::ranges::all_of(fault.faulty, [&](node_id it) { return plan.covers(it); }))
        return false;
    std::vector<outage> outages;
    add_outages(fault, ready_times(), outages);
    const bool is_full_stop = plan.allows_full_stop && space_->offer.expects_full_stops() &&
                              row_of(fault.kind).impact == node_impact::ends &&
                              fault.faulty.size() == space_->nodes.size();
    if (spoils_ready_step(fault) || !tolerates(std::move(outages), is_full_stop)) return false;
    faults_.push_back(std::move(fault));
    return true;
}

void trial_draft::add_light(const drafted_fault& fault) {
    if (space_->plan.most_of(fault.kind) == fault_plan::unbounded) {
        noise.push_back({std::get<deviation>(fault.line)});
    } else {
        (void)add(fault);
    }
}

bool trial_draft::add_change(duration time, const command& change) {
    if (space_->plan.tolerance != 0 &&
        !tolerates({{time, duration::max(), space_->offer.changed_node(change).value()}}, false))
        return false;
    work.steps.emplace(time, change);
    return true;
}

void trial_draft::end_ambush_with_step() {
    const drafted_fault& ambush = faults_.back();
    if (space_->plan.most_of(ambush.kind) != fault_plan::unbounded) return;
    drafted_fault fault{
        {ambush.end() - 1ms, node_step(ambush.kind, ambush.node), 1ms}, ambush.kind, ambush.node};
    complete(fault);
    faults_.push_back(std::move(fault));
}

void trial_draft::cut_after(duration time) {
    std::erase_if(
        faults_, [time](const drafted_fault& it) { return std::max(it.time, it.hit_time) > time; });
    std::erase_if(noise, [time](const light_fault& it) { return it.time > time; });
    if (!space_->times_work()) return;
    work.steps.erase(work.steps.upper_bound(time), work.steps.end());
    work.length = time;
    work.tail.clear();
}

void trial_draft::learn_times(const measured_trial& trial) {
    needs_restart = false;
    std::multimap<site_id, std::size_t> indices;
    for (std::size_t index = 0; index < trial.deviation_times.size(); ++index) {
        if (trial.deviation_times[index] != duration::max())
            indices.emplace(trial.schedule.deviations[index].site.id(), index);
    }
    const auto time_of = [&](const deviation& line) {
        for (auto [it, end] = indices.equal_range(line.site.id()); it != end; ++it) {
            const deviation& own = trial.schedule.deviations[it->second];
            // An examination may have changed its length.
            if (own == line || (!has_window(own) && !has_window(line) && own.action == line.action))
                return trial.deviation_times[it->second];
        }
        return duration::max();
    };
    for (drafted_fault& each : faults_) {
        each.point.reset();
        each.is_timed = true;
        auto* const line = std::get_if<deviation>(&each.line);
        if (line == nullptr) continue;
        for (deviation& other : each.details) {
            if (other.action == line->action && time_of(other) < time_of(*line))
                std::swap(other, *line);
        }
        (each.is_ambush() ? each.hit_time : each.time) = time_of(*line);
    }
    std::erase_if(faults_, [](const drafted_fault& it) {
        return std::max(it.time, it.hit_time) == duration::max();
    });
    for (light_fault& each : noise) each.time = time_of(each.line);
    std::erase_if(noise, [](const light_fault& it) { return it.time == duration::max(); });
}

duration trial_draft::end_of_faults() const {
    duration last{0};
    for (const drafted_fault& each : faults_) {
        if (each.is_timed) last = std::max(last, each.length ? each.end() : each.time);
    }
    return last;
}

bool trial_draft::is_held(node_id node, duration time) const {
    return std::ranges::any_of(faults_, [&](const drafted_fault& it) {
        return it.time <= time && time <= it.end() && std::holds_alternative<fault_step>(it.line) &&
               holds_node(it) && std::ranges::count(it.faulty, node) != 0;
    });
}

/// The step that would resume its node comes only after the wait for such a command.
void trial_draft::drop_blocked_commands(timed_steps& steps) const {
    std::vector<node_id> busy;
    for (auto it = steps.steps.begin(); it != steps.steps.end();) {
        const auto* const request = std::get_if<command>(&it->second);
        const auto is_blocked = [&](node_id node) { return is_held(node, it->first); };
        if (request != nullptr &&
            (is_blocked(node_id(request->node)) ||
             (busy.size() == clients && std::ranges::any_of(busy, is_blocked)))) {
            it = steps.steps.erase(it);
            continue;
        }
        if (request != nullptr && busy.size() == clients) busy.clear();
        if (request != nullptr && request->background) busy.emplace_back(request->node);
        ++it;
    }
}

schedule trial_draft::to_schedule(bool has_given_lines) const {
    timed_steps steps = work;
    if (space_->times_work() && !space_->commands.empty()) drop_blocked_commands(steps);
    schedule output{world, {}, {}};
    // At one time, all endings precede all beginnings.
    for (const bool ends : {true, false}) {
        for (const drafted_fault& each : faults_) {
            const auto* const words = std::get_if<fault_step>(&each.line);
            if (ends ? !(each.ending && each.length) : words == nullptr) continue;
            fault_step line = ends ? *each.ending : *words;
            const duration time = ends ? std::max(each.end(), each.time + 1ns) : each.time;
            auto [first, next] = steps.steps.equal_range(time);
            // A deviation during an awaited call has its time, and relies on that ending.
            if (ends)
                next =
                    std::find_if(first, next, [](const auto& it) { return is_awaited(it.second); });
            steps.steps.emplace_hint(next, time, line);
            for (const node_id other : each.companions) {
                line.arguments.front() = other.name();
                steps.steps.emplace_hint(next, time, line);
            }
        }
    }
    for (const drafted_fault& each : faults_) {
        if (const auto* const line = std::get_if<deviation>(&each.line))
            output.deviations.push_back(*line);
        output.deviations.insert(output.deviations.end(), each.details.begin(), each.details.end());
    }
    steps.length = space_->app.script ? 0s : std::max(steps.length, end_of_faults());
    for (const light_fault& each : noise) output.deviations.push_back(each.line);
    digest_table<std::monostate> sites;
    std::erase_if(output.deviations, [&](const deviation& it) {
        return !has_window(it) && !sites.insert(it.site.id().value).fresh;
    });
    if (has_given_lines) space_->user_lines.add_to(steps, output.deviations, pace);
    output.steps = steps.in_order();
    if (space_->times_work() && !space_->commands.empty())
        output.steps = restrict_commands(space_->app, {space_->commands_max, clients},
                                         std::move(output.steps));
    if (space_->times_work() && has_preconditions(space_->app))
        output.application.parameters.emplace(preconditions_parameter, "on");
    if (keeps_evidence) output.steps = space_->offer.without_overwrites(std::move(output.steps));
    if (space_->is_free(disk_exits_parameter) && std::ranges::any_of(faults_, fails_disk))
        output.application.parameters.emplace(disk_exits_parameter, "restart");
    return canonical(std::move(output));
}

std::pair<std::ptrdiff_t, std::ptrdiff_t> known_trial::progress_at(duration time) const {
    const std::vector<moment>& all = measured.moments;
    const std::span earlier(all.begin(), std::ranges::upper_bound(all, time, {}, &moment::time));
    return {std::ranges::count(earlier, moment_kind::reply, &moment::kind), std::ssize(earlier)};
}

}  // namespace partita::detail
