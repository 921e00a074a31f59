#include <partita/workers/worker.hpp>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <iostream>
#include <new>
#include <system_error>
#include <thread>
#include <utility>

#include <partita/runtime/worker_process.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/sim/progress.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/legible.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

/// Time allowed for a process to exit after closing its pipe.
constexpr int exit_wait_ms = 1'000;

/// Set in a worker process.
heartbeat* own_pulse = nullptr;

heartbeat* map_heartbeat() {
    void* const page =
        mmap(nullptr, sizeof(heartbeat), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) {
        throw std::system_error(errno, std::generic_category(),
                                "cannot share memory with a worker process");
    }
    return new (page) heartbeat;
}

void reset_signals() {
    for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
    // A write to a closed pipe must not count as a failure of the application.
    signal(SIGPIPE, SIG_IGN);
    // A terminal signals the whole process group, but the parent decides when workers end.
    signal(SIGINT, SIG_IGN);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
}

void redirect_output() {
    dup2(STDERR_FILENO, STDOUT_FILENO);
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (nothing < 0) return;
    dup2(nothing, STDIN_FILENO);
    if (nothing > STDERR_FILENO) close(nothing);
}

void dump_no_core() {
    rlimit limit{};
    getrlimit(RLIMIT_CORE, &limit);
    limit.rlim_cur = 0;
    setrlimit(RLIMIT_CORE, &limit);
    // A core_pattern that pipes to a program ignores the limit.
    prctl(PR_SET_DUMPABLE, 0);
}

/// If the application calls exit(), skips the parent's atexit() handlers and global destructors.
/// This handler is registered last, so it runs first.
void exit_immediately(int status, void*) {
    std::fflush(nullptr);
    _exit(status);
}

void prepare_for_trials(heartbeat& pulse) {
    reset_signals();
    dump_no_core();
    progress_counter = &pulse.beats;
    is_worker_process = true;
    own_pulse = &pulse;
    detail::defect_handler = [] { own_pulse->has_defect = true; };
}

[[noreturn]] void run_child(const worker::life& body, worker_role role, pipe_end pipe,
                            heartbeat& pulse, pid_t parent) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(0);  // the parent died before prctl
    if (role == worker_role::trials) prepare_for_trials(pulse);
    close_ends_of_parent();
    redirect_output();
    on_exit(&exit_immediately, nullptr);
    try {
        body(pipe, pulse);
    } catch (const std::exception& error) {
        std::fprintf(stderr, "partita: a worker process failed: %s\n",
                     legible(error.what()).c_str());
        _exit(EXIT_FAILURE);
    }
    _exit(0);
}

bool sent_from_outside(int number) {
    return number == SIGKILL || number == SIGTERM || number == SIGINT || number == SIGHUP ||
           number == SIGQUIT;
}

std::string signal_text(int number) {
    const char* const name = sigabbrev_np(number);
    return name == nullptr ? "signal " + std::to_string(number) : std::string("signal SIG") + name;
}

worker_end end_of(int status) {
    if (WIFSIGNALED(status)) {
        return {signal_text(WTERMSIG(status)), sent_from_outside(WTERMSIG(status))};
    }
    return {"exit " + std::to_string(WEXITSTATUS(status)), false};
}

}  // namespace

worker::worker(const life& body, worker_role role) {
    pipe_pair ends = make_pipe();
    pulse_ = map_heartbeat();
    // Otherwise buffered output would be written twice.
    std::cout.flush();
    std::fflush(nullptr);
    const pid_t parent = getpid();
    process_ = fork();
    if (process_ == 0) run_child(body, role, std::move(ends.workers), *pulse_, parent);
    if (process_ < 0) {
        const int code = errno;
        munmap(pulse_, sizeof(heartbeat));
        throw std::system_error(code, std::generic_category(), "cannot start a worker process");
    }
    pipe_ = std::move(ends.ours);
    expect();
}

