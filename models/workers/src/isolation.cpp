#include <partita/workers/isolation.hpp>

#include <execinfo.h>

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include <partita/sim/event_groups.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

/// Frame tags of a single-trial worker: events, then the outcome or an exception.
enum class item : std::uint8_t { event = event_item, done, exception };

/// `space` is null for a trial that shares nothing with others.
void serve_one(const application& application, const schedule& schedule, workspace* space,
               shared_log& log, const pipe_end& pipe, heartbeat& pulse) {
    event_sender sender(log, pipe);
    take_down_crash(log.crash());
    payload last;
    pulse.begin(1);
    try {
        const outcome result = space != nullptr
                                   ? run(application, schedule, {.listener = &sender}, *space)
                                   : run(application, schedule, {.listener = &sender});
        put_frame(last, item::done, static_cast<const trial_report&>(result),
                  static_cast<const trial_course&>(result));
    } catch (const std::exception& error) {
        put_frame(last, item::exception, violation_of(error));
    }
    pulse.end();
    log.flush(pipe);
    (void)pipe.write_all(last.bytes());
}

/// Describes the last handler: ` while n2 handled commit{id: 1} from n1 (event 12)`.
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
    std::string text = found->type == nullptr ? "a wake-up" : log.message_text(*found);
    if (found->kind == invoke) text = "'" + std::string(log.text(*found)) + "'";
    if (found->kind == deliver) text += " from " + host_name(hosts, found->source.node);
    return prefix + " handled " + text + suffix;
}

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

/// Returns true for the last frame.
bool take_item(frame_reader frame, const schedule& schedule, outcome& result) {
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

/// Returns how the worker ended if the trial did not complete.
std::optional<worker_end> try_once(const application& application, const schedule& schedule,
                                   const isolation_options& options, outcome& result) {
    shared_log log;
    worker_talk talk(
        [&](pipe_end& pipe, heartbeat& pulse) {
            serve_one(application, schedule, nullptr, log, pipe, pulse);
        },
        options.watchdog, options.deadline);
    worker_end end;
    try {
        while (const auto frame = talk.next()) {
            if (take_item(frame_reader(*frame), schedule, result)) return std::nullopt;
        }
        end = talk.end();
        frame_buffer frames;
        const auto left = log.left();
        frames.incoming().assign(left.begin(), left.end());
        while (const auto frame = frames.next()) {
            (void)take_item(frame_reader(*frame), schedule, result);
        }
    } catch (const garbled_frame& garbled) {
        end = worker_end{garbled.what(), false};
    }
    violation problem = violation_of(end, options.watchdog);
    problem.explanation += handled_last(result.trace, application.host_names);
    if (const std::string line = source_line(log.crash()); !line.empty())
        problem.explanation += ", at " + line;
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
    return end;
}

/// Runs the schedules in one worker. Returns how many it has completed, or nullopt once `done` has
/// returned false.
std::optional<std::size_t> try_together(const application& application,
                                        std::span<const schedule> schedules,
                                        const isolation_options& options,
                                        const std::function<bool(const outcome&)>& done) {
    shared_log log;
    worker_talk talk(
        [&](pipe_end& pipe, heartbeat& pulse) {
            workspace space;
            for (const schedule& each : schedules)
                serve_one(application, each, &space, log, pipe, pulse);
        },
        options.watchdog, options.deadline);
    std::size_t count = 0;
    outcome result;
    try {
        while (count < schedules.size()) {
            const auto frame = talk.next();
            if (!frame) break;
            if (!take_item(frame_reader(*frame), schedules[count], result)) continue;
            if (!done(std::exchange(result, outcome()))) return std::nullopt;
            ++count;
        }
    } catch (const garbled_frame&) {
        // The trial runs again by itself.
    }
    return count;
}

/// Records a backtrace at one event of a trial.
class backtrace_recorder final : public observer {
   public:
    explicit backtrace_recorder(std::uint64_t event) : left_(event) {}
    event_id record(const trace_event&) override {
        if (--left_ == 0) place.count = ::backtrace(place.frames, crash_place::frames_max);
        return {};
    }
    crash_place place;

   private:
    std::uint64_t left_;
};

}  // namespace

outcome run_isolated(const application& application, const schedule& schedule,
                     const isolation_options& options) {
    outcome result;
    const auto end = try_once(application, schedule, options, result);
    if (!end || !end->from_outside) return result;
    // The worker was killed externally, so retry once.
    outcome retry;
    (void)try_once(application, schedule, options, retry);
    return retry;
}

void run_each_isolated(const application& application, std::span<const schedule> schedules,
                       const isolation_options& options,
                       const std::function<bool(std::size_t, const outcome&)>& done) {
    std::size_t index = 0;
    const auto take = [&](const outcome& result) { return done(index++, result); };
    if (detail::system_of(application).budgets.shares_worker &&
        !try_together(application, schedules, options, take))
        return;
    while (index < schedules.size()) {
        if (!take(run_isolated(application, schedules[index], options))) return;
    }
}

divergence with_source(divergence found, const application& application, const schedule& schedule,
                       const isolation_options& options) {
    if (found.event == 0) return found;
    const auto line = call_in_worker<std::string>(
        [&] {
            backtrace_recorder listener(found.event);
            (void)run(application, schedule, {.record_sites = false, .listener = &listener});
            return source_line(listener.place);
        },
        options.watchdog);
    if (line && !line->empty()) found.first += "  (" + *line + ")";
    return found;
}

std::optional<divergence> isolated_determinism(const application& application,
                                               const schedule& schedule,
                                               const isolation_options& options) {
    const auto found = call_in_worker<std::optional<divergence>>(
        [&] { return check_determinism(application, schedule); }, options.watchdog);
    if (!found) return std::nullopt;
    const auto plain = [&]() -> std::optional<divergence> {
        if (!*found) return std::nullopt;
        return with_source(**found, application, schedule, options);
    };
    if (application.detail_parameter.empty()) return plain();
    // Details such as system calls differ before any message does, or although none does.
    partita::schedule detailed = schedule;
    detailed.application.parameters[application.detail_parameter] = "on";
    const outcome first = run_isolated(application, detailed, options);
    const outcome second = run_isolated(application, detailed, options);
    if (first.trace_hash == second.trace_hash) return plain();
    return first_divergence(first.trace, second.trace);
}

}  // namespace partita::engine
