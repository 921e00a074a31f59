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
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include <partita/runtime/worker_process.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/sim/progress.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/shortage.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

/// Time allowed for a process to exit after closing its pipe.
constexpr int exit_wait_ms = 1'000;

/// Set in a worker process.
heartbeat* own_pulse = nullptr;
pid_t own_process = 0;

constexpr const char* refusal_kind = "refusal";
constexpr std::string_view lack_of_memory =
    "this system refuses more memory; raise `ulimit -v`, `ulimit -d` or the container's limit on "
    "memory";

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

/// Does not allocate. If a fork of the worker ends, the worker repeats the trial itself.
[[noreturn]] void end_with_shortage(std::string_view cause) {
    if (getpid() == own_process)
        cause.copy(own_pulse->shortage.data(), own_pulse->shortage.size() - 1);
    _exit(EXIT_FAILURE);
}

bool has_limit_of_memory() {
    return std::ranges::any_of(std::array{RLIMIT_AS, RLIMIT_DATA}, [](auto resource) {
        rlimit limit{};
        return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    });
}

bool can_allocate(std::size_t bytes) {
    void* const memory =
        mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return memory != MAP_FAILED && munmap(memory, bytes) == 0;
}

/// Without a limit, Linux refuses only a single request beyond all its memory. That is a defect of
/// the application, such as a damaged length.
[[noreturn]] void on_failed_allocation() {
    constexpr std::size_t ordinary_bytes_max = std::size_t{256} << 20;
    if (has_limit_of_memory() || !can_allocate(ordinary_bytes_max))
        end_with_shortage(lack_of_memory);
    throw std::bad_alloc();
}

void on_crash(int number) {
    end_if_short_of_memory();
    raise(number);
}

/// Code in C crashes or aborts when malloc() fails.
void watch_crashes_for_memory() {
    constexpr std::size_t stack_bytes = 64 << 10;
    static std::array<std::byte, stack_bytes> stack;
    const stack_t own_stack{.ss_sp = stack.data(), .ss_flags = 0, .ss_size = stack.size()};
    sigaltstack(&own_stack, nullptr);
    struct sigaction action {};
    action.sa_handler = &on_crash;
    action.sa_flags = static_cast<int>(SA_ONSTACK | SA_RESETHAND);
    for (const int number : {SIGSEGV, SIGABRT, SIGBUS}) sigaction(number, &action, nullptr);
}

void prepare_for_trials(heartbeat& pulse) {
    reset_signals();
    dump_no_core();
    progress_counter = &pulse.beats;
    is_worker_process = true;
    own_pulse = &pulse;
    own_process = getpid();
    detail::awaited_process = &pulse.awaited;
    detail::shortage_handler = &end_with_shortage;
    std::set_new_handler(&on_failed_allocation);
    if (has_limit_of_memory()) watch_crashes_for_memory();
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
           number == SIGQUIT || number == SIGXCPU || number == SIGXFSZ;
}

std::string signal_text(int number) {
    const char* const name = sigabbrev_np(number);
    return name == nullptr ? "signal " + std::to_string(number) : std::string("signal SIG") + name;
}

worker_end end_by_signal(int number) {
    worker_end end{signal_text(number)};
    if (!sent_from_outside(number)) return end;
    end.hindrance = hindrance::shortage;
    end.cause = "this system has ended the process of a trial with " + end.kind +
                "; it may lack memory, or a limit of `ulimit` or of the container is too low";
    return end;
}

worker_end end_by_stall(stall kind, std::chrono::milliseconds watchdog) {
    if (kind == stall::computing) return {"hang"};
    const std::string limit = to_text(stall_meter::limit_of(kind, watchdog));
    if (kind == stall::stopped) {
        return {.kind = "stopped",
                .hindrance = hindrance::stopped,
                .cause = "the processes of a trial were stopped, or waited for a device, for " +
                         limit + " of real time"};
    }
    return {.kind = "blocked",
            .hindrance = hindrance::blocked,
            .cause = "a trial was blocked on the real computer for " + limit +
                     " (--watchdog), as by a real sleep, lock or read"};
}

unsigned attempts_max(hindrance kind) {
    constexpr unsigned after_shortage = 4;
    constexpr unsigned after_block = 2;
    // What has stopped the processes will probably let them continue.
    constexpr unsigned after_stop = 30;
    if (kind == hindrance::shortage) return after_shortage;
    return kind == hindrance::blocked ? after_block : after_stop;
}

}  // namespace

worker_end shortage_end(std::string cause) {
    return {.kind = refusal_kind, .hindrance = hindrance::shortage, .cause = std::move(cause)};
}

void prepare_repetition(const worker_end& end, unsigned& attempts, std::size_t* jobs,
                        const schedule* trial) {
    constexpr std::chrono::milliseconds pause(300);
    const bool is_repeated_shortage = end.hindrance == hindrance::shortage && attempts != 0;
    if (is_repeated_shortage && jobs != nullptr && *jobs > 1) {
        *jobs /= 2;
        return;
    }
    if (++attempts >= attempts_max(end.hindrance)) {
        // A limit that is too low has little to do with the trial that has met it.
        const bool names_trial = trial != nullptr && end.kind != refusal_kind;
        interruptions::stop_for(end.cause, names_trial ? to_text(with_host_names({}, *trial)) : "");
    }
    // The processes of the last attempt must end first, and other programs may free something.
    if (is_repeated_shortage) std::this_thread::sleep_for(attempts * pause);
}

