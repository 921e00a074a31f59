#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>

#include <partita/workers/memory_gate.hpp>
#include <partita/workers/process_pool.hpp>

namespace partita::engine {

/// Lets a task send values to the process that has started it.
class task_output {
   public:
    enum class tag : std::uint8_t { value, error, end, first_trial };

    explicit task_output(const pipe_end& pipe) : pipe_(pipe) {}

    /// One call of task::on_values takes them all.
    template <typename... Values>
    void send(const Values&... values) const {
        (void)pipe_.write_all(frame_of(tag::value, values...).bytes());  // fails without a parent
    }

   private:
    const pipe_end& pipe_;
};

struct task_end {
    bool is_complete = false;  ///< its body has returned
    std::string error{};       ///< of an exception or a crash; empty if it was stopped
    bool is_late = false;      ///< it was stopped at its deadline
    std::chrono::steady_clock::duration time{0};
};

/// A part of a command that runs in a process of its own: a test, a replay or a shard.
struct task {
    std::function<void(const task_output&)> body;
    /// These two run in the process that has started the task, within task_pool::wait().
    std::function<void(frame_reader)> on_values;
    std::function<void(const task_end&)> on_end;
    /// From then on, `body` sees an interruption.
    std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
    /// The same, unless it has completed a trial by then.
    std::chrono::steady_clock::time_point first_trial_deadline =
        std::chrono::steady_clock::time_point::max();
};

/// Runs tasks, and passes a signal on to them. Kills those that remain when it is destroyed.
/// Requires: an `interruptions` object exists.
class task_pool {
   public:
    using clock = std::chrono::steady_clock;

    /// How the first tasks begin.
    enum class beginning : std::uint8_t {
        together,
        /// The others wait until the first has run a trial. They then share what it has booted, and
        /// it has shown how much memory a task needs.
        after_first_trial
    };

    explicit task_pool(beginning = beginning::together);

    /// Whether another task should start now, if a job is free. One can always run.
    [[nodiscard]] bool has_room();
    /// Throws std::system_error if no process or descriptor is available.
    void start(const task&);

    /// The number of tasks that have not ended.
    [[nodiscard]] std::size_t size() const { return running_.size(); }

    /// Returns when a task has sent something or has ended, or after a fraction of a second.
    void wait();

   private:
    struct running_task {
        process_pool::member* process = nullptr;
        clock::time_point start = clock::now();
        clock::time_point deadline;
        bool is_stopped = false;
        task_end end{};
    };

    static void stop_if_due(running_task&);

    std::list<running_task> running_;
    process_pool workers_;
    memory_gate memory_;
    bool is_first_alone_;
};

/// Tells the pool of this task that a trial has ended. Does nothing outside a task.
void note_trial_of_task();

}  // namespace partita::engine
