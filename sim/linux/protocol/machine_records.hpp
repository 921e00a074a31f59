#pragma once

#include "records.hpp"

/// Records about the machine and its jobs. A job is a command that the simulator has started, with
/// all its descendants. As in a container, it ends with its first process, unless it keeps its
/// children.
namespace partita::protocol {

constexpr record_kind machine_record(std::uint16_t code) { return {subject::machine, code}; }

/// The working directory of all jobs, wherever the real one is. The four directories above it show
/// those above the real one.
inline constexpr std::string_view working_directory = "/simulated/3/2/1/here";
/// Programs report assertions through the files in this directory; see docs/programs/assertions.md.
inline constexpr std::string_view report_directory = "/run/partita";
inline constexpr std::string_view message_file = "/run/partita/sdk.jsonl";
/// Exists only for the test of a suite; see selection_wanted.
inline constexpr std::string_view selection_file = "/run/partita/test";
inline constexpr std::string_view stop_faults_file = "/run/partita/stop-faults";

// ---- to the guest kernel ----

/// Docker's resolver has further names and shuffles its answers. `all` refuses io_uring too.
enum class docker_rules : std::uint8_t { none, resolver, all };

/// The first record. Data: the real directory that `working_directory` shows.
struct configure {
    static constexpr record_kind kind = machine_record(1);
    std::uint32_t user = 0;  ///< of the node's program; see host/machine.hpp
    std::uint32_t group = 0;
    std::uint32_t real_user = 0;  ///< who runs Partita; for an image, who owns the project
    std::uint8_t traces_calls = 0;
    std::uint8_t reports_limits = 0;
    std::uint8_t is_first = 0;    ///< it sends `start_ended` when it first needs the simulator
    std::uint8_t is_patient = 0;  ///< see guest/host/machine.hpp
    std::uint32_t processors = 1;
    std::uint32_t hang_ms = 0;          ///< of real processor time without a system call
    std::int64_t memory_bytes_max = 0;  ///< of the node's program; 0: it is not measured
    std::uint16_t is_debugged = 0;      ///< see debugger_records.hpp
    docker_rules docker = docker_rules::none;
    std::uint8_t controls_instructions = 0;  ///< see guest/sites/uncontrolled.hpp
    std::uint8_t has_async_io = 0;           ///< native AIO and io_uring
    std::uint8_t has_report_symbols = 0;     ///< in the reports of a sanitizer
    std::uint8_t has_selection = 0;          ///< see selection_file
    std::uint8_t has_work_time = 0;          ///< see guest/tasks/work_time.hpp
    std::uint32_t has_ipv6_localhost = 0;
    std::uint32_t has_real_directory = 0;  ///< `working_directory` is only a link to the real path
};

/// One for each host, in the order of their numbers. Data: its name and its aliases, each followed
/// by a null byte. May also arrive later. A host takes the names from an earlier one with its name.
struct add_host {
    static constexpr record_kind kind = machine_record(2);
    std::uint32_t is_self = 0;
    std::uint32_t address = 0;       ///< IPv4
    std::uint32_t may_move = 0;      ///< others learn its address only from the resolver
    std::uint32_t docker_names = 0;  ///< this many of its last names are only for Docker's resolver
};

struct set_seed {
    static constexpr record_kind kind = machine_record(3);
    std::uint64_t random = 0;   ///< for random bytes; differs between incarnations
    std::uint64_t listing = 0;  ///< for the order of directories; constant within a trial
};

/// Lets the threads run until all of them wait. Both times are in nanoseconds.
struct run {
    static constexpr record_kind kind = machine_record(4);
    std::int64_t monotonic = 0;  ///< since the machine's boot
    std::int64_t wall = 0;       ///< since 1970
};

/// Data: the executable, the arguments and the variables, each followed by a null byte.
struct start_job {
    static constexpr record_kind kind = machine_record(5);
    std::uint32_t job = 0;
    std::uint32_t arguments = 0;
    std::uint32_t is_program = 0;  ///< only the threads of the node's program have sites
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    /// Unless 0, the process belongs to this running job, and gets its signals. Only its standard
    /// streams and its end have the number `job`.
    std::uint32_t joined_job = 0;
    /// Its other processes outlive the first, unless a `signal_job` has asked that to end.
    std::uint32_t keeps_children = 0;
};

struct signal_job {
    static constexpr record_kind kind = machine_record(6);
    std::uint32_t job = 0;
    std::uint16_t signal = 0;
    std::uint16_t to_all = 0;  ///< to all of its processes instead of the first
};

/// Data: the directory in which later jobs start, as an absolute path.
struct enter_directory {
    static constexpr record_kind kind = machine_record(80);
};

/// Signals one process of the job other than its first. Data: its name, or nothing. SIGCONT goes to
/// all that this record has stopped.
struct signal_child {
    static constexpr record_kind kind = machine_record(81);
    std::uint32_t job = 0;
    std::uint32_t rank = 0;  ///< from 1 for the oldest; it wraps around. 0: the one that ran last
    std::uint16_t signal = 0;
    std::uint16_t takes_any = 0;  ///< otherwise only a worker, unless it is named
};

/// To the simulator: the process that `signal_child` has stopped or killed. Data: its name.
struct child_signalled {
    static constexpr record_kind kind = machine_record(82);
    std::int32_t process = 0;
    std::int32_t signal = 0;
};

/// Data: bytes for the job's standard input. Without data, it ends the input.
struct job_input {
    static constexpr record_kind kind = machine_record(7);
    std::uint32_t job = 0;
};

/// Asks for a `thread_wait` of each thread of the job.
struct list_waits {
    static constexpr record_kind kind = machine_record(19);
    std::uint32_t job = 0;
};

/// Turns the real processes into a snapshot, if they can be forked. Allowed in place of the answer
/// to `idle`, `start_ended`, `selection_wanted` or `body_begun`. The answer is `frozen`.
///
/// A snapshot receives no further records. Any process asks it for a fork with a byte that carries
/// the fork's socket, and gets `forked` on that socket.
struct freeze {
    static constexpr record_kind kind = machine_record(22);
};

/// Data: the content of selection_file. Precedes the reply to `selection_wanted`.
struct selection {
    static constexpr record_kind kind = machine_record(83);
};

// ---- to the simulator ----

/// A program opens selection_file. The machine learns its content only now, so the trials of all
/// tests that have one command share what it has done until then.
struct selection_wanted {
    static constexpr record_kind kind = machine_record(84);
};

/// Ends the part of the start that does not depend on the world's seed.
struct start_ended {
    static constexpr record_kind kind = machine_record(8);
};

enum class fork_obstacle : std::uint8_t { none, private_view };

/// A file in real memory that a snapshot has.
struct frozen_file {
    std::uint64_t inode = 0;
    std::uint64_t bytes = 0;
};

/// Data: each frozen_file.
struct frozen {
    static constexpr record_kind kind = machine_record(24);
    fork_obstacle obstacle = fork_obstacle::none;  ///< with one, the guest kernel continues
};

struct forked_process {
    std::int32_t parent = 0;
    std::int32_t child = 0;
    std::int64_t parent_bytes = 0;  ///< an estimate of the memory that only the parent keeps
};

/// A snapshot's answer. Data: a forked_process for each real process.
struct forked {
    static constexpr record_kind kind = machine_record(9);
    std::uint64_t copied_bytes = 0;  ///< of shared memory, which the fork must copy
};

/// A real process is about to exit, and the simulator must reap it.
struct carrier_ended {
    static constexpr record_kind kind = machine_record(10);
    std::int32_t process = 0;
};

/// All threads wait. The simulator answers with `run`.
struct idle {
    static constexpr record_kind kind = machine_record(11);
    std::int64_t deadline = never;  ///< monotonic
    std::uint64_t calls = 0;        ///< system calls since the previous `idle`
    std::uint32_t wakeups = 0;      ///< of a thread of the node's program by another, since then
    // Whether the node's program has them; see guest/tasks/children.hpp.
    std::uint8_t has_children = 0;
    std::uint8_t has_workers = 0;
    std::uint16_t uses_chance = 0;   ///< see machine_settings
    std::int64_t longest_timer = 0;  ///< see take_longest_timer() in guest/tasks/clock.hpp
};

/// Data: bytes written to standard output (1) or standard error (2).
struct job_output {
    static constexpr record_kind kind = machine_record(12);
    std::uint32_t job = 0;
    std::uint32_t stream = 0;
};

/// The first process of the job has ended, and so have the others unless they run on.
struct job_ended {
    static constexpr record_kind kind = machine_record(13);
    std::uint32_t job = 0;
    std::int32_t status = 0;            ///< of its first process, as from wait()
    std::uint32_t left_children = 0;    ///< how many processes outlived it
    std::int32_t handled_fault = 0;     ///< SIGSEGV or SIGBUS, if it ended within the handler
    std::uint32_t has_read_input = 0;   ///< or has tried to
    std::uint32_t follows_job = 0;      ///< it has outlived the first process of its joined_job
    std::uint32_t children_run_on = 0;  ///< `job_emptied` follows when they have ended
};

struct job_emptied {
    static constexpr record_kind kind = machine_record(47);
    std::uint32_t job = 0;
};

/// A process other than the first of its job died of SIGSEGV or a similar signal. Data: its name.
struct process_crashed {
    static constexpr record_kind kind = machine_record(14);
    std::int32_t process = 0;
    std::int32_t signal = 0;
    std::int32_t handled_fault = 0;  ///< as in `job_ended`
};

/// A part of a sanitizer's report, wherever that is written to. Data: the name of the process, a
/// null byte and the bytes.
struct sanitizer_output {
    static constexpr record_kind kind = machine_record(46);
    std::uint32_t job = 0;
    std::int32_t process = 0;
    std::uint32_t is_child = 0;  ///< the simulator has not started it
};

/// A program used something that is not simulated. Data: the name of the program, the name of the
/// row and an explanation, each followed by a null byte.
struct gap {
    static constexpr record_kind kind = machine_record(15);
    std::uint8_t is_harmless = 0;
    std::uint8_t is_withheld = 0;  ///< see withhold_call(); sent even if limits are not reported
};

/// The first use of a row of the table, if calls are traced. Data: the row's name.
struct row_used {
    static constexpr record_kind kind = machine_record(16);
};

/// A completed system call, if calls are traced. Data: its path.
struct call_ended {
    static constexpr record_kind kind = machine_record(17);
    std::int64_t number = 0;
    std::int64_t result = 0;
    std::uint32_t thread = 0;
    std::uint32_t digest = 0;
    std::uint64_t thread_number = 0;  ///< in the node's program
    std::uint64_t clock_reads = 0;    ///< by any thread, since the last such record
};

/// The guest kernel cannot continue. Data: `KIND: DETAILS`.
struct limit_reached {
    static constexpr record_kind kind = machine_record(18);
    /// The real computer has refused something. Data: the cause, with its remedy.
    std::uint32_t is_shortage = 0;
};

/// The programs depend on a file of the real machine. Data: its absolute path.
struct input_used {
    static constexpr record_kind kind = machine_record(21);
    std::uint8_t is_read = 0;      ///< otherwise only its name was looked up
    std::uint8_t is_of_names = 0;  ///< it is in the project, and is missing or has been listed
};

/// Data: a message that a process has written to `message_file`, or a piece of a long one.
struct program_message {
    static constexpr record_kind kind = machine_record(25);
    std::uint32_t job = 0;
    std::uint16_t has_more_pieces = 0;  ///< the next record continues the data
    /// A line has ended inside the object. The message is sent again if it gets an end.
    std::uint16_t is_unfinished = 0;
};

/// The node's program uses more than configure::memory_bytes_max. Sent once. Data: the name of the
/// process that was running.
struct memory_exceeded {
    static constexpr record_kind kind = machine_record(26);
};

}  // namespace partita::protocol
