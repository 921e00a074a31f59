#include <partita/workers/isolation.hpp>

#include <execinfo.h>

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include <partita/workers/event_log.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>

namespace partita::cli {
namespace {

/// How a frame of a worker with one trial begins: its events, and last what the trial came to, or
/// what came out of it.
enum class item : std::uint8_t { event = event_item, done, exception };

void serve_one(const application& application, const schedule& schedule, shared_log& log,
               const pipe_end& pipe, heartbeat& pulse) {
    event_sender sender(log, pipe);
    take_down_crash(log.crash());
    payload last;
    pulse.begin(1);
    try {
        const outcome made = run(application, schedule, {.listener = &sender});
        put_frame(last, item::done, static_cast<const trial_report&>(made),
                  static_cast<const trial_course&>(made));
    } catch (const std::exception& error) {
        put_frame(last, item::exception, violation_of(error));
    }
    pulse.end();
    log.flush(pipe);
    (void)pipe.write_all(last.bytes());
}

/// ` while n2 handled commit{id: 1} from n1 (event 12)`: the last that began.
std::string handled_last(const trace& seen) {
    const auto events = seen.events();
    const auto found = std::find_if(events.rbegin(), events.rend(), [](const traced_event& each) {
        return each.kind == event_kind::deliver || each.kind == event_kind::fire ||
               each.kind == event_kind::invoke || each.kind == event_kind::restart;
    });
    if (found == events.rend()) return " before any node handled anything";
    if (found->kind == event_kind::restart) {
        return " while " + found->node.name() + " came back (event " +
               std::to_string(found->id.value) + ")";
    }
    std::string what = "'" + std::string(seen.text(*found)) + "'";
    if (found->kind != event_kind::invoke)
        what = found->type == nullptr ? "a wake-up" : seen.message_text(*found);
    if (found->kind == event_kind::deliver) what += " from " + found->source.node.name();
    return " while " + found->node.name() + " handled " + what + " (event " +
           std::to_string(found->id.value) + ")";
}

/// What is known of a trial that did not return.
void complete_unfinished(outcome& made, const schedule& schedule, violation wrong) {
    made.verdict = verdict::violated;
    made.violation = std::move(wrong);
    made.trace_hash = made.trace.hash();
    made.counters.events = made.trace.size();
    if (!made.trace.events().empty()) {
        made.counters.virtual_time = made.trace.events().back().at.time_since_epoch();
    }
    made.met.assign(schedule.deviations.size(), true);
    made.steps_taken = schedule.steps.size();
}

/// True when that was the last.
bool take_item(frame_reader frame, const schedule& schedule, outcome& made) {
    switch (frame.take<item>()) {
        case item::event:
            take_event(frame, made.trace);
            return false;
        case item::done:
            frame.take(static_cast<trial_report&>(made));
            frame.take(static_cast<trial_course&>(made));
            return true;
        case item::exception:
            complete_unfinished(made, schedule, frame.take<violation>());
            return true;
    }
    throw garbled_frame();
}

/// How the worker ended, if the trial did not.
std::optional<worker_end> try_once(const application& application, const schedule& schedule,
                                   const isolation_options& options, outcome& made) {
    shared_log log;
    worker_talk talk([&](pipe_end& pipe,
                         heartbeat& pulse) { serve_one(application, schedule, log, pipe, pulse); },
                     options.watchdog);
    worker_end end;
    try {
        while (const auto frame = talk.next()) {
            if (take_item(frame_reader(*frame), schedule, made)) return std::nullopt;
        }
        end = talk.end();
        frame_buffer frames;
        const auto left = log.left();
        frames.incoming().assign(left.begin(), left.end());
        while (const auto frame = frames.next()) {
            (void)take_item(frame_reader(*frame), schedule, made);
        }
    } catch (const garbled_frame& garbled) {
        end = worker_end{garbled.what(), false};
    }
    violation wrong = violation_of(end, options.watchdog);
    wrong.explanation += handled_last(made.trace);
    if (const std::string line = source_line(log.crash()); !line.empty())
        wrong.explanation += ", at " + line;
    complete_unfinished(made, schedule, std::move(wrong));
    return end;
}

}  // namespace

outcome run_isolated(const application& application, const schedule& schedule,
                     const isolation_options& options) {
    outcome made;
    const auto end = try_once(application, schedule, options, made);
    if (!end || !end->from_outside) return made;
    // Somebody ended the worker; once is nobody's fault.
    outcome again;
    (void)try_once(application, schedule, options, again);
    return again;
}

namespace {

/// Takes down the stack at one event of a trial.
class event_place final : public observer {
   public:
    explicit event_place(std::uint64_t event) : left_(event) {}
    event_id record(const trace_event&) override {
        if (--left_ == 0) place.count = ::backtrace(place.frames, crash_place::frames_max);
        return {};
    }
    crash_place place;

   private:
    std::uint64_t left_;
};

}  // namespace

divergence with_source(divergence found, const application& application, const schedule& schedule,
                       const isolation_options& options) {
    if (found.event == 0) return found;
    const auto line = call_in_worker<std::string>(
        [&] {
            event_place listener(found.event);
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
    if (!found || !*found) return std::nullopt;
    return with_source(**found, application, schedule, options);
}

}  // namespace partita::cli
