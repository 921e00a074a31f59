#pragma once

#include "../processor/facts.hpp"
#include "records.hpp"

/// Records about the sites at which the threads of the node's program can stall.
///
/// A *point* is a system call, the start of a thread, or an instruction. A *place* is a name that a
/// schedule uses; the simulator gives it a number from 1, and tells which points have it. The guest
/// kernel reports only the visits of points that have a place or are surveyed.
namespace partita::protocol {

constexpr record_kind thread_record(std::uint16_t code) { return {subject::threads, code}; }

/// The points without an instruction: two for each system call, then the start of a thread.
constexpr std::uint32_t call_point(long number, bool is_return) {
    return static_cast<std::uint32_t>(2 * number + (is_return ? 1 : 0));
}
inline constexpr std::uint32_t start_point = call_point(512, false);

/// A place that has had this many visits in one boot is not watched any longer.
inline constexpr std::uint64_t place_visits_max = 200'000;
/// A survey reports at most this many visits of instructions, and as many of other points.
inline constexpr std::uint64_t survey_visits_max = 200'000;
/// The same for a trial that draws stalls.
inline constexpr std::uint64_t drawing_visits_max = 4'096;

/// A loop that is found again gets the next level, at which its site waits 32 times as long.
inline constexpr std::uint8_t loop_levels = 3;

/// What the site of a loop does. Only real time shows whether a loop that works is finite, so its
/// site takes these kinds in this order, each in a new attempt of the trial.
enum class loop_kind : std::uint8_t {
    waits,     ///< pauses a loop that only another thread can end
    works,     ///< pauses a loop that may be finite, until the pause could decide the verdict
    unpaused,  ///< does nothing, so that a finite loop takes no time, as on a faster computer
    timed,     ///< lets the next clock read show that time has passed, for a calibration
    outlasts,  ///< pauses a loop that the watchdog has not seen end by itself
    /// Pauses it only while another thread is held up. Where work takes time, it precedes `works`.
    awaits_stall,
};

/// The general registers and the instruction pointer, in the order of ucontext_t.
using processor::position_registers;
inline constexpr std::uint8_t no_register = UINT8_MAX;

// ---- to the guest kernel ----

/// Begins the counting of visits.
struct watch_threads {
    static constexpr record_kind kind = thread_record(1);
    std::uint8_t surveys_calls = 0;      ///< and the starts of threads
    std::uint8_t surveys_generated = 0;  ///< searches generated code for atomic instructions
    std::uint8_t asks = 0;               ///< at each visit while another thread exists
    std::uint8_t has_instructions = 0;
    std::uint8_t reads_loopback = 0;  ///< see loopback_write
};

/// Precedes `watch_threads`. The guest kernel then draws a stall at the visits that it surveys.
/// Times are in nanoseconds; see stall_odds for the members.
struct draw_stalls {
    static constexpr record_kind kind = thread_record(26);
    static constexpr std::uint32_t whole = 1'024;
    std::uint64_t seed = 0;
    std::int64_t unit = 0;
    std::int64_t length_min = 0;
    std::int64_t length_max = 0;
    std::int64_t delay_max = 0;
    std::uint64_t first_visit = 0;  ///< of `first_place`, by any thread
    std::uint32_t first_place = 0;  ///< 0: it draws from the beginning
    std::uint32_t stalls_max = 0;
    std::uint32_t call_share = 0;
    std::uint32_t chance = 0;
    std::uint32_t thread_doublings = 0;
    std::uint32_t favours_first_visits = 0;
    std::uint32_t doubling_chance = 0;
    std::uint32_t is_eager = 0;
};

/// Makes the guest kernel ask about the code of the program from its start, for sites of loops.
struct watch_loops {
    static constexpr record_kind kind = thread_record(2);
};

struct name_point {
    static constexpr record_kind kind = thread_record(3);
    std::uint32_t point = 0;  ///< without an instruction
    std::uint32_t place = 0;
};

/// The guest kernel asks at this visit, counted from 1.
struct choose_visit {
    static constexpr record_kind kind = thread_record(4);
    std::uint32_t place = 0;
    std::uint32_t thread = 0;  ///< 0: the visits of all threads count
    std::uint64_t visit = 0;
};

struct code_point {
    std::uint32_t offset = 0;  ///< in its file, or in its range of generated code
    std::uint32_t place = 0;   ///< 0: none
    /// Of the operand, from the instruction's start if `base` is the instruction pointer. For
    /// generated code, the first four bytes of the instruction instead.
    std::int32_t displacement = 0;
    std::uint16_t survey_visits = 0;  ///< how many to report even without a place
    std::uint8_t is_per_thread = 0;   ///< each new thread renews `survey_visits`
    std::uint8_t first_byte = 0;
    std::uint8_t loop_level = 0;   ///< 0 unless it is the site of a loop
    std::uint8_t loop_counts = 0;  ///< the loop changes registers while it waits
    /// The memory that the instruction reads and then writes without a lock; 0 bytes if none.
    std::uint8_t operand_bytes = 0;
    std::uint8_t base = no_register;
    std::uint8_t index = no_register;
    std::uint8_t scale = 0;
    loop_kind loop = loop_kind::waits;
    std::uint8_t loop_first_thread = 0;  ///< the site pauses no thread with a lower number
};

/// Precedes the reply to `describe_code`. Data: code_point values, in ascending order.
struct code_points {
    static constexpr record_kind kind = thread_record(5);
};

// ---- to the simulator ----

/// Data: the path of an executable file; empty for generated code. Reply: its number, from 1.
struct describe_code {
    static constexpr record_kind kind = thread_record(6);
    std::int64_t file_bytes = 0;
};

/// If it `asks`, the reply is the length of a stall in nanoseconds, or 0.
struct point_visit {
    static constexpr record_kind kind = thread_record(7);
    std::int64_t drawn_stall = 0;   ///< in nanoseconds; it then asks, and the reply decides
    std::uint32_t code = 0;         ///< from `describe_code`; 0 for a point without an instruction
    std::uint32_t point = 0;        ///< or the offset of the instruction
    std::uint32_t first_bytes = 0;  ///< of an instruction in generated code
    std::uint32_t thread = 0;       ///< its number in the program, from 1
    std::uint16_t is_concurrent = 0;
    std::uint16_t asks = 0;
    std::uint32_t is_last = 0;  ///< the survey does not report later visits
};

/// An executable range of memory. Some precede each `thread_position`. Data: its file, if any.
struct code_range {
    static constexpr record_kind kind = thread_record(8);
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    std::uint64_t offset = 0;
    std::int64_t file_bytes = 0;
};

/// Belongs to the next record of a thread. Data: the top of its stack, if that can be read.
struct thread_position {
    static constexpr record_kind kind = thread_record(9);
    std::uint64_t registers[position_registers] = {};
};

/// Follows a stall, and its position unless the trial draws stalls. Data: the thread's name.
struct thread_stalled {
    static constexpr record_kind kind = thread_record(10);
    std::uint32_t thread = 0;
    std::uint32_t splits_access = 0;  ///< it stalls between the read and the write of its operand
};

/// A thread runs a loop without system calls. The guest kernel does not continue.
struct loop_found {
    static constexpr record_kind kind = thread_record(11);
    std::uint32_t thread = 0;
    std::uint32_t first_bytes = 0;      ///< of the instruction at its position
    std::uint8_t counts = 0;            ///< see code_point::loop_counts
    std::uint8_t is_hang = 0;           ///< a site would not help
    std::uint8_t is_waiting = 0;        ///< only a change of memory can end the loop
    loop_kind site = loop_kind::waits;  ///< what the next attempt needs
};

/// A site begins to add time to a loop that may be finite. Follows the thread's position.
struct work_paused {
    static constexpr record_kind kind = thread_record(24);
    std::uint32_t thread = 0;
    std::uint32_t is_tentative = 0;  ///< the site has the kind `works`
};

/// The thread has left a loop of the kind `outlasts` while it was paused in it, so it was waiting.
struct work_released {
    static constexpr record_kind kind = thread_record(25);
    std::uint32_t thread = 0;
};

/// A thread has been computing for some real time. Tells the watchdog that the node is alive.
struct still_computing {
    static constexpr record_kind kind = thread_record(12);
};

/// Data: the names of the program and the thread, and what the thread waits on, each followed by a
/// null byte.
struct thread_wait {
    static constexpr record_kind kind = thread_record(13);
    std::int64_t call = 0;   ///< -1 if it is not blocked in a call
    std::int64_t since = 0;  ///< when the call blocked, on the monotonic clock
    std::uint32_t thread = 0;
    std::uint32_t holder = 0;  ///< the thread that holds the mutex for which it waits, or 0
    std::uint32_t has_timeout = 0;
    std::uint32_t awaits_input = 0;  ///< something outside the program can end the wait
    std::uint64_t awaits_turn = 0;   ///< it could run, but another thread does
};

/// The preceding `thread_wait` records form a cycle of mutexes.
struct mutex_cycle {
    static constexpr record_kind kind = thread_record(14);
};

/// The thread's process dies of SIGSEGV or a similar signal. Data: the name of the process.
struct thread_crashed {
    static constexpr record_kind kind = thread_record(15);
    std::int32_t signal = 0;
};

// ---- the body of a test ----

/// Data: a text. Asks for `body_begun` when the node's program first writes it.
struct await_body {
    static constexpr record_kind kind = thread_record(40);
};

/// To the simulator. Records about sites and seeds precede the reply, so that all trials share what
/// the program has done until then.
struct body_begun {
    static constexpr record_kind kind = thread_record(41);
};

// ---- connections within the machine ----

/// To the simulator. Data: what a thread of the program has written to a TCP socket of the same
/// machine; empty if that is too long. The reply is the length of a stall, or 0.
struct loopback_write {
    static constexpr record_kind kind = thread_record(42);
    std::uint32_t connection = 0;  ///< its number on this machine
    std::uint32_t thread = 0;
    std::uint32_t bytes = 0;
    std::uint16_t server_port = 0;
    std::uint16_t is_of_client = 0;
};

/// May precede that reply.
struct loopback_fault {
    static constexpr record_kind kind = thread_record(43);
    std::int64_t delay = 0;         ///< of all its bytes, in nanoseconds
    std::uint32_t first_bytes = 0;  ///< unless 0, the others arrive a little later
    std::uint32_t resets = 0;       ///< both ends see a reset in place of the bytes
};

// ---- the stacks that a runtime prints ----

/// Selects one stall, counted from 1, at which the program does not continue.
struct await_dump {
    static constexpr record_kind kind = thread_record(44);
    std::uint32_t stall = 0;
};

/// To the simulator, after the position of that stall's thread. The reply is 0 if nothing can be
/// printed, `dump_by_signal`, or the address of a function that takes an empty text.
struct choose_dump {
    static constexpr record_kind kind = thread_record(45);
};
inline constexpr long dump_by_signal = 1;  ///< SIGABRT

/// Data: what the thread then writes to standard error.
struct dump_text {
    static constexpr record_kind kind = thread_record(46);
};

struct dumped_thread {
    std::uint64_t pointer = 0;  ///< its thread pointer, which is its pthread_t
    std::uint64_t number = 0;
};

/// Data: a dumped_thread for each thread of the process. The guest kernel does not continue.
struct dump_ended {
    static constexpr record_kind kind = thread_record(47);
    std::uint32_t thread = 0;  ///< that would have stalled
};

// ---- coverage ----

/// Makes the guest kernel ask about each file that any job executes.
struct watch_coverage {
    static constexpr record_kind kind = thread_record(32);
};

/// To the simulator. Data: the path of an executable file. Reply: its number, from 1.
struct describe_coverage {
    static constexpr record_kind kind = thread_record(33);
    std::int64_t file_bytes = 0;  ///< 0: it is no file of the real machine
};

/// Precedes that reply. Data: offsets of instructions in the file, as ascending uint32_t.
struct file_offsets {
    static constexpr record_kind kind = thread_record(34);
};

/// To the simulator: the machine executes one of these instructions for the first time.
struct point_entered {
    static constexpr record_kind kind = thread_record(35);
    std::uint32_t file = 0;
    std::uint32_t offset = 0;
};

// ---- instructions whose result depends on the computer ----

/// To the simulator. Data: the path of an executable file. The `file_offsets` of each
/// processor::uncontrolled_byte precede the reply.
struct describe_uncontrolled {
    static constexpr record_kind kind = thread_record(36);
    std::int64_t file_bytes = 0;
};

/// These records must not count as work, on which the decisions of a search depend.
inline bool is_bookkeeping(const record& next) {
    return next.is<point_entered>() || next.is<describe_coverage>() ||
           next.is<describe_uncontrolled>();
}

}  // namespace partita::protocol
