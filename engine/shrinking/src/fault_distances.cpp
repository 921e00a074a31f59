#include "fault_distances.hpp"

#include <algorithm>

namespace partita::detail::nearby {
namespace {

constexpr duration moment = std::chrono::milliseconds{1};

bool begins_outage(const point& it) { return it.begins_fault && !it.victims.empty(); }

/// A fault at a site cuts a step short, and so has the time of its end.
bool comes_before(const point& fault, duration begin, duration end_of_step) {
    return fault.kind == point::form::gap ? begin < end_of_step : begin <= end_of_step;
}

}  // namespace

fault_distances::fault_distances(const schedule_points& points, std::vector<point> order,
                                 const marked_run& first)
    : points_(points), order_(std::move(order)) {
    node_focus recovering;
    std::optional<std::size_t> gap;
    for (std::size_t place = 0; place < order_.size(); ++place) {
        const point& each = order_[place];
        if (each.precedes_readiness && !recovering.empty()) gap = place;
        // That step has not waited for the end of a fault that outlasts it.
        if (each.ends_outage) gap.reset();
        if (!begins_outage(each)) continue;
        if (gap && each.victims != recovering) {
            // The stored order does not show whether a site came during the step or after it.
            const auto site = points.position_of(each, points.original(), first);
            const auto end = points.end_of_next_step(order_[*gap], points.original(), first);
            const bool has_cut_step =
                each.kind == point::form::site && site && end && site->time == end->time;
            if (!has_cut_step) recoveries_.push_back({*gap, place});
        }
        recovering = each.victims;
        gap.reset();
    }
}

bool fault_distances::has_new_overlap(const variant& values, const marked_run& run,
                                      const marked_trial& trial) const {
    return meets_fault(values, run) ||
           std::ranges::any_of(recoveries_, [&](const awaited_recovery& it) {
               return meets_recovery(it, values, run, trial);
           });
}

bool fault_distances::meets_fault(const variant& values, const marked_run& run) const {
    duration last_end = duration::min();
    for (const point& each : order_) {
        const auto here = points_.position_of(each, values, run);
        if (here && begins_outage(each) && here->time < last_end) return true;
        if (here && each.ends_outage) last_end = std::max(last_end, here->time);
    }
    return false;
}

bool fault_distances::meets_recovery(const awaited_recovery& recovery, const variant& values,
                                     const marked_run& run, const marked_trial& trial) const {
    const point& gap = order_[recovery.gap];
    const point& fault = order_[recovery.fault];
    const auto begin = points_.position_of(fault, values, run);
    std::optional<duration> last_change;
    std::size_t first_gap = 0;  // after the last change that is a step
    for (const point& each : std::span(order_).first(recovery.fault)) {
        const auto here = points_.position_of(each, values, run);
        if (!here || !(begins_outage(each) || each.ends_outage)) continue;
        last_change = std::max(last_change.value_or(here->time), here->time);
        if (each.kind == point::form::gap) first_gap = each.index + 1;
    }
    if (!begin || !last_change) return false;
    const auto start = points_.position_of(gap, values, run);
    const auto end = points_.end_of_next_step(gap, values, run);
    if (start && end && *last_change <= start->time && !comes_before(fault, begin->time, end->time))
        return false;

    // The step has come too early or too late, so a trial has it at the start of the recovery.
    variant earlier = values;
    for (const point& each : std::span(order_).subspan(recovery.fault)) {
        if (each.kind == point::form::site) earlier.deviations[each.index].reset();
    }
    const duration recovering = *last_change + moment;
    schedule probe =
        points_.schedule_of(points_.cut_at(recovering, first_gap, std::move(earlier), run));
    probe.steps.push_back(points_.stored().steps[points_.step_after(gap.index)]);
    probe.steps.emplace_back(wait_step{moment});  // whose start is the end of that step
    const auto ready = trial(probe).before_step(probe.steps.size() - 1);
    return ready && begin->time < ready->time;
}

}  // namespace partita::detail::nearby