void end_if_short_of_memory() {
    // A stack that cannot grow sets no errno.
    constexpr std::size_t stack_growth_bytes = 1 << 20;
    const bool has_failed = errno == ENOMEM;
    if (own_pulse != nullptr && has_limit_of_memory() &&
        (has_failed || !can_allocate(stack_growth_bytes)))
        end_with_shortage(lack_of_memory);
}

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
        throw std::system_error(code, std::generic_category(),
                                "this system refuses another process; raise `ulimit -u` or the "
                                "container's limit on processes");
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

worker_end worker::end_of(int status) const {
    if (pulse_->has_defect) return {.kind = "defect of Partita", .is_defect = true};
    if (WIFSIGNALED(status)) return end_by_signal(WTERMSIG(status));
    const std::array<char, 256>& cause = pulse_->shortage;
    if (cause.front() != 0) return shortage_end({cause.begin(), std::ranges::find(cause, 0)});
    return {"exit " + std::to_string(WEXITSTATUS(status))};
}

void worker::expect() {
    seen_at_ = std::chrono::steady_clock::now();
    stall_ = {};
}

std::optional<worker_end> worker::overdue(std::chrono::milliseconds watchdog) {
    const auto now = std::chrono::steady_clock::now();
    const std::uint64_t beats = pulse_->beats.load(std::memory_order_acquire);
    if (std::exchange(beats_seen_, beats) != beats ||
        beats >= partita::detail::unwatched_scope::unit) {
        expect();
        return std::nullopt;
    }
    // A look at all processes takes milliseconds.
    const std::chrono::milliseconds slice(slice_ms(watchdog));
    if (now - seen_at_ < slice) return std::nullopt;
    // Cap the time during which this process was stopped or the machine suspended.
    const auto elapsed =
        std::min<std::chrono::nanoseconds>(now - std::exchange(seen_at_, now), 2 * slice);
    stall_.add(read_activity(process_, pulse_->awaited.load()), elapsed);
    // On a busy computer, the worker may have done much since the counter was read.
    if (pulse_->beats.load(std::memory_order_acquire) != beats) return std::nullopt;
    const std::optional<stall> kind = stall_.overdue(watchdog);
    return kind ? std::optional(end_by_stall(*kind, watchdog)) : std::nullopt;
}

int worker::slice_ms(std::chrono::milliseconds watchdog) {
    return static_cast<int>(std::clamp<std::int64_t>(watchdog.count() / 8, 1, 250));
}

worker_end worker::kill_for(worker_end reason) {
    kill(process_, SIGKILL);
    const int status = wait_for_status();
    const bool was_running = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
    if (was_running) return reason;
    return end_of(status);
}

worker_end worker::collect() {
    // A process closes its descriptors shortly before it can be reaped.
    for (int waited = 0; waited < exit_wait_ms; ++waited) {
        int status = 0;
        const pid_t found = waitpid(process_, &status, WNOHANG);
        if (found != 0) {
            process_ = -1;
            return end_of(found < 0 ? 0 : status);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    // A process that is still exiting keeps its status, also that of an earlier SIGKILL.
    const bool is_exiting = read_activity(process_, 0).busiest != process_activity::state::asleep;
    return kill_for(is_exiting ? end_by_signal(SIGKILL) : worker_end{"connection closed"});
}

// ---- reading frames ----------------------------------------------------------------------------

worker_talk::worker_talk(const worker::life& body, std::chrono::milliseconds watchdog,
                         std::chrono::steady_clock::time_point deadline)
    : watchdog_(watchdog), deadline_(deadline) {
    try {
        worker_.emplace(body);
    } catch (const std::system_error& error) {
        end_ = shortage_end(error.what());
    }
}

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
    worker& process = worker_.value();
    pollfd place{process.pipe().descriptor(), POLLIN, 0};
    const int ready = poll(&place, 1, worker::slice_ms(watchdog_));
    if (ready > 0 && process.pipe().read_some(incoming_.incoming()) == pipe_end::passage::closed) {
        return finish(process.collect());
    }
    if (auto reason = process.overdue(watchdog_)) finish(process.kill_for(std::move(*reason)));
}

void worker_talk::finish(worker_end end) {
    while (worker_.value().pipe().read_some(incoming_.incoming()) == pipe_end::passage::some) {
    }
    end_ = std::move(end);
}

violation violation_of(const worker_end& end, std::chrono::milliseconds watchdog) {
    PARTITA_ASSERT(!end.is_hindered());
    if (end.is_defect) {
        return {"no failures", end.kind,
                "the trial ended at a defect of Partita, not of the system under test; standard "
                "error has the details to report"};
    }
    const std::string limit = to_text(std::chrono::nanoseconds(watchdog));
    const std::string cause = end.kind == "hang"
                                  ? "made no progress in " + limit + " of processor time"
                                  : "ended with " + end.kind;
    return {"no failures", end.kind, "the process that ran the trial " + cause};
}

violation violation_of(const std::exception& error) {
    return {"no failures", "exception", std::string("outside all nodes: ") + error.what()};
}

}  // namespace partita::engine