worker::~worker() {
    if (process_ > 0) {
        kill(process_, SIGKILL);
        (void)wait_for_status();
    }
    munmap(pulse_, sizeof(heartbeat));
}

int worker::wait_for_status() {
    int status = 0;
    // If SIGCHLD is ignored, the status is lost.
    if (TEMP_FAILURE_RETRY(waitpid(process_, &status, 0)) < 0) status = 0;
    process_ = -1;
    return status;
}

void worker::expect() {
    seen_at_ = std::chrono::steady_clock::now();
    stalled_ = std::chrono::steady_clock::duration{0};
}

bool worker::overdue(std::chrono::milliseconds watchdog) {
    const auto now = std::chrono::steady_clock::now();
    // Cap the time during which this process was stopped or the machine suspended.
    const auto longest = 2 * std::chrono::milliseconds(slice_ms(watchdog));
    const auto elapsed = std::min<std::chrono::steady_clock::duration>(now - seen_at_, longest);
    seen_at_ = now;
    const std::uint64_t beats = pulse_->beats.load(std::memory_order_acquire);
    const bool is_stalled = beats == beats_seen_ && beats < partita::detail::unwatched_scope::unit;
    stalled_ = is_stalled ? stalled_ + elapsed : std::chrono::steady_clock::duration{0};
    beats_seen_ = beats;
    return stalled_ >= watchdog;
}

int worker::slice_ms(std::chrono::milliseconds watchdog) {
    return static_cast<int>(std::clamp<std::int64_t>(watchdog.count() / 8, 1, 250));
}

worker_end worker::kill_for(const std::string& kind) {
    kill(process_, SIGKILL);
    const int status = wait_for_status();
    const bool was_running = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
    return was_running ? worker_end{kind, false} : end_of(status);
}

worker_end worker::collect() {
    // A process closes its descriptors shortly before it can be reaped.
    for (int waited = 0; waited < exit_wait_ms; ++waited) {
        int status = 0;
        const pid_t found = waitpid(process_, &status, WNOHANG);
        if (found != 0) {
            process_ = -1;
            if (pulse_->has_defect) return {.kind = "defect of Partita", .is_defect = true};
            return end_of(found < 0 ? 0 : status);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return kill_for("connection closed");
}

// ---- reading frames ----------------------------------------------------------------------------

std::optional<std::span<const std::byte>> worker_talk::next() {
    for (;;) {
        if (const auto frame = incoming_.next()) return frame;
        if (end_) return std::nullopt;
        wait();
    }
}

void worker_talk::wait() {
    if (interruptions::is_overdue()) throw interrupted();
    if (std::chrono::steady_clock::now() >= deadline_) throw interrupted("out of time");
    pollfd place{worker_.pipe().descriptor(), POLLIN, 0};
    const int ready = poll(&place, 1, worker::slice_ms(watchdog_));
    if (ready > 0 && worker_.pipe().read_some(incoming_.incoming()) == pipe_end::passage::closed) {
        return finish(worker_.collect());
    }
    if (worker_.overdue(watchdog_)) finish(worker_.kill_for("hang"));
}

void worker_talk::finish(worker_end end) {
    while (worker_.pipe().read_some(incoming_.incoming()) == pipe_end::passage::some) {
    }
    end_ = std::move(end);
}

violation violation_of(const worker_end& end, std::chrono::milliseconds watchdog) {
    if (end.is_defect) {
        return {"no failures", end.kind,
                "the trial ended at a defect of Partita, not of the system under test; standard "
                "error has the details to report"};
    }
    const std::string limit = to_text(std::chrono::nanoseconds(watchdog));
    const std::string cause = end.kind == "hang" ? "made no progress for " + limit + " of real time"
                                                 : "ended with " + end.kind;
    return {"no failures", end.kind, "the process that ran the trial " + cause};
}

violation violation_of(const std::exception& error) {
    return {"no failures", "exception", std::string("outside all nodes: ") + error.what()};
}

}  // namespace partita::engine
