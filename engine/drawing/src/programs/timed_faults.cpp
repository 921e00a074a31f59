#include "timed_faults.hpp"

#include <algorithm>
#include <iterator>

#include <engine/editing/timed_steps.hpp>
#include <partita/faults/fault.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/cluster_offer.hpp>

#include "actors/generate.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;

/// How long a permanent fault outlasts the undisturbed work of the clients.
constexpr duration permanent_margin = 30s;

std::optional<duration> length_of(const site_action& action) {
    if (action.arguments.time > duration{0}) return action.arguments.time;
    const bool is_instant = !row_of(action.kind).makes_faulty || action.form->verb == "restart" ||
                            action.kind == fault_kind::kill_child;
    return is_instant ? std::optional(duration{0}) : std::nullopt;
}

deviation with_length_of_at_most(deviation line, duration length) {
    const auto word = std::ranges::find(line.arguments, "for");
    if (line.arguments.end() - word < 2) return line;
    const auto old_length = parse_duration(word[1]);
    if (old_length && *old_length > length) word[1] = to_text(length);
    return line;
}

}  // namespace

timed_faults::timed_faults(const application& app, const measured_trial& trial, duration until,
                           duration latest_end)
    : application_(&app), reference_(trial.schedule.application), work_end_(trial.work_end) {
    std::vector<std::pair<duration, fault_step>> steps;
    duration now{0};
    for (const step& each : trial.schedule.steps) {
        if (has_effect(app, each, command_effect::progress)) break;
        if (const auto* const wait = std::get_if<wait_step>(&each)) now += wait->duration;
        if (const auto* const fault = std::get_if<fault_step>(&each))
            steps.emplace_back(now, *fault);
        const auto* const request = std::get_if<command>(&each);
        if (request == nullptr || app.find_command(request->name)->effect != command_effect::launch)
            continue;
        steps_.emplace(now, each);
        if (!app.cluster_offer || !app.cluster_offer->changed_node) continue;
        if (const auto node = app.cluster_offer->changed_node(*request)) changed_.insert(*node);
    }
    for (auto first = steps.begin(); first != steps.end(); ++first) {
        const auto fault = parse_fault(app, first->second);
        if (!fault || fault->ends || first->first > until) continue;
        const auto last = std::find_if(first + 1, steps.end(), [&](const auto& it) {
            return it.second == fault->ending().words;
        });
        std::optional<duration> length;
        if (last != steps.end()) length = std::min(last->first, latest_end) - first->first;
        add_step(first->first, first->second, length);
    }
    for (std::size_t index = 0; index < trial.deviation_times.size(); ++index) {
        const deviation& line = trial.schedule.deviations[index];
        const site_action action = parse_action(line).value();
        if (action.kind == fault_kind::writeback) {
            add_detail(line);
        } else if (trial.deviation_times[index] != duration::max() &&
                   trial.deviation_times[index] <= until) {
            const duration time = trial.deviation_times[index];
            add_deviation(time, with_length_of_at_most(line, latest_end - time));
        }
    }
}

void timed_faults::note(fault_kind kind, duration time, std::optional<duration> length,
                        std::vector<node_id> nodes) {
    PARTITA_ASSERT(time >= duration{0} && (!length || *length >= duration{0}));
    // A server that has exited after a disk error takes a while to start again.
    const duration restart_time = kind == fault_kind::disk ? 2s : 0s;
    faults_.push_back(
        {kind, time, length ? time + *length + restart_time : duration::max(), std::move(nodes)});
    last_begin_ = std::max(last_begin_, time);
    last_end_ =
        std::max(last_end_, length ? time + *length : std::max(time, work_end_) + permanent_margin);
}

void timed_faults::add_step(duration time, const fault_step& words,
                            std::optional<duration> length) {
    const read_fault fault = parse_fault(*application_, words).value();
    const bool is_instant = fault.form != nullptr && fault.form->ended_by == fault.form->name;
    steps_.emplace(time, words);
    if (length && !is_instant) steps_.emplace(time + *length, fault.ending().words);
    std::vector<node_id> faulty;
    if (row_of(fault.kind).makes_faulty) faulty = fault.faulty();
    if (is_disk_error(words)) faulty = {fault.arguments.node};
    note(fault.kind, time, is_instant ? duration{0} : length, std::move(faulty));
}

void timed_faults::add_deviation(duration time, deviation line, std::optional<duration> length) {
    const auto action = parse_action(line);
    PARTITA_ASSERT(action.has_value());
    std::vector<node_id> faulty;
    if (row_of(action->kind).makes_faulty || is_disk_error(line))
        faulty.emplace_back(line.site.parts().node());
    note(action->kind, time, length, std::move(faulty));
    deviations_.push_back(std::move(line));
}

