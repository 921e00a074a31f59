#include <partita/workers/isolation.hpp>

#include <execinfo.h>

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

#include "traced_frames.hpp"

namespace partita::engine {
namespace {

warm_scope* innermost_scope = nullptr;

/// Returns how the worker ended if the computer has hindered the trial. `result` is then useless.
std::optional<worker_end> try_once(const application& application, const schedule& schedule,
                                   const isolation_options& options, outcome& result) {
    shared_log log;
    worker_talk talk(
        [&](pipe_end& pipe, heartbeat& pulse) {
            take_down_crash(log.crash());
            const auto trial = [&](observer* it) {
                return run(application, schedule, {.listener = it});
            };
            send_traced(trial, log, pipe, pulse);
        },
        options.watchdog, options.deadline);
    worker_end end;
    try {
        while (const auto frame = talk.next()) {
            if (take_traced(frame_reader(*frame), schedule, result)) return std::nullopt;
        }
        end = talk.end();
        take_unsent(log, schedule, result);
    } catch (const garbled_frame& garbled) {
        end = worker_end{garbled.what()};
    }
    if (end.hindrance == hindrance::blocked)
        end.cause += "," + handled_last(result.trace, application.host_names);
    if (end.is_hindered()) return end;
    judge_lost_trial(application, schedule, options, end, source_line(log.crash()), result);
    return std::nullopt;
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

warm_scope::warm_scope() : outer_(std::exchange(innermost_scope, this)) {}

warm_scope::~warm_scope() { innermost_scope = outer_; }

std::shared_ptr<void> warm_scope::include(const application& application, std::size_t jobs) {
    if (!application.share_machines) return nullptr;
    std::shared_ptr<void> machines = application.share_machines(jobs);
    if (innermost_scope != nullptr) innermost_scope->machines_ = machines;
    return machines;
}

outcome run_isolated(const application& application, const schedule& schedule,
                     const isolation_options& options) {
    for (unsigned attempts = 0;;) {
        outcome result;
        const auto end = try_once(application, schedule, options, result);
        if (!end) return result;
        prepare_repetition(*end, attempts, nullptr, &schedule);
    }
}

outcome run_warm(const application& application, const schedule& schedule,
                 const isolation_options& options) {
    return process_runner(application, {}, options).run_traced(schedule);
}

void run_each_isolated(const application& application, std::span<const schedule> schedules,
                       const isolation_options& options,
                       const std::function<bool(std::size_t, const outcome&)>& done) {
    process_runner trials(application, {}, options);
    trial_lookahead& workers = *trials.ahead();
    std::deque<expected_trial> next;
    for (std::size_t index = 0; index < schedules.size(); ++index, next.pop_front()) {
        // Twice as many, so that a slow trial leaves no worker idle.
        while (next.size() < std::min(2 * workers.candidates_max(), schedules.size() - index))
            next.push_back(workers.expect_traced(schedules[index + next.size()]));
        if (!done(index, trials.run_traced(schedules[index]))) return;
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
    if (first.trace_hash == second.trace_hash || first.is_timed_out || second.is_timed_out)
        return plain();
    return first_divergence(first.trace, second.trace);
}

}  // namespace partita::engine
