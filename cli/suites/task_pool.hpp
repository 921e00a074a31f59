#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <list>
#include <optional>
#include <string>

namespace partita::cli {

/// Runs tasks in forked processes, each of which returns some bytes. Passes a signal on to them.
/// Requires: an `interruptions` object exists.
class task_pool {
   public:
    using clock = std::chrono::steady_clock;

    struct task_end {
        std::optional<std::string> result;  ///< nothing if it was stopped first, or has died
        std::string error;                  ///< of an exception
        bool is_late = false;               ///< it was stopped at its deadline
        clock::duration time{0};
    };

    task_pool() = default;
    task_pool(const task_pool&) = delete;
    task_pool& operator=(const task_pool&) = delete;
    /// Kills those that still run.
    ~task_pool();

    /// At the deadline, `body` sees an interruption. wait() calls `done` in this process.
    void start(const std::function<std::string()>& body, clock::time_point deadline,
               std::function<void(const task_end&)> done);
    [[nodiscard]] std::size_t size() const { return tasks_.size(); }
    /// Returns when a task has ended, or after a fraction of a second.
    void wait();

   private:
    struct task {
        pid_t process = 0;
        int pipe = -1;
        clock::time_point start;
        clock::time_point deadline;
        std::function<void(const task_end&)> done;
        std::optional<clock::time_point> stop_time{};
        bool is_late = false;
        std::string bytes{};
    };

    static void stop_if_due(task&);
    /// Returns whether the task has ended.
    static bool read_from(task&);
    static task_end finish(task&);

    std::list<task> tasks_;
};

}  // namespace partita::cli
