#include "loop_pauses.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/applications/program_nodes.hpp>
#include <partita/processes/threads.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::detail {
namespace {

std::string function_of_loop(const loop_pause& pause) {
    return pause.stack.empty() ? "" : pause.stack.front().file + " " + pause.stack.front().function;
}

/// Returns a pause before that event whose loop no other thread has ended; a tentative one if there
/// is any. See after_loop_pause() for `first_event`.
std::optional<loop_pause> unreleased_pause(const trace& events, std::uint64_t before_event,
                                           std::uint64_t first_event = 0) {
    std::set<std::string> early_loops;
    std::map<std::pair<node_id, std::uint32_t>, loop_pause> pauses;  // by thread
    for (const traced_event& each : events.events()) {
        if (each.id.value >= before_event) break;
        if (auto pause = note_in<loop_pause>(events, each)) {
            if (each.id.value < first_event) {
                if (!pause->is_tentative) early_loops.insert(function_of_loop(*pause));
                continue;
            }
            if (pause->is_tentative) return pause;
            if (early_loops.contains(function_of_loop(*pause))) continue;
            pauses[{each.node, pause->thread}] = *pause;
        } else if (const auto release = note_in<loop_release>(events, each)) {
            pauses.erase({each.node, release->thread});
        }
    }
    return pauses.empty() ? std::nullopt : std::optional(pauses.begin()->second);
}

}  // namespace

std::optional<std::pair<std::string, std::string>> amend_loop_sites(const trace& events,
                                                                    const settings& parameters) {
    std::vector<loop_site> loops = loop_sites_in(parameters);
    if (const auto found = events.notes<loop_site>(); !found.empty()) {
        const loop_site& site = found.front().value;
        std::erase_if(loops, [&](const loop_site& it) { return it.place == site.place; });
        loops.push_back(site);
    } else {
        const auto pause = unreleased_pause(events, UINT64_MAX);
        // Where work takes time, such pauses leave no note, but they can still use up a bound.
        const bool has_work_time =
            parameters.has(work_time_parameter) && parameters.is(work_time_parameter, "on");
        if (!has_work_time && (!pause || !pause->is_tentative)) return std::nullopt;
        const std::string old_sites = to_text(loops);
        loops = without_tentative_pauses(std::move(loops));
        if (to_text(loops) == old_sites) return std::nullopt;
    }
    return std::pair(std::string(loop_sites_parameter), to_text(loops));
}

std::optional<violation> after_loop_pause(const trace& events, const violation& failure,
                                          std::uint64_t first_event) {
    const violation_kind kind = kind_of(failure);
    if (kind == violation_kind::bad_schedule || kind == violation_kind::bad_argument ||
        is_at_bound(failure))
        return std::nullopt;
    const auto pause = unreleased_pause(events, failure.event.value_or(UINT64_MAX), first_event);
    if (!pause) return std::nullopt;
    // The loop has outlasted the watchdog without a pause, so the program would not end either.
    const bool never_ends = kind == violation_kind::hang || kind == violation_kind::no_recovery ||
                            kind == violation_kind::deadlock;
    if (never_ends && !pause->is_tentative) return std::nullopt;
    return violation{
        .property = "bounds",
        .kind = "pause in a loop",
        .explanation = "Partita paused thread " + std::to_string(pause->thread) +
                       " in a loop that may be finite" + stack_text(pause->stack) +
                       ". A longer --watchdog lets such a loop run without a pause. The pause "
                       "may be the cause of this failure: " +
                       failure.kind + ": " + failure.explanation,
        .excuse = granted_excuse{excuse::loop_pause}};
}

}  // namespace partita::detail