void timed_faults::add_deviation(duration time, deviation line) {
    const std::optional<duration> length = length_of(parse_action(line).value());
    add_deviation(time, std::move(line), length);
}

void timed_faults::add(placed_fault fault) {
    for (deviation& each : fault.details) add_detail(std::move(each));
    if (auto* const line = std::get_if<deviation>(&fault.line)) {
        add_deviation(fault.time, std::move(*line), fault.length);
    } else {
        add_step(fault.time, std::get<fault_step>(fault.line), fault.length);
    }
}

std::set<node_id> timed_faults::ever_faulty() const {
    std::set<node_id> nodes;
    for (const timed_fault& each : faults_) nodes.insert(each.faulty.begin(), each.faulty.end());
    return nodes;
}

std::set<node_id> timed_faults::faulty_at(duration time) const {
    std::set<node_id> nodes;
    for (const timed_fault& each : faults_) {
        if (each.begin <= time && time < each.end)
            nodes.insert(each.faulty.begin(), each.faulty.end());
    }
    return nodes;
}

std::optional<duration> timed_faults::last_restart(node_id node, duration time) const {
    std::optional<duration> last;
    for (const timed_fault& each : faults_) {
        if (row_of(each.kind).impact == node_impact::ends && each.end <= time &&
            each.faulty.front() == node)
            last = std::max(last.value_or(each.end), each.end);
    }
    return last;
}

std::set<node_id> timed_faults::unreliable_at(duration time) const {
    std::set<node_id> nodes = faulty_at(time);
    for (const timed_fault& each : faults_) {
        if (each.kind != fault_kind::disk || each.begin > time) continue;
        for (const node_id node : each.faulty) {
            if (last_restart(node, time) < each.end) nodes.insert(node);
        }
    }
    nodes.insert(changed_.begin(), changed_.end());
    return nodes;
}

std::size_t timed_faults::count_until(duration time, std::optional<fault_kind> kind) const {
    return static_cast<std::size_t>(std::ranges::count_if(faults_, [&](const timed_fault& it) {
        return it.begin <= time && it.kind == kind.value_or(it.kind);
    }));
}

void timed_faults::drop_idle_launches(duration margin) {
    constexpr std::ptrdiff_t first_kept = 3;
    auto first = steps_.upper_bound(last_end_ + margin);
    if (std::distance(first, steps_.end()) <= first_kept + 1) return;
    std::advance(first, first_kept);
    first->second = steps_.rbegin()->second;
    steps_.erase(std::next(first), steps_.end());
}

std::vector<step> timed_faults::take_late_launches() {
    std::vector<step> launches;
    for (auto it = steps_.upper_bound(last_begin_); it != steps_.end();) {
        const bool is_launch = has_effect(*application_, it->second, command_effect::launch);
        if (is_launch) launches.push_back(std::move(it->second));
        it = is_launch ? steps_.erase(it) : std::next(it);
    }
    return launches;
}

std::vector<step> timed_faults::drop_calls_after(duration time) {
    std::erase_if(steps_, [&](const auto& it) {
        return it.first > time && has_effect(*application_, it.second, command_effect::launch) &&
               !application_->find_command(std::get<command>(it.second).name)->disturbs;
    });
    std::vector<step> others;
    others.reserve(steps_.size());
    for (const auto& [begin, each] : steps_) others.push_back(each);
    return others;
}

std::vector<duration> timed_faults::changes() const {
    std::vector<duration> times;
    for (const timed_fault& each : faults_) {
        times.push_back(each.begin);
        if (each.end != duration::max()) times.push_back(each.end);
    }
    return times;
}

void timed_faults::move_launches(duration begin, duration end) {
    PARTITA_ASSERT(last_begin_ < begin && begin <= end);
    std::vector<step> launches = take_late_launches();
    for (std::int64_t index = 0; index < std::ssize(launches); ++index) {
        const duration offset = (end - begin) * index / std::ssize(launches);
        steps_.emplace(std::chrono::ceil<std::chrono::milliseconds>(begin + offset),
                       std::move(launches[static_cast<std::size_t>(index)]));
    }
}

schedule timed_faults::to_schedule() const {
    timed_steps all;
    all.steps = steps_;
    all.length = last_end_ + 100ms;
    all.tail = tail_;
    return canonical({reference_, all.in_order(), deviations_});
}

}  // namespace partita::detail
