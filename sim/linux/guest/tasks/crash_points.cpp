#include "crash_points.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "scheduler.hpp"

namespace partita::guest {
namespace {

using protocol::missed_point_reason;
using protocol::point_reason;

/// Each crash point is an event of the trial, and no virtual time passes at it.
constexpr long job_crash_points_max = 20'000;

struct crash_point_state {
    bool is_watching = false;
    unsigned job = 0;
    ino_t output = 0;
    long points = 0;  ///< of the job
    std::optional<point_reason> due;
    bool has_disk_operation = false;  ///< since the last point
    unsigned missed_reasons = 0;      ///< a bit for each that has been sent since its start
};
constinit shared_state<crash_point_state> crash_points;

bool is_in_watched_job() {
    const thread* const self = current_thread();
    return crash_points->job != 0 && self != nullptr && self->owner->job == crash_points->job;
}

void report_missed_point(missed_point_reason reason) {
    const unsigned bit = 1U << static_cast<unsigned>(reason);
    if (has(crash_points->missed_reasons, bit)) return;
    crash_points->missed_reasons |= bit;
    send(protocol::missed_point{reason});
}

}  // namespace

void watch_changes(unsigned job) {
    crash_points->is_watching = true;
    if (job != 0) *crash_points = {.is_watching = true, .job = job, .due = std::nullopt};
}

void mark_job_start(unsigned job, ino_t output) {
    if (job != crash_points->job) return;
    crash_points->output = output;
    crash_points->due = point_reason::before_change;
}

void mark_change(point_reason reason) {
    crash_point_state& state = *crash_points;
    if (!state.is_watching) return;
    if (is_in_watched_job()) {
        state.has_disk_operation = false;
        if (state.points < job_crash_points_max) {
            // One call can have several effects. The simulator must learn of the greatest.
            state.due = std::max(reason, state.due.value_or(reason));
            return;
        }
        report_missed_point(missed_point_reason::limit);
    }
    if (reason == point_reason::memory) report_missed_point(missed_point_reason::memory);
}

void mark_disk_operation() { crash_points->has_disk_operation = true; }

void mark_shared_stores() {
    if (is_in_watched_job()) report_missed_point(missed_point_reason::mapping);
}

void mark_delay() {
    if (is_in_watched_job()) report_missed_point(missed_point_reason::order);
}

bool has_unvisited_states() { return crash_points->has_disk_operation && is_in_watched_job(); }

bool is_watched_output(ino_t identity) {
    return crash_points->job != 0 && identity == crash_points->output;
}

bool is_crash_point_due() { return crash_points->due.has_value(); }

void send_crash_point() {
    crash_point_state& state = *crash_points;
    GUEST_ASSERT(state.due.has_value());
    ++state.points;
    state.has_disk_operation = false;
    send(protocol::crash_point{*std::exchange(state.due, std::nullopt)});
}

}  // namespace partita::guest
