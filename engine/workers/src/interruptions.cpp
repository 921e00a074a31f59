#include <partita/workers/interruptions.hpp>

#include <atomic>
#include <chrono>
#include <ctime>
#include <stdexcept>
#include <string_view>

#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include <partita/runtime/worker_process.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/text/shortage.hpp>

namespace partita::engine {
namespace {

volatile sig_atomic_t last_signal = 0;
volatile std::time_t last_time = 0;
volatile sig_atomic_t has_failure = 0;
/// A copy of `last_signal` that the workers of the process `signal_owner` share. May be null.
volatile sig_atomic_t* shared_signal = nullptr;
volatile pid_t signal_owner = 0;
constexpr int handled_signals[2] = {SIGINT, SIGTERM};

bool has_handlers = false;
interruptions::obstacle recorded_obstacle;

// The limits of CI systems allow a few seconds after SIGTERM. Trials get the first of them. The
// report gets its processor time however busy the computer is, unless it is blocked.
constexpr std::chrono::seconds work_time_max(2);
constexpr itimerval end_processor_time_max{.it_interval = {}, .it_value = {5, 0}};
constexpr unsigned end_seconds_max = 60;

std::atomic<std::chrono::steady_clock::time_point> first_signal_time;

/// Files are replaced atomically, the corpus has transactions, and workers die with their parent.
void end_at_once(int) {
    constexpr std::string_view text = "interrupted\n";
    [[maybe_unused]] const ssize_t count = ::write(STDERR_FILENO, text.data(), text.size());
    ::_exit(interruptions::exit_code());
}

void begin_to_end() {
    first_signal_time = std::chrono::steady_clock::now();
    // The parent of a task decides how long that may go on.
    if (signal_owner != ::getpid()) return;
    ::signal(SIGALRM, &end_at_once);
    ::alarm(end_seconds_max);
    ::signal(SIGPROF, &end_at_once);
    ::setitimer(ITIMER_PROF, &end_processor_time_max, nullptr);
}

/// timeout(1) and similar tools signal the process and then its group. Count that once. A task
/// also gets the signal from its parent, which can take any time.
void record_signal(int number) {
    const std::time_t now = ::time(nullptr);
    const bool is_second = last_signal != 0 && (number != last_signal || now > last_time + 1);
    if (is_second && signal_owner == ::getpid()) {
        ::signal(number, SIG_DFL);
        ::raise(number);
    }
    if (last_signal == 0) {
        last_time = now;
        begin_to_end();
    }
    last_signal = number;
    if (shared_signal != nullptr && signal_owner == ::getpid()) *shared_signal = number;
}

/// A fork that handles signals of its own must not use the page of its parent.
void share_signal_with_workers() {
    if (signal_owner != ::getpid()) {
        void* const page = ::mmap(nullptr, sizeof(sig_atomic_t), PROT_READ | PROT_WRITE,
                                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        shared_signal = page == MAP_FAILED ? nullptr : static_cast<sig_atomic_t*>(page);
        signal_owner = ::getpid();
    }
    if (shared_signal != nullptr) *shared_signal = 0;
}

}  // namespace

void interruptions::note_failure(bool is_found) { has_failure = is_found ? 1 : 0; }

int interruptions::exit_code() {
    constexpr int violated = 1;
    constexpr int inconclusive = 4;
    return has_failure != 0 ? violated : inconclusive;
}

void interruptions::stop_for(const std::string& cause, const std::string& trial) {
    if (!has_handlers || last_signal == 0) {
        if (!has_handlers || signal_owner != ::getpid()) throw std::runtime_error(cause);
        recorded_obstacle = {cause, trial};
        record_signal(SIGTERM);
    }
    throw interrupted();
}

const interruptions::obstacle& interruptions::first_obstacle() { return recorded_obstacle; }

interruptions::interruptions() {
    has_handlers = true;
    recorded_obstacle = {};
    partita::detail::abandonment_check = &is_overdue;
    partita::detail::work_stopper = [](const std::string& cause) { stop_for(cause, ""); };
    last_signal = 0;
    has_failure = 0;
    share_signal_with_workers();
    struct sigaction action {};
    action.sa_handler = &record_signal;  // no SA_RESTART: blocking calls must return
    sigemptyset(&action.sa_mask);
    for (int index = 0; index < 2; ++index)
        sigaction(handled_signals[index], &action, &before_[index]);
}

interruptions::~interruptions() {
    has_handlers = false;
    partita::detail::abandonment_check = nullptr;
    partita::detail::work_stopper = nullptr;
    if (last_signal != 0) {
        constexpr itimerval never{};
        ::alarm(0);
        ::setitimer(ITIMER_PROF, &never, nullptr);
    }
    for (int index = 0; index < 2; ++index)
        sigaction(handled_signals[index], &before_[index], nullptr);
}

int interruptions::came() {
    return is_worker_process && shared_signal != nullptr ? *shared_signal : last_signal;
}

bool interruptions::is_overdue() {
    return !is_worker_process && last_signal != 0 &&
           std::chrono::steady_clock::now() - first_signal_time.load() >= work_time_max;
}

void interruptions::obey() {
    const int number = last_signal;
    ::signal(number, SIG_DFL);
    ::raise(number);
    ::_exit(128 + number);
}

}  // namespace partita::engine
