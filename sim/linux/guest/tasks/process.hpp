#pragma once

#include <signal.h>
#include <sys/resource.h>
#include <sys/ucontext.h>

#include <array>
#include <bitset>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "credentials.hpp"
#include "vector_state.hpp"
#include "waiting.hpp"

// Threads and processes.
namespace partita::guest {

// Defined in higher folders. A process only owns them.
class descriptor_table;
struct file_context;
class address_space;
struct program_image;

struct process;
struct thread;

inline constexpr int signal_max = 64;
using signal_set = std::uint64_t;
constexpr signal_set signal_bit(int signal) { return signal_set{1} << (signal - 1); }

/// The argument of rt_sigaction.
struct signal_action {
    long handler = 0;
    unsigned long flags = 0;
    long restorer = 0;
    signal_set mask = 0;
};

struct pending_signals {
    signal_set set = 0;
    std::vector<siginfo_t> queue;  ///< in the order of arrival
};

/// A real process. It carries one address space, and runs the threads that use it.
struct carrier {
    enum : int { waits, has_turn, must_fork };

    int order = waits;       ///< a real futex
    bool is_forked = false;  ///< false until the scheduler has created the real process
    int real_id = 0;         ///< only on a machine that is debugged, once a thread has run in it
};

/// A system call as a value. Only calls/trap.cpp reads one from registers.
struct call_request {
    long number = -1;
    std::array<long, 6> arguments{};
};

/// A system call and its state across its attempts. The request stays until the next call begins.
struct call_state : call_request {
    bool is_active = false;
    bool is_retry = false;          ///< it has blocked before
    bool is_ended_by_stop = false;  ///< it gets no further attempt when the process continues
    interruption on_signal = interruption::fails;
    long blocked_since = 0;  ///< valid if `is_retry`
    long deadline = never;
    bool is_date = false;  ///< `deadline` is a wall time
    /// What earlier attempts have done, such as bytes written; 0 at first. If it is positive, a
    /// handler or a stop ends the call with this result instead of -EINTR.
    long progress = 0;
    /// For any other state. It is destroyed when the call ends.
    std::shared_ptr<void> scratch;
    /// The descriptions that the call has looked up. They stay open until it ends, even if another
    /// thread closes or reuses their numbers.
    std::vector<std::pair<int, std::shared_ptr<void>>> descriptors;
    std::string path;          ///< for the trace of calls: the file that it names
    std::uint32_t digest = 0;  ///< for the trace of calls: of the bytes that it transferred
};

/// Wakes a thread when a wait queue reports one of its events.
struct thread_waiter final : waiter {
    thread_waiter(thread& sleeper, unsigned wanted) : target(sleeper), events(wanted) {}
    void on_wake(unsigned reported) override;
    void on_close() override { on_wake(all_events); }
    thread& target;
    unsigned events;
};

struct thread_alarm final : timer {
    explicit thread_alarm(thread& sleeper) : target(sleeper) {}
    void on_expiry() override;
    thread& target;
};

/// Detects a loop that polls without waiting; see scheduler.cpp.
struct polling_state {
    /// Brent's search for a cycle among the calls that found nothing to do.
    struct cycle_search {
        std::pair<long, long> marked_call{-1, 0};  ///< its number and its first argument
        long steps = 0;                            ///< since the mark was set or met
        long steps_max = 0;
    } cycle;
    long clock_reads = 0;        ///< since its last pause
    long work_pauses = 0;        ///< in what may be work, since its last wait or progress
    long weight = 0;             ///< of its recent calls that found nothing to do
    bool has_polled = false;     ///< since its last wait or pause
    long pause = millisecond;    ///< the length of its next pause
    long paused_since = never;   ///< `never` unless it is paused
    std::uint64_t activity = 0;  ///< the node's count of activity when `weight` was last valid
};

/// A thread at the site of a loop, since its last system call; see sites/loops.cpp.
struct spin_state {
    long visits = 0;     ///< since its last pause
    long since = never;  ///< when it was first paused in this state
    std::uint64_t paused_state = 0;
    /// Brent's search for a cycle among its states.
    std::uint64_t marked_state = 0;
    long steps = 0;
    long steps_max = 0;
    /// The node's count of possible changes of memory when the thread last went round its loop.
    std::uint64_t changes_seen = 0;
    bool is_pause_reported = false;  ///< with protocol::work_paused

    /// The two rounds of its loop after a pause, executed in single steps.
    struct traced_turn {
        static constexpr std::size_t address_classes = 512;

        bool is_active = false;
        bool is_complete = false;
        std::size_t round = 0;
        long steps = 0;  ///< of this round
        /// For each round, the addresses of its instructions modulo `address_classes`.
        std::array<std::bitset<address_classes>, 2> paths{};
    } turn;
};

/// A thread whose last calls were all waits for one lock; see memory/futex.cpp.
struct contention_state {
    long word = 0;  ///< the address of the lock's futex
    long losses = 0;
};

/// A thread that has stopped at a breakpoint.
struct breakpoint_stop {
    long address = 0;  ///< 0: it has not
    /// The operand that the instruction has already read, if it stalls before its write.
    long operand = 0;
    std::uint64_t value = 0;
    std::size_t bytes = 0;
};

/// What the guest kernel does for a process while that continues; see async/operation.hpp. It has a
/// thread of its own, a *worker*, which the scheduler runs but no program sees.
class background_work {
   public:
    virtual ~background_work() = default;
    /// Does the next step. Requires: its worker is current.
    virtual void advance() = 0;
    /// Ends it and removes it from its process, which is about to lose its memory.
    virtual void abandon() = 0;

