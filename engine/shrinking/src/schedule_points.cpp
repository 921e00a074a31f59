#include "schedule_points.hpp"

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/supervision.hpp>

#include "reductions.hpp"

namespace partita::detail::nearby {
namespace {

/// Returns the time that a step lets pass, if it does nothing else.
std::optional<duration> idle_time_of(const application& app, const step& each) {
    if (const auto* const wait = std::get_if<wait_step>(&each)) return wait->duration;
    const auto* const call = std::get_if<command>(&each);
    return call == nullptr ? std::nullopt : reductions_of(app).idle_time_of(app, *call);
}

bool awaits_readiness(const step& each) {
    const auto* const call = std::get_if<command>(&each);
    return call != nullptr && (call->name == ready_step_name || call->name == verify_command);
}

}  // namespace

schedule_points::schedule_points(const application& app, schedule input)
    : stored_(std::move(input)), hosts_(app.host_names) {
    add_gaps(app);
    for (std::size_t index = 0; index < stored_.deviations.size(); ++index) add_deviation(index);
}

/// There is a gap wherever the schedule waits, next to each fault step, and at both ends.
void schedule_points::add_gaps(const application& app) {
    const std::vector<step>& steps = stored_.steps;
    const auto is_fault = [&](std::size_t index) {
        return std::holds_alternative<fault_step>(steps[index]);
    };
    std::size_t first = 0;
    duration length{0};
    for (std::size_t index = 0; index < steps.size(); ++index) {
        if (const auto time = idle_time_of(app, steps[index])) {
            length += *time;
            continue;
        }
        if (first < index || index == 0 || is_fault(index) || is_fault(index - 1))
            add_gap({first, index}, length);
        first = index + 1;
        length = {};
    }
    add_gap({first, steps.size()}, length);
}

void schedule_points::add_gap(step_range range, duration length) {
    point gap{.kind = point::form::gap, .index = gaps_.size()};
    const auto* const next = range.last < stored_.steps.size()
                                 ? std::get_if<fault_step>(&stored_.steps[range.last])
                                 : nullptr;
    if (const auto fault = next == nullptr ? result<read_fault>{} : parse_fault(*next);
        next != nullptr && fault) {
        gap.ends_fault = fault->ends || fault->nodes().empty();
        gap.begins_fault = !gap.ends_fault;
        if (gap.begins_fault) gap.focus = fault->faulty();
        if (row_of(fault->kind).makes_faulty) gap.victims = gap.focus;
        gap.ends_outage = gap.ends_fault && row_of(fault->kind).makes_faulty;
        add_targets(gap.focus);
    }
    gap.precedes_readiness =
        range.last < stored_.steps.size() && awaits_readiness(stored_.steps[range.last]);
    gaps_.push_back(range);
    original_.gaps.push_back(length);
    points_.push_back(std::move(gap));
}

void schedule_points::add_deviation(std::size_t index) {
    const deviation& line = stored_.deviations[index];
    original_.deviations.emplace_back(line);
    const std::string& label = line.site.text();
    const node_focus target{node_id(line.site.parts().node())};
    add_targets(target);
    const auto action = parse_action(line);
    const node_focus victims =
        action && action->form->at_node() && row_of(action->kind).makes_faulty ? target
                                                                               : node_focus{};
    points_.push_back({.kind = point::form::site,
                       .index = index,
                       .focus = {event_node_of(label)},
                       .begins_fault = true,
                       .victims = victims});
    if (!action || line.arguments.empty()) return;
    if (action->form->argument == fault_word::time) {
        points_.push_back({.kind = point::form::length,
                           .index = index,
                           .ends_fault = true,
                           .ends_outage = !victims.empty()});
    } else if (line.arguments.back().starts_with('#')) {
        points_.push_back({.kind = point::form::awaited, .index = index});
    }
}

void schedule_points::add_targets(const std::vector<node_id>& nodes) {
    for (const node_id each : nodes) {
        if (std::ranges::count(targets_, each) == 0) targets_.push_back(each);
    }
}

std::optional<variant> schedule_points::without_readiness(const point& gap, variant values) const {
    if (!gap.precedes_readiness || has_several_targets() || values.skips.contains(gap.index))
        return std::nullopt;
    if (stored_.deviations.empty() &&
        std::ranges::none_of(std::span(points_).first(gap.index), &point::begins_fault))
        return std::nullopt;
    for (std::size_t index = gap.index; index + 1 < gaps_.size(); ++index) {
        if (points_[index].begins_fault) return values;
        const std::size_t next = step_after(index);
        const auto* const call = std::get_if<command>(&stored_.steps[next]);
        if (gaps_[index + 1].first != next + 1) break;
        if (call == nullptr) continue;
        if (call->name != ready_step_name) break;
        values.skips.insert(index);
        values.gaps[index] = {};
    }
    return std::nullopt;
}

std::vector<step> schedule_points::steps_through(const variant& values, std::size_t gap) const {
    PARTITA_ASSERT(gap < gaps_.size() && values.gaps.size() == gaps_.size());
    std::vector<step> steps;
    std::size_t next = 0;
    for (std::size_t index = 0; index <= gap; ++index) {
        const bool is_edited = values.gaps[index] != original_.gaps[index];
        for (; next < (is_edited ? gaps_[index].first : gaps_[index].last); ++next)
            steps.push_back(stored_.steps[next]);
        if (is_edited && values.gaps[index] > duration{0})
            steps.emplace_back(wait_step{values.gaps[index]});
        next = gaps_[index].last + values.skips.count(index);
    }
    return steps;
}

schedule schedule_points::schedule_of(const variant& values) const {
    schedule output{
        stored_.application, steps_through(values, values.last_gap.value_or(gaps_.size() - 1)), {}};
    if (values.seed) output.application.parameters["seed"] = *values.seed;
    for (const auto& each : values.deviations) {
        if (each) output.deviations.push_back(*each);
    }
    return output;
}

std::vector<std::string> schedule_points::edits_of(const variant& values) const {
    const schedule named = with_host_names(hosts_, stored_);
    std::vector<std::string> edits;
    if (values.seed) edits.push_back("set seed=" + *values.seed);
    const std::size_t last = values.last_gap.value_or(gaps_.size() - 1);
    for (std::size_t index = 0; index <= last; ++index) {
        const std::size_t next = gaps_[index].last;
        const bool is_end = next == stored_.steps.size();
        if (values.gaps[index] != original_.gaps[index]) {
            edits.push_back("waited " + to_text(values.gaps[index]) + " instead of " +
                            to_text(original_.gaps[index]) +
                            (is_end ? " at the end" : " before " + to_text(named.steps[next])));
        }
        if (index == last && !is_end) {
            edits.push_back("left out the steps from " + to_text(named.steps[next]) + " on");
        } else if (values.skips.contains(index)) {
            edits.push_back("left out " + to_text(named.steps[next]));
        }
    }
    for (std::size_t index = 0; index < values.deviations.size(); ++index) {
        const std::optional<deviation>& edited = values.deviations[index];
        const std::string before = to_text(named.deviations[index]);
        if (edited == stored_.deviations[index]) continue;
        edits.push_back(edited ? "replaced " + before + " with " +
                                     to_text(with_host_names(hosts_, *edited))
                               : "left out " + before);
    }
    return edits;
}

std::optional<position> schedule_points::position_of(const point& place, const variant& values,
                                                     const marked_run& run) const {
    if (place.kind == point::form::gap) {
        if (place.index > values.last_gap.value_or(SIZE_MAX)) return std::nullopt;
        return run.before_step(steps_through(values, place.index).size());
    }
    const std::optional<deviation>& line = values.deviations[place.index];
    const auto site = line ? run.at_deviation(line->site) : std::nullopt;
    if (!site || place.kind != point::form::length) return site;
    return run.before_time(site->time + length_of(place, values));
}

std::optional<position> schedule_points::end_of_next_step(const point& gap, const variant& values,
                                                          const marked_run& run) const {
    if (gap.index >= values.last_gap.value_or(SIZE_MAX)) return std::nullopt;
    return run.before_step(steps_through(values, gap.index).size() + 1);
}

variant schedule_points::cut_at(duration time, std::size_t gap, variant values,
                                const marked_run& run) const {
    const std::size_t last = values.last_gap.value_or(gaps_.size() - 1);
    for (gap = std::min(gap, last);; ++gap) {
        variant cut = values;
        cut.gaps[gap] = {};
        cut.last_gap = gap;
        const auto start = run.before_step(steps_through(cut, gap).size());
        if (start && start->time + values.gaps[gap] < time && gap < last) continue;
        if (start) cut.gaps[gap] = std::max(time - start->time, duration{0});
        return cut;
    }
}

duration length_of(const point& place, const variant& values) {
    PARTITA_ASSERT(place.is_timed());
    if (place.kind == point::form::gap) return values.gaps[place.index];
    return parse_duration(values.deviations[place.index].value().arguments.back()).value();
}

variant with_length(variant values, const point& place, duration length) {
    PARTITA_ASSERT(place.is_timed());
    if (place.kind == point::form::gap) {
        values.gaps[place.index] = length;
    } else {
        values.deviations[place.index].value().arguments.back() = to_text(length);
    }
    return values;
}

}  // namespace partita::detail::nearby
