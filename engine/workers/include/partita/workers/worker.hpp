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
#include <partita/text/progress.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/pipe.hpp>

namespace partita::engine {

/// Shared memory from which the parent learns where a worker was when it died.
struct heartbeat {
    std::atomic<std::uint64_t> trial{0};  ///< the last trial begun, counted from 1; 0 = none yet
    std::atomic<std::uint64_t> beats{0};  ///< changes with each event, and between runs
    std::atomic<bool> busy{false};        ///< false between trials
    std::atomic<std::uint64_t> trace_hash{0};  ///< of the trial so far, if published
    std::atomic<bool> has_defect{false};       ///< a PARTITA_ASSERT has failed

    void begin(std::uint64_t number) {
        trial.store(number, std::memory_order_relaxed);
        busy.store(true, std::memory_order_relaxed);
        // A fork of the worker may have ended within a check.
        beats.store(
            beats.load(std::memory_order_relaxed) % partita::detail::unwatched_scope::unit + 1,
            std::memory_order_release);
    }
    void end() {
        busy.store(false, std::memory_order_relaxed);
        beats.fetch_add(1, std::memory_order_release);
    }
};
static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

/// How a worker ended.
struct worker_end {
    std::string kind;           ///< "signal SIGSEGV", "exit 3", "hang", "garbled reply"
    bool from_outside = false;  ///< by an external signal, such as SIGKILL or SIGTERM
    bool is_defect = false;     ///< of Partita, which the worker has described on standard error
};

enum class worker_role : std::uint8_t {
    trials,  ///< runs code that may crash or hang, and leaves signals to its parent
    task,    ///< does a part of its parent's work, with workers and signals of its own
};

/// A forked process that runs a function on its end of a pipe. It ends when the function returns,
/// the parent exits or the application terminates it. Its stdout goes to stderr, its stdin is
/// empty, and it dumps no core. The owner must poll overdue() while waiting.
class worker {
   public:
    using life = std::function<void(pipe_end&, heartbeat&)>;

    /// Throws std::system_error if no process or descriptor is available.
    explicit worker(const life&, worker_role = worker_role::trials);
    /// Kills the process if it still runs, and reaps it.
    ~worker();
    worker(const worker&) = delete;
    worker& operator=(const worker&) = delete;

    [[nodiscard]] const pipe_end& pipe() const { return pipe_; }
    [[nodiscard]] const heartbeat& pulse() const { return *pulse_; }
    [[nodiscard]] pid_t process() const { return process_; }

    /// Restarts the timer of overdue().
    void expect();
    /// Whether the worker has made no progress for `watchdog`.
    [[nodiscard]] bool overdue(std::chrono::milliseconds watchdog);
    /// The maximum interval between calls to overdue(), in milliseconds.
    [[nodiscard]] static int slice_ms(std::chrono::milliseconds watchdog);
    /// Kills the worker and reports `kind`, unless it had already ended.
    [[nodiscard]] worker_end kill_for(const std::string& kind);
    /// Reaps the worker after its pipe has closed.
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

/// Runs one worker and reads its frames until it ends.
class worker_talk {
   public:
    worker_talk(const worker::life& body, std::chrono::milliseconds watchdog,
                std::chrono::steady_clock::time_point deadline =
                    std::chrono::steady_clock::time_point::max())
        : worker_(body), watchdog_(watchdog), deadline_(deadline) {}

    /// Returns the next frame, valid until the next call. Returns nullopt once the worker has ended
    /// and all its frames have been read. Throws interrupted at the deadline, and soon after a
    /// signal.
    [[nodiscard]] std::optional<std::span<const std::byte>> next();
    /// Requires: next() returned nullopt.
    [[nodiscard]] const worker_end& end() const { return *end_; }

   private:
    void wait();
    void finish(worker_end);

    worker worker_;
    std::chrono::milliseconds watchdog_;
    std::chrono::steady_clock::time_point deadline_;
    frame_buffer incoming_;
    std::optional<worker_end> end_;
};

/// Calls a function in a new worker. Returns its result, or how the worker ended.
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

/// Converts the death of a worker to a violation.
[[nodiscard]] violation violation_of(const worker_end&, std::chrono::milliseconds watchdog);

/// Converts an exception from a property or a model's condition to a violation.
[[nodiscard]] violation violation_of(const std::exception&);

}  // namespace partita::engine
