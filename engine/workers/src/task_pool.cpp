#include <partita/workers/task_pool.hpp>

#include <signal.h>

#include <exception>
#include <utility>

#include <partita/schedules/runner.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

/// In the process of a task, until its first trial has ended.
const pipe_end* pipe_before_first_trial = nullptr;

void run_task(const task& work, const pipe_end& pipe) {
    pipe_before_first_trial = &pipe;
    try {
        work.body(task_output(pipe));
        (void)pipe.write_all(frame_of(task_output::tag::end).bytes());
    } catch (const interrupted&) {
        // Its parent knows why.
    } catch (const std::exception& error) {
        (void)pipe.write_all(frame_of(task_output::tag::error, std::string(error.what())).bytes());
    }
}

}  // namespace

void note_trial_of_task() {
    if (const pipe_end* const pipe = std::exchange(pipe_before_first_trial, nullptr))
        (void)pipe->write_all(frame_of(task_output::tag::first_trial).bytes());
}

task_pool::task_pool(beginning begin)
    : memory_([] { return partita::detail::read_memory_figures(); }),
      is_first_alone_(begin == beginning::after_first_trial) {}

bool task_pool::has_room() {
    // Longer than the start of a real application.
    constexpr std::chrono::seconds time_alone_max(30);
    memory_.observe(size(), clock::now());
    if (running_.empty()) return true;
    is_first_alone_ = is_first_alone_ && clock::now() < running_.front().start + time_alone_max;
    return !is_first_alone_ && memory_.admits(size());
}

void task_pool::start(const task& work) {
    // It joins the list only once its process exists.
    std::list<running_task> started;
    const auto own = started.insert(
        started.end(), {.deadline = std::min(work.deadline, work.first_trial_deadline)});
    const auto on_frame = [this, own, on_values = work.on_values,
                           deadline = work.deadline](frame_reader frame) {
        const auto tag = frame.take<task_output::tag>();
        if (tag == task_output::tag::value) on_values(frame);
        if (tag == task_output::tag::error) frame.take(own->end.error);
        if (tag == task_output::tag::end) own->end.is_complete = true;
        if (tag != task_output::tag::first_trial) return;
        is_first_alone_ = false;
        own->deadline = deadline;
    };
    const auto on_end = [this, own, done = work.on_end](const worker_end& ending,
                                                        const heartbeat&) {
        task_end end = std::move(own->end);
        end.time = clock::now() - own->start;
        if (!end.is_complete && end.error.empty() && !own->is_stopped && interruptions::came() == 0)
            end.error =
                ending.is_hindered() ? ending.cause : "its process ended with " + ending.kind;
        running_.erase(own);
        is_first_alone_ = false;
        done(end);
    };
    own->process = &workers_.start([&work](pipe_end& pipe, heartbeat&) { run_task(work, pipe); },
                                   worker_role::task, {on_frame, on_end});
    own->process->set_awaited(true);
    running_.splice(running_.end(), started);
}

void task_pool::stop_if_due(running_task& each) {
    // A task may still store what it has found. Its waits for a processor do not use up this time.
    constexpr std::chrono::seconds late_time_max(20);
    constexpr std::chrono::seconds interrupted_time_max(3);
    const clock::time_point now = clock::now();
    const int signal = interruptions::came();
    if (each.is_stopped) {
        if (each.process->is_overdue(signal != 0 ? interrupted_time_max : late_time_max))
            each.process->signal(SIGKILL);
    } else if (signal != 0 || now >= each.deadline) {
        // A terminal has sent its signal to the task too, which ignores a repetition.
        each.process->signal(signal != 0 ? signal : SIGTERM);
        each.is_stopped = true;
        each.end.is_late = signal == 0;
    }
}

void task_pool::wait() {
    for (running_task& each : running_) stop_if_due(each);
    workers_.wait();
}

}  // namespace partita::engine
