#pragma once

#include <sys/types.h>

#include <array>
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
#include <partita/workers/stall_meter.hpp>

namespace partita::engine {

/// Shared memory from which the parent learns where a worker was when it died.
struct heartbeat {
    std::atomic<std::uint64_t> trial{0};  ///< the last trial begun, counted from 1; 0 = none yet
    std::atomic<std::uint64_t> beats{0};  ///< changes with each event, and between runs
    std::atomic<bool> busy{false};        ///< false between trials
    std::atomic<std::uint64_t> trace_hash{0};  ///< of the trial so far, if published
    std::atomic<bool> has_defect{false};       ///< a PARTITA_ASSERT has failed
    std::atomic<int> awaited{0};               ///< see detail::expect_process()
    std::array<char, 256> shortage{};          ///< its cause, if one has ended the worker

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

/// How the real computer has kept a trial from its end.
enum class hindrance : std::uint8_t {
    none,
    shortage,  ///< it has refused a process, a descriptor or memory, or has killed the worker
    blocked,   ///< the trial waits for something real
    stopped,
};

/// How a worker ended.
struct worker_end {
    std::string kind;        ///< "signal SIGSEGV", "exit 3", "hang", "garbled reply"
    bool is_defect = false;  ///< of Partita, which the worker has described on standard error
    /// With one, the end says nothing about the trial; see prepare_repetition().
    engine::hindrance hindrance = hindrance::none;
    std::string cause{};  ///< of the hindrance, with its remedy

    [[nodiscard]] bool is_hindered() const { return hindrance != hindrance::none; }
};

[[nodiscard]] worker_end shortage_end(std::string cause);

/// Call when a hindrance has ended an attempt at a trial. Returns if there should be another one,
/// and otherwise calls interruptions::stop_for(), which throws. `attempts` begins at 0. A repeated
/// shortage first lowers `*jobs`, because the other workers may be its cause.
void prepare_repetition(const worker_end&, unsigned& attempts, std::size_t* jobs = nullptr,
                        const schedule* trial = nullptr);

/// For the handler of a fatal signal in a worker. Ends it with a shortage if the crash follows an
/// allocation that the computer has refused.
void end_if_short_of_memory();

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
    /// The reason to kill the worker, if it has made no progress for too long. It is a hang only if
    /// its processes have computed for `watchdog`, and otherwise a hindrance.
    [[nodiscard]] std::optional<worker_end> overdue(std::chrono::milliseconds watchdog);
    /// The maximum interval between calls to overdue(), in milliseconds.
    [[nodiscard]] static int slice_ms(std::chrono::milliseconds watchdog);
    /// Kills the worker and returns `reason`, unless it had already ended.
    [[nodiscard]] worker_end kill_for(worker_end reason);
    /// Reaps the worker after its pipe has closed.
    [[nodiscard]] worker_end collect();

   private:
    [[nodiscard]] int wait_for_status();
    [[nodiscard]] worker_end end_of(int status) const;

    pid_t process_ = -1;
    pipe_end pipe_;
    heartbeat* pulse_ = nullptr;
    std::uint64_t beats_seen_ = 0;
    std::chrono::steady_clock::time_point seen_at_;
    stall_meter stall_;
};

/// Runs one worker and reads its frames until it ends.
class worker_talk {
   public:
    worker_talk(const worker::life& body, std::chrono::milliseconds watchdog,
                std::chrono::steady_clock::time_point deadline =
                    std::chrono::steady_clock::time_point::max());

    /// Returns the next frame, valid until the next call. Returns nullopt once the worker has ended
    /// and all its frames have been read. Throws interrupted at the deadline, and soon after a
    /// signal.
    [[nodiscard]] std::optional<std::span<const std::byte>> next();
    /// Requires: next() returned nullopt.
    [[nodiscard]] const worker_end& end() const { return *end_; }

   private:
    void wait();
    void finish(worker_end);

    std::optional<worker> worker_;  // empty if it could not be started
    std::chrono::milliseconds watchdog_;
    std::chrono::steady_clock::time_point deadline_;
    frame_buffer incoming_;
    std::optional<worker_end> end_;
};

/// Calls a function in a new worker. Returns its result, or how the worker ended.
template <typename Answer>
[[nodiscard]] tl::expected<Answer, worker_end> try_in_worker(const std::function<Answer()>& body,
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

/// The same, but the end has no hindrance; see prepare_repetition().
template <typename Answer>
[[nodiscard]] tl::expected<Answer, worker_end> call_in_worker(const std::function<Answer()>& body,
                                                              std::chrono::milliseconds watchdog) {
    for (unsigned attempts = 0;;) {
        tl::expected<Answer, worker_end> answer = try_in_worker<Answer>(body, watchdog);
        if (answer || !answer.error().is_hindered()) return answer;
        prepare_repetition(answer.error(), attempts);
    }
}

/// Converts the death of a worker to a violation. Requires: it has no hindrance.
[[nodiscard]] violation violation_of(const worker_end&, std::chrono::milliseconds watchdog);

/// Converts an exception from a property or a model's condition to a violation.
[[nodiscard]] violation violation_of(const std::exception&);

}  // namespace partita::engine
