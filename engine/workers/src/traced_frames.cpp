#include "traced_frames.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include <partita/sim/event_groups.hpp>
#include <partita/sim/masked_events.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/messages.hpp>

namespace partita::engine {
namespace {

/// The tags of the frames: events, then the outcome or an exception.
enum class item : std::uint8_t { event = event_item, done, exception };

/// Fills in the outcome of a trial that did not return.
void complete_unfinished(outcome& result, const schedule& schedule, violation problem) {
    result.verdict = verdict::violated;
    result.violation = std::move(problem);
    result.trace_hash = result.trace.hash();
    result.counters.events = result.trace.size();
    if (!result.trace.events().empty()) {
        result.counters.virtual_time = result.trace.events().back().at.time_since_epoch();
    }
    result.met.assign(schedule.deviations.size(), true);
    result.steps_taken = schedule.steps.size();
}

}  // namespace

std::string handled_last(const trace& log, const name_map& hosts) {
    using enum event_kind;
    const auto events = log.events();
    const auto found = std::find_if(events.rbegin(), events.rend(), [](const traced_event& each) {
        return is_one_of(each.kind, deliver, fire, invoke, restart);
    });
    if (found == events.rend()) return " before any node handled anything";
    const std::string prefix = " while " + host_name(hosts, found->node);
    const std::string suffix = " (event " + std::to_string(found->id.value) + ")";
    if (found->kind == restart) return prefix + " came back" + suffix;
    std::string text = found->type == nullptr ? "a wake-up" : masked_message(log, *found);
    if (found->kind == invoke) text = "'" + std::string(log.text(*found)) + "'";
    if (found->kind == deliver) text += " from " + host_name(hosts, found->source.node);
    return prefix + " handled " + text + suffix;
}

void send_traced(const std::function<outcome(observer*)>& trial, shared_log& log,
                 const pipe_end& pipe, heartbeat& pulse) {
    event_sender sender(log, pipe);
    payload last;
    pulse.begin(1);
    try {
        const outcome result = trial(&sender);
        put_frame(last, item::done, static_cast<const trial_report&>(result),
                  static_cast<const trial_course&>(result));
    } catch (const std::exception& error) {
        put_frame(last, item::exception, violation_of(error));
    }
    pulse.end();
    log.flush(pipe);
    (void)pipe.write_all(last.bytes());
}

bool take_traced(frame_reader frame, const schedule& schedule, outcome& result) {
    switch (frame.take<item>()) {
        case item::event:
            take_event(frame, result.trace);
            return false;
        case item::done:
            frame.take(static_cast<trial_report&>(result));
            frame.take(static_cast<trial_course&>(result));
            return true;
        case item::exception:
            complete_unfinished(result, schedule, frame.take<violation>());
            return true;
    }
    throw garbled_frame();
}

void take_unsent(const shared_log& log, const schedule& schedule, outcome& result) try {
    frame_buffer frames;
    const auto left = log.left();
    frames.incoming().assign(left.begin(), left.end());
    while (const auto frame = frames.next())
        (void)take_traced(frame_reader(*frame), schedule, result);
} catch (const garbled_frame&) {
    // The trace ends before the damage.
}

void judge_lost_trial(const application& application, const schedule& schedule,
                      const isolation_options& options, const worker_end& end,
                      const std::string& source, outcome& result) {
    violation problem = violation_of(end, options.watchdog);
    problem.explanation += handled_last(result.trace, application.host_names);
    if (!source.empty()) problem.explanation += ", at " + source;
    complete_unfinished(result, schedule, std::move(problem));
    result.is_timed_out = has_kind(result, violation_kind::hang);
    if (end.is_defect) {
        result.verdict = verdict::inconclusive;
        result.lost = true;
    } else if (auto reason = application.excuse
                                 ? application.excuse(result.trace, *result.violation)
                                 : std::nullopt;
               reason && grant_doubt(*reason, refused_excuses::in(schedule.application), result)) {
        const auto run_reference = [&](const partita::schedule& it) {
            return run_isolated(application, it, options);
        };
        auto failure = kind_of(*reason) == violation_kind::gap
                           ? despite_gaps(application, {schedule, result.trace, *result.violation},
                                          run_reference)
                           : std::nullopt;
        result.verdict = verdict::inconclusive;
        result.violation = std::move(reason);
        if (failure) restore_failure(std::move(*failure), result);
        result.lost = true;
    }
}

}  // namespace partita::engine
