#pragma once

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "protocol.hpp"

/// The guest kernel: a small Linux that answers a program's system calls inside its process. See
/// docs/decisions/0013-a-kernel-inside-the-process.md.
///
/// This code runs in a signal handler with the program's thread pointer, so it has no C library,
/// exceptions or static constructors. The heap is shared by all processes of a node; global
/// variables are per process.
namespace partita::guest {

inline constexpr long page_bytes = 4096;
inline constexpr long kernel_address = 0x6000'0000'0000;  ///< the program has all memory below
inline constexpr long heap_address = kernel_address + (1 << 20);
inline constexpr long stack_top = 0x2000'0000'0000;
inline constexpr long stack_bytes = 8 << 20;
inline constexpr long millisecond = 1'000'000;
inline constexpr long second = 1'000'000'000;
inline constexpr int descriptors_max = 16384;
inline constexpr int user_id = 1000;

/// The result of a call that must wait. It is repeated from the start when its thread wakes.
inline constexpr long blocked = INT64_MIN;

template <typename Target, typename Source>
Target as(Source value) {
    return (Target)value;  // NOLINT(performance-no-int-to-ptr): registers hold pointers
}
extern "C" long real_call(long, long, long, long, long, long, long);
/// Calls the real kernel. Like every call here, returns a negative errno on failure.
template <typename... Arguments>
long real(long number, Arguments... arguments) {
    const long words[6] = {as<long>(arguments)...};
    return real_call(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

// ---- state ----

/// An open file description. read() and write() return -EAGAIN instead of waiting.
struct description {
    enum class category { other, file, socket, epoll, timer };
    virtual ~description() = default;
    virtual long read(std::span<char>) { return -EINVAL; }
    virtual long write(std::string_view) { return -EINVAL; }
    virtual unsigned events() { return POLLIN | POLLOUT; }
    /// Wakes the threads that wait for descriptors, and is an edge for epoll.
    void notify();

    category kind = category::other;
    unsigned mode = 0600;
    int flags = O_RDWR;
    long edges = 0;
    ino_t identity = 0;
};
struct descriptor {
    std::shared_ptr<description> target;
    bool closes_on_exec = false;
};

struct timer {
    long deadline = never;
    long interval = 0;
    int clock = CLOCK_MONOTONIC;
    int signal = SIGALRM;
    sigval signal_value{};
    /// Returns the number of expirations since the last call.
    long expire();
    long set(int flags, const itimerspec* value, itimerspec* old_value);
};

struct signal_action {
    long handler = 0;
    unsigned long flags = 0;
    long restorer = 0;
    std::uint64_t mask = 0;
};

struct process {
    int id = 0;
    int parent = 0;
    int group = 0;
    std::uint64_t pending = 0;                ///< signals that all threads block
    std::map<int, siginfo_t> signal_details;  ///< of pending signals
    std::optional<int> status;                ///< set once it has exited
    std::string directory;
    std::string executable;
    std::map<int, descriptor> descriptors;
    std::array<signal_action, 65> actions{};
    std::map<int, timer> timers;  ///< 0 is that of alarm()
};

struct thread {
    int id = 0;
    process* owner = nullptr;
    std::array<greg_t, NGREG> registers{};
    std::string vector_registers;
    long thread_pointer = 0;
    int* clear_on_exit = nullptr;
    bool exited = false;

    bool in_call = false;
    bool is_retry = false;  ///< the current call has been blocked before
    bool waits = false;
    bool watches = false;      ///< any change of a descriptor or process ends the wait
    bool restartable = false;  ///< SA_RESTART applies to the current call
    long deadline = never;
    const void* futex = nullptr;
    /// What a blocked call waits for; another thread may reuse its number.
    std::shared_ptr<description> awaited_file;
    bool has_polled = false;  ///< since its last wait or pause
    long polling = 0;         ///< the weight of its recent calls that found nothing to do
    long pause = millisecond;

    std::uint64_t mask = 0;
    std::uint64_t pending = 0;
    std::uint64_t awaited = 0;  ///< by sigtimedwait
    std::optional<std::uint64_t> mask_after_call;
    stack_t signal_stack{nullptr, SS_DISABLE, 0};
};

struct inode;
struct socket_end;
struct timer_file;

struct kernel {
    char* heap_end = nullptr;
    std::array<void*, 32> free_blocks{};  ///< by size class
    bool is_shared = false;
    int running = 0;  ///< the id of the one process that may run

    std::map<int, process> processes;
    std::map<int, thread> threads;
    thread* current = nullptr;
    int last_id = 0;
    ino_t last_identity = 1UL << 31;  ///< above the numbers of files
    long slice = 0;                   ///< calls since the last switch of threads
    long calls = 0;                   ///< since the node was last quiescent

    long now = 0;  ///< monotonic; slightly ahead of `simulator_time`
    long simulator_time = 0;
    long wall_offset = 0;
    std::uint64_t random = 0;
    std::vector<timer_file*> timer_files;

    std::string outgoing;
    std::size_t bytes_printed = 0;  ///< since the program last waited
    std::string incoming;
    std::vector<std::string> limits;
    bool is_snapshot = false;  ///< has not yet been assigned to a trial
    bool traces_calls = false;
    std::string call_path;
    std::uint32_t call_digest = 0;

    std::string home;  ///< the first working directory
    /// The node's changes to the machine's files, by absolute path. Null marks a removed file.
    std::map<std::string, std::shared_ptr<inode>> files;
    std::string host_name = "localhost";
    std::vector<std::string> hosts;
    std::uint32_t address = first_address;
    std::vector<socket_end*> sockets;
    std::uint32_t last_port = 0;
    std::shared_ptr<description> input;
};
inline kernel& state() { return *as<kernel*>(heap_address); }
inline thread& this_thread() { return *state().current; }
inline process& this_process() { return *this_thread().owner; }

// ---- the table of system calls ----

struct call_handler {
    long (*invoke)(void (*)(), const long*) = nullptr;
    void (*function)() = nullptr;
};
extern std::array<call_handler, 512> handlers;

template <typename Result, typename... Arguments>
void set_handler(std::size_t number, Result (*function)(Arguments...)) {
    handlers[number].function = as<void (*)()>(function);
    handlers[number].invoke = [](void (*target)(), const long* words) -> long {
        return [&]<std::size_t... Index>(std::index_sequence<Index...>) {
            return as<Result (*)(Arguments...)>(target)(as<Arguments>(words[Index])...);
        }
        (std::index_sequence_for<Arguments...>{});
    };
}
/// Answers a system call with a function of its arguments. A call without one is refused.
void on(std::size_t number, auto function) { set_handler(number, +function); }
void on(std::initializer_list<std::size_t> numbers, auto function) {
    for (const std::size_t number : numbers) on(number, function);
}
void add_descriptor_calls();
void add_file_calls();
void add_machine_calls();
void add_memory_calls();
void add_poll_calls();
void add_process_calls();
void add_signal_calls();
void add_socket_calls();
void add_time_calls();

// ---- heap.cpp ----
void create_heap();
/// Chooses whether a forked process shares the heap or gets a copy.
void share_heap(bool shared);

// ---- control.cpp ----
void send(const record&, std::string_view data = {});
/// Sends a record and applies the simulator's records up to `run` or `reply`. Returns its number.
long ask(const record&, std::string_view data = {});
long receive();
/// Ends the part of the start that all trials share. Call before creating state that a fork does
/// not copy.
void leave_snapshot();
/// Forks as a child of the simulator that dies with it.
long fork_process(long flags);
void report_limit(const std::string& text);
/// Ends the trial as inconclusive.
[[noreturn]] void refuse(std::string_view reason, long call = -1);

// ---- scheduler.cpp ----
void start_trapping();
/// Ends the current call with an error. Does not run destructors.
[[noreturn]] void fail_call(int error);
/// Abandons the current call in a new process, and waits until one of its threads may run.
[[noreturn]] void begin_process(int id);
/// Returns `blocked`, or `timeout_result` once the deadline of the call's first attempt has passed.
long wait_until(long deadline, long timeout_result);
/// Like wait_until, but the call is also repeated after each change of a descriptor or process.
long watch_until(long deadline, long timeout_result);
void wake_watchers();
/// Records that a call found nothing to do; a thread that only makes such calls is paused.
void count_empty_poll();

// ---- time.cpp ----
long read_clock(int clock);
long nanoseconds(const timespec&);
/// The monotonic deadline of a relative or absolute timeout; null is `never`.
long deadline_after(const timespec*);
long deadline_at(int clock, const timespec*);
/// Fires the timers that are due and returns the next deadline.
long fire_timers();

// ---- signals.cpp, processes.cpp ----
void raise_in(thread&, int signal);
/// Returns the signal's details, for the caller to complete.
siginfo_t& raise_in(process&, int signal);
/// Removes a pending signal.
siginfo_t take_signal(thread&, int signal);
/// Sets the signal mask until the current call ends, unless `mask` is null.
void mask_during_call(const std::uint64_t* mask);
/// Returns the signal that the thread must handle next, or 0.
int next_signal(thread&);
/// Enters the program's handler, or ends the process.
void deliver_signal(thread&, const siginfo_t&);
void end_process(int status);

// ---- machine.cpp ----
std::uint64_t next_random();
long fill_random(std::span<char>);
/// The content of a file that describes the simulated machine, such as /etc/hosts.
std::optional<std::string> machine_file(const std::string& path);

// ---- descriptors.cpp ----
/// Fails the call if the descriptor is not open.
const std::shared_ptr<description>& description_of(int number);
template <typename Kind>
Kind& description_of(int number, int error_if_other) {
    description& target = *description_of(number);
    if (target.kind != Kind::own_kind) fail_call(error_if_other);
    return static_cast<Kind&>(target);
}
/// Returns the lowest free number. Applies O_CLOEXEC and O_NONBLOCK.
long add_descriptor(std::shared_ptr<description>, int flags, int least = 0);
/// Turns -EAGAIN into a wait if the description blocks.
long or_wait(const description&, long result, int event = POLLIN, bool nonblocking = false);
std::string gather(const iovec*, std::size_t count);
std::string buffer_for(const iovec*, std::size_t count);
long scatter(std::string_view bytes, long result, const iovec*);
/// Adds the bytes that a call transferred to its trace. Returns `result`.
long traced(const char* bytes, long result);
void open_standard_streams();

// ---- sockets.cpp ----
std::array<std::shared_ptr<description>, 2> make_pipe();
void receive_packet(const record&, std::string_view data);
long readable_bytes(description&);
/// Of a wait for POLLIN or POLLOUT that starts now.
long deadline_of(const description&, int event);

}  // namespace partita::guest
