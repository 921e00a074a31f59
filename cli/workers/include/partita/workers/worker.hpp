#pragma once

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include <tl/expected.hpp>

#include <partita/schedules/trial.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/pipe.hpp>

namespace partita::cli {

/// A page that a worker shares with its parent, so that the parent knows where it was when it died.
struct heartbeat {
    std::atomic<std::uint64_t> trial{0};  ///< the last trial begun, counted from 1; 0 = none yet
    std::atomic<std::uint64_t> beats{0};  ///< changes with each event, and between runs
    std::atomic<bool> busy{false};        ///< with that trial; else between trials
    std::atomic<std::uint64_t> trace_hash{0};  ///< of the trial so far, where the worker keeps it

    void begin(std::uint64_t which) {
        trial.store(which, std::memory_order_relaxed);
        busy.store(true, std::memory_order_relaxed);
        beats.fetch_add(1, std::memory_order_release);
    }
    void end() {
        busy.store(false, std::memory_order_relaxed);
        beats.fetch_add(1, std::memory_order_release);
    }
};
static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

/// How a worker came to its end.
struct worker_end {
    std::string kind;           ///< "signal SIGSEGV", "exit 3", "hang", "garbled reply"
    bool from_outside = false;  ///< by a signal that people and systems send to end a process
};

/// A process forked from this one. It runs a function over its end of a pipe and ends with it, when
/// its parent is gone, or when the application ends it. What it writes to stdout goes to stderr; it
/// reads nothing from stdin and dumps no core. The owner must keep calling overdue() while it
/// waits.
class worker {
   public:
    using life = std::function<void(pipe_end&, heartbeat&)>;

    /// Throws std::system_error when the system makes no more processes or descriptors.
    explicit worker(const life&);
    /// Kills the process if it still runs, and collects it.
    ~worker();
    worker(const worker&) = delete;
    worker& operator=(const worker&) = delete;

    [[nodiscard]] const pipe_end& pipe() const { return pipe_; }
    [[nodiscard]] const heartbeat& pulse() const { return *pulse_; }
    [[nodiscard]] pid_t process() const { return process_; }

    /// Starts to wait for it: overdue() counts from here.
    void expect();
    /// True when it has made no progress for longer than that.
    [[nodiscard]] bool overdue(std::chrono::milliseconds watchdog);
    /// How long to wait for a worker at most before asking overdue() again, in milliseconds.
    [[nodiscard]] static int slice_ms(std::chrono::milliseconds watchdog);
    /// Ends it for being overdue, unless it ended otherwise before.
    [[nodiscard]] worker_end kill_for(const std::string& kind);
    /// Its end, once its pipe is closed.
    [[nodiscard]] worker_end collect();

   private:
    [[nodiscard]] int wait_for_status();

    pid_t process_ = -1;
    pipe_end pipe_;
    heartbeat* pulse_ = nullptr;
    std::uint64_t beats_seen_ = 0;
    std::chrono::steady_clock::time_point seen_at_;
    std::chrono::steady_clock::duration stalled_{0};
};

/// What one worker says, a frame at a time, until it ends.
class worker_talk {
   public:
    worker_talk(const worker::life& life, std::chrono::milliseconds watchdog)
        : worker_(life), watchdog_(watchdog) {}

    /// The next frame, good until the next call; nothing when there will be none: then the worker
    /// has ended. All it sent before comes first.
    [[nodiscard]] std::optional<std::span<const std::byte>> next();
    /// Requires: next() gave nothing.
    [[nodiscard]] const worker_end& end() const { return *end_; }

   private:
    void wait();
    void finish(worker_end);

    worker worker_;
    std::chrono::milliseconds watchdog_;
    frame_buffer incoming_;
    std::optional<worker_end> end_;
};

/// Calls a function in a worker of its own and returns what it returned, or how the worker ended.
template <typename Answer>
[[nodiscard]] tl::expected<Answer, worker_end> call_in_worker(const std::function<Answer()>& body,
                                                              std::chrono::milliseconds watchdog) {
    worker_talk talk(
        [&](pipe_end& pipe, heartbeat& pulse) {
            pulse.begin(1);
            const payload answer = frame_of(body());
            pulse.end();
            (void)pipe.write_all(answer.bytes());
        },
        watchdog);
    const auto frame = talk.next();
    if (!frame) return tl::unexpected(talk.end());
    return frame_reader(*frame).take<Answer>();
}

/// The violation that the end of a worker stands for.
[[nodiscard]] violation violation_of(const worker_end&, std::chrono::milliseconds watchdog);

/// The violation that an exception out of a property or condition of the model stands for.
[[nodiscard]] violation violation_of(const std::exception&);

}  // namespace partita::cli