    /// The top of the submitter's stack at the submission, if positions are reported.
    std::string stack;
    std::uint64_t earlier_calls = 0;  ///< that had ended at the submission
};

struct thread {
    enum class phase { runnable, waiting, stopped, exited };

    int id = 0;
    unsigned number = 0;  ///< from 1, in the order of creation; 0 outside the node's program
    process* owner = nullptr;
    background_work* work = nullptr;  ///< set for a worker, which has the id of its submitter
    phase state = phase::waiting;
    std::string name;
    processor::register_set registers{};
    vector_state vector_registers;
    long thread_pointer = 0;
    bool is_fresh_fork =
        false;               ///< it is the first thread of a copy of the memory, and has not run
    long set_at_start = 0;   ///< an address that receives the id before the thread first runs
    long clear_at_exit = 0;  ///< an address that is cleared and woken
    long robust_list = 0;
    long processor_time = 0;
    int nice = 0;
    int policy = 0;
    int priority = 0;
    int io_priority = 0;
    unsigned long affinity = ~0UL;  ///< a bit for each processor
    /// An executable that replaces the program before the thread next runs.
    std::shared_ptr<program_image> next_image;

    call_state call;
    std::list<thread_waiter> waiters;
    thread_alarm alarm{*this};
    polling_state polling;
    /// It does nothing before this time, because of a stall or the disk. Only SIGKILL ends that.
    long held_until = 0;
    bool has_started = false;  ///< it has passed the site of its start
    int tracer = 0;            ///< the process that has stopped it with ptrace
    breakpoint_stop stop;
    spin_state spin;
    contention_state contention;
    bool yields_after_call = false;
    bool has_waited = false;  ///< in a call, since it last woke a thread that waited for a lock

    signal_set mask = 0;
    /// SIGSEGV or SIGBUS while the handler of such a fault runs, and otherwise 0.
    int handled_fault = 0;
    signal_set awaited = 0;  ///< by sigtimedwait
    /// Whether it looks at the signals of its process. As on Linux, a sender selects one thread.
    bool takes_shared_signals = false;
    std::optional<signal_set> mask_after_call;
    pending_signals pending;
    stack_t signal_stack{nullptr, SS_DISABLE, 0};
};

class signal_timer;

struct process {
    int id = 0;
    int parent = 0;
    int parent_thread = 0;  ///< its exit sends `parent_death_signal`
    int group = 0;
    int session = 0;
    unsigned job = 0;
    std::string name;  ///< of the program, for reports
    std::string executable;
    guest::credentials credentials;
    std::array<rlimit, RLIM_NLIMITS> limits{};
    std::vector<thread*> threads;  ///< that have not exited, by age
    std::vector<int> children;     ///< by age

    std::shared_ptr<guest::carrier> carrier;
    std::shared_ptr<address_space> memory;
    std::shared_ptr<descriptor_table> descriptors;
    std::shared_ptr<file_context> files;  ///< the working directory, the root and the umask
    /// Changes to semaphores that are undone at the exit.
    std::shared_ptr<void> semaphore_undo;
    std::list<std::shared_ptr<background_work>> operations;  ///< that have not ended, by age

    std::array<signal_action, signal_max + 1> actions{};
    pending_signals pending;
    wait_queue signal_arrivals;
    /// By id. The timers of setitimer have negative ids.
    std::map<int, std::shared_ptr<signal_timer>> timers;
    int exit_signal = SIGCHLD;
    int parent_death_signal = 0;
    bool is_subreaper = false;
    bool is_dumpable = true;
    bool has_no_new_privileges = false;
    int oom_score_adjustment = 0;
    unsigned persona = 0;             ///< of personality()
    std::map<int, long> settings;     ///< by option of prctl: values that are only read back
    bool has_executed = false;        ///< has called execve since its fork
    unsigned refused_ring_flags = 0;  ///< unless it has set up a ring of io_uring since
    bool has_ignored_abort = false;   ///< only process 1 can

    // See children.hpp.
    bool is_supervised = false;
    bool is_frozen_child = false;
    bool has_waited_again = false;  ///< at a later time than `first_wait`
    long first_wait = never;
    std::uint64_t last_turn = 0;  ///< the number of the switch at which it last began to run

    bool is_stopped = false;
    int first_thread_status = 0;    ///< its status if the other threads exit one by one
    std::optional<int> status;      ///< as from wait(); set once it has exited
    std::optional<int> unreported;  ///< the status of a stop or a continuation, until wait()
    wait_queue child_changes;
    wait_queue own_changes;  ///< its execve and its exit

    long start_time = 0;
    long processor_time = 0;
    long children_time = 0;  ///< the processor time of the children that it has waited for
};

/// Requires: a system call is running.
thread& this_thread();
inline process& this_process() { return *this_thread().owner; }

/// By id, including those that have exited and have not been waited for.
std::map<int, process>& all_processes();
/// Both return null for an unknown id.
process* find_process(int id);
thread* find_thread(int id);
std::size_t thread_count();

/// The parent of the first process of a job, and of orphans. It is in all_processes() only in a
/// container, while it is the program.
inline constexpr int init_id = 1;

/// Adds a process with a new id and no threads.
process& add_process();
/// The same for the program of a container. Requires: no process has `init_id`.
process& add_init_process();
/// Adds a thread that waits until it is woken. The first thread has the id of its process.
thread& add_thread(process&);
/// Gives the thread the id of its process, whose first thread has exited.
void make_leader(thread&);
/// Both make the id unknown. The object stays valid until free_removed().
void remove_thread(thread&);
void remove_process(process&);
/// Call when no thread is current.
void free_removed();
/// Returns an id that no thread, process, group or session has.
int new_id();

}  // namespace partita::guest
