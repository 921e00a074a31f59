#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/container.hpp>
#include <partita/processes/threads.hpp>
#include <partita/runtime/container_port.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/program_gap.hpp>
#include <partita/runtime/request_reader.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// A name in the simulated network.
struct network_host {
    std::string name;
    node_id node;
    std::vector<std::string> aliases{};  ///< hosts may share one
    std::uint32_t address = 0;           ///< IPv4; 0: the Nth host of a list has 10.0.0.N
    bool may_move = false;               ///< see move_host()
    /// Only the resolver knows these, and only with program::has_docker_rules.
    std::vector<std::string> docker_names{};
    node_id former_node{};  ///< has had this address until the event `moved_at`
    event_id moved_at{};
};

/// Gives the node's host a new address: appends a copy of it, and leaves the old one without a
/// node, so that packets to it are lost. Those that were sent before the event `now` still come
/// from the old address. Returns false if the subnet or the list is full.
[[nodiscard]] bool move_host(std::vector<network_host>&, node_id, event_id now = {});
/// `10.0.0.3`. Requires: a host has the node.
[[nodiscard]] std::string address_text(const std::vector<network_host>&, node_id);

/// What survives a power loss; see docs/programs/disks.md.
enum class disk_model : std::uint8_t { ext4, posix };

/// Which processes of a program a fault selects among, unless it names one; see
/// docs/programs/command.md.
enum class faulty_children : std::uint8_t { none, workers, all };

/// An unchanged Linux program and its environment.
struct program {
    /// The executable and its arguments. A name without `/` is searched in PATH.
    std::vector<std::string> command;
    /// The working directory, relative to Partita's. The program sees it under a fixed
    /// path, and its changes to files are private.
    std::string directory = ".";
    /// The nodes that its sockets reach. Their process actors must have the same name as this one.
    std::vector<network_host> hosts{};
    bool traces_calls = false;  ///< note every system call as a system_call
    /// `NAME=value` for all commands of the node, in addition to or in place of the usual ones.
    std::vector<std::string> environment{};
    /// `USER[:GROUP]`, by name or number. Empty: the user of the image, or without one `node`, with
    /// the number 1000.
    std::string user{};
    disk_model disk = disk_model::ext4;
    bool notes_limits = false;     ///< note each harmless difference from Linux as a program_limit
    duration clock_offset{0};      ///< from usual_start_date to the date at the start of a trial
    std::uint32_t processors = 1;  ///< that the machine reports, at most 64
    duration sync_time{0};         ///< that a thread waits for each sync of the disk
    /// Whether the random bytes during the start depend on the whole seed. If not, there are three
    /// variants of the start, which trials share.
    bool has_fresh_start = false;
    std::vector<loop_site> loops{};
    bool restarts = true;  ///< after the faults `kill` and `stop`
    /// The directories in PATH before the usual ones, separated by colons. Nothing: those that
    /// directories_for() selects for `command`.
    std::optional<std::string> search_path{};
    std::uint64_t memory_bytes_max = 0;  ///< see memory_excess; 0: no limit
    bool has_input = true;  ///< for write_input(); otherwise its standard input is empty
    /// Whether the machine stops until a timer, and so at a site, when the program starts, prints,
    /// or changes attributes or what survives only a kill.
    bool has_crash_points = false;
    /// Unless set, the machine has the files of this computer.
    std::optional<partita::container> container{};
    /// Where its commands start, relative to `directory`. Their executables are still found from
    /// there, and get absolute names. Empty: in `directory`, with the names as they are.
    std::string start_directory{};
    /// Unless empty, its threads have sites only once it has written this text to any descriptor.
    std::string body_text{};
    std::uint64_t body_seed = 0;  ///< unless 0, changes its random bytes from then on
    /// Unless 0, the trial ends at the stall with this number, with a runtime_stacks.
    std::uint32_t dumped_stall = 0;
    partita::faulty_children faulty_children = partita::faulty_children::workers;
    bool has_async_io = true;  ///< otherwise native AIO and io_uring fail with ENOSYS
    /// Unless empty, it is the test of a suite, and can read this text from /run/partita/test.
    std::string selection{};
    /// A long time of work advances its clock; see docs/programs/machines.md.
    bool has_work_time = false;
    bool is_on_host = false;         ///< see container_port
    bool logs_calls = false;         ///< that it serves, in trial_resources::calls
    bool has_report_symbols = true;  ///< otherwise its sanitizer prints only addresses
    /// Whether instructions such as `rdrand` in its files are replaced, and follow the seed.
    bool controls_instructions = true;
    /// As under Docker, io_uring is refused, and each answer of the resolver has a random order.
    bool has_docker_rules = false;
    bool is_unconfined = false;  ///< io_uring works despite has_docker_rules
    /// Whether a loop that may be finite is reported only once it has outlasted the watchdog.
    bool is_patient = false;
    /// Whether its other processes run on when the first one exits. In a container they never do.
    bool keeps_children = false;
    bool has_ipv6_localhost =
        true;  ///< /etc/hosts also has `::1` for it, as a container's always has
    /// It sees `directory` under its real path, so its trials depend on where the project is.
    bool has_real_directory = false;
};

/// The real file or directory that a path of the program's machine shows at first. It need not
/// exist.
[[nodiscard]] std::string real_file_of(const program&, const std::string& path);

/// Programs get a fixed PATH. Returns the directories of the user's PATH that must precede it, so
/// that each program which these commands or their scripts name is the one that the user would get.
[[nodiscard]] std::string directories_for(const std::vector<std::vector<std::string>>& commands,
                                          const std::string& working_directory);
/// The features of this processor that a program can learn: `sse4.2 avx2 ...`.
[[nodiscard]] std::string processor_features();

/// Returns an error if the executable or the user is missing, or this machine cannot simulate it.
/// Leading words of the form `NAME=value` in a command are variables for that command.
[[nodiscard]] result<void> check_program(const program&);

/// Makes a path of the user valid in the twin that checks determinism, which runs in `/`.
[[nodiscard]] std::string original_path(const std::string& path);

/// For application::uncontrolled.
inline constexpr std::string_view uncontrolled_in_programs =
    "files that programs read from this machine, the features of its processor";

/// A note: the program used something that differs from Linux but cannot change a verdict. See
/// program::notes_limits.
struct program_limit {
    std::string text;
};
PARTITA_MESSAGE(program_limit, text)

/// A note: a child process died of SIGSEGV, SIGBUS, SIGILL, SIGFPE or SIGABRT.
struct child_crash {
    std::string program;
    std::int32_t process = 0;
    std::string signal;  ///< `SIGSEGV`
};
PARTITA_MESSAGE(child_crash, program, process, signal)

/// A note: a sanitizer has reported a finding in a child process. Only its first one is noted.
struct child_finding {
    std::string program;
    std::int32_t process = 0;
};
PARTITA_MESSAGE(child_finding, program, process)

/// A note: the same in the first process of the program or of a job.
struct program_finding {
    std::string program;
};
PARTITA_MESSAGE(program_finding, program)

/// A note: a fault has killed or frozen one process of the program.
struct child_fault {
    std::string program;
    std::int32_t process = 0;
    bool is_kill = false;
};
PARTITA_MESSAGE(child_fault, program, process, is_kill)

/// A note: the first process of the program exited with 0 and left children, as a daemon does.
struct program_orphans {
    std::uint32_t count = 0;
};
PARTITA_MESSAGE(program_orphans, count)

/// A note: how many jobs of the machine now have only children; see program::keeps_children.
struct jobs_with_children {
    std::uint32_t count = 0;
};
PARTITA_MESSAGE(jobs_with_children, count)

/// A note: the processes of the program have touched more memory than program::memory_bytes_max.
struct memory_excess {
    std::string program;  ///< the name of the process that was running
};
PARTITA_MESSAGE(memory_excess, program)

/// A note: the first use of a row of the table of calls; see program::traces_calls.
struct row_use {
    std::string name;
};
PARTITA_MESSAGE(row_use, name)

/// A note: a completed system call; see program::traces_calls.
struct system_call {
    std::uint32_t thread = 0;
    std::string name;
    std::string path;  ///< empty if the call has none
    std::int64_t result = 0;
    std::uint32_t digest = 0;         ///< of the bytes that it read or wrote
    std::uint32_t thread_number = 0;  ///< see threads.hpp; 0 outside the program
};
PARTITA_MESSAGE(system_call, thread, name, path, result, digest, thread_number)

enum class output_stream : std::uint8_t { standard_output, standard_error };

/// Identifies a command that runs next to the program; see process_actor::start_job.
using job_id = std::uint32_t;

struct job_options {
    bool is_workload = false;  ///< searches learn from its output, as from that of the program
    std::optional<std::string> input{};  ///< all of its standard input; nothing: that stays open
    /// Changes the machine's random bytes from now on.
    std::optional<std::uint64_t> seed{};
    /// Whether program::loops apply to its threads. Requires: the program is not running.
    bool has_loop_sites = false;
    std::string user{};  ///< in place of program::user
    /// It is one more process of the program, and has its faults. Requires: the program is running.
    bool is_companion = false;
    bool keeps_children = false;  ///< see program::keeps_children
};

/// A change that is no operation of the disk; see program::has_crash_points.
enum class siteless_change : std::uint8_t {
    attributes,     ///< a mode, an owner or extended attributes
    memory,         ///< by any job: /dev/shm, /run or a System V object
    shared_stores,  ///< may follow, without crash points
    beyond_limit,   ///< the program gets no further crash points
    other_order,    ///< is possible for its asynchronous operations
};

/// How a program or a job has ended.
struct program_end {
    int status = 0;  ///< the exit code, or 128 plus the signal
    /// For example `exited with code 1`, followed by the last lines of standard error. Notes
    /// contain it, so its wording is part of trace hashes.
    std::string description;
    /// Its description has no subject, and `program` is empty; see attach_failure().
    program_failure failure{};
    bool quotes_output = false;    ///< `description` has lines of standard output
    bool has_read_input = false;   ///< or has tried to
    bool follows_program = false;  ///< it is a companion, which the end of the program has killed
    bool children_run_on = false;  ///< see program::keeps_children
};

/// A program that has not ended.
struct program_status {
    std::vector<thread_wait> threads;  ///< by process, then by age
    std::string last_errors;           ///< `; standard error ends with: ...`, or empty
    /// Of a test program of Go: those that wait in its own code, the tests first.
    std::vector<runtime_stack> goroutines{};
};

/// Attaches a failure to the note that the actor has just made; see trace::attach_failure.
void attach_failure(context&, std::shared_ptr<const program_failure>);
/// Attaches the end of `program`. Its description begins with `subject`.
void attach_failure(context&, const program_end&, const std::string& program,
                    const std::string& subject);
/// The failure of threads that wait for each other. It has no description.
[[nodiscard]] program_failure deadlock_of(const std::vector<thread_wait>&);

/// An actor that is a Linux machine and runs a program on it in virtual time, with the node's
/// clock, network and disk. Programs run only inside the calls below, each time until all their
/// threads wait. They are killed when the actor is destroyed. The actor is the node's machine_port.
class process_actor : public behaviour {
   public:
    explicit process_actor(program);
    ~process_actor() override;

    /// Calls boot() and start_program().
    void on_start(context&) override;
    /// Handles timers and network packets; returns not_accepted for other messages.
    handling on_envelope(context&, const envelope&) override;

   protected:
    // These may also be called from the functions that a derived class overrides.

    /// Starts the machine without a program. Until then, the node answers no packet. Call once.
    void boot(context&);
    /// Starts the program, unless it is running. Requires: boot().
    void start_program(context&);
    /// The same with another command. Of the options, it takes `input` and `keeps_children`.
    void start_program(context&, const std::vector<std::string>& command, const job_options&);
    /// Replaces program::command for the later starts.
    void set_command(std::vector<std::string>);
    /// Requires: the list is program::hosts after calls of move_host() for other nodes.
    void update_hosts(const std::vector<network_host>&);
    /// Ends all processes without a call of the functions below, and boots the machine as another
    /// one. Of its files, only those at or below these absolute paths remain. Call only from
    /// on_envelope().
    void replace_machine(context&, program, const std::vector<std::string>& kept_paths);
    /// Calls `requests`, and lets the machine run only after that. What they start then overlaps.
    void run_together(context&, const std::function<void()>& requests);
    /// Starts another command on the machine, whether or not the program is running. Faults of the
    /// program do not affect it. Requires: boot().
    job_id start_job(context&, const std::vector<std::string>& command);
    job_id start_job(context&, const std::vector<std::string>& command, const job_options&);
    /// The result of the next start_job(), whose job may end before that returns.
    [[nodiscard]] job_id next_job() const;
    /// Kills all processes of a job. on_job_exit() follows, unless the job has ended already.
    void kill_job(context&, job_id);
    /// Kills the processes that have outlived the first one of their job.
    void kill_children(context&);
    /// Makes all changes to files durable. This is not a site.
    /// Returns whether any of them was not durable yet.
    bool sync_disk(context&);
    /// Changes the random bytes that the programs of a booted machine get from now on.
    void reseed(std::uint64_t);
    /// Appends to the program's standard input. Has no effect unless the program is running.
    void write_input(context&, std::string_view bytes);
    /// The same for a job that has no job_options::input.
    void write_job_input(context&, job_id, std::string_view bytes);

    /// Adds a line to the output of the machine, as if its workload had printed it. No function
    /// below receives it. Needs no boot().
    static void print_line(context&, std::string_view line);

    /// False as soon as a fault begins to end the program.
    [[nodiscard]] bool is_program_running() const;
    /// Whether the machine has stopped at a crash point, whose timer has not been handled.
    [[nodiscard]] bool is_at_crash_point() const;
    /// Has no threads unless the program is running. Call from on_envelope().
    [[nodiscard]] program_status inspect_program(context&);
    [[nodiscard]] program_status inspect_job(context&, job_id);

    /// The failure that the current line shows. If the line belongs to a report such as a
    /// traceback, the failure gets its errors as they are printed. Call from on_line() or
    /// on_job_line().
    [[nodiscard]] std::shared_ptr<const program_failure> failure_of_line();

    /// Receives each line that the program prints, without its end.
    virtual void on_line(context&, output_stream, std::string_view line) = 0;
    /// Receives the same as it is written, before on_line().
    virtual void on_output(context&, output_stream, std::string_view /*bytes*/) {}
    /// The program has ended without a fault. Override this or on_exit().
    virtual void on_end(context& self, const program_end& end) {
        on_exit(self, end.status, end.description);
    }
    virtual void on_exit(context&, int /*status*/, const std::string& /*description*/) {}
    /// With program::has_crash_points, the program counts as running until its last process has
    /// ended. After an end with `children_run_on`, this or on_killed() follows then.
    virtual void on_children_end(context&) {}
    /// The program has ended after the fault `kill` or `stop`.
    virtual void on_killed(context&, const program_end&) {}
    /// A fault has killed another process of the program than its first.
    virtual void on_child_killed(context&) {}
    /// Whether the end of such a fault starts the program again.
    [[nodiscard]] virtual bool may_restart() const { return true; }
    /// Called if it does. Returns true if the actor will start the program itself.
    [[nodiscard]] virtual bool defers_restart(context&) { return false; }
    /// Requires program::is_on_host. Called from outside the actor's events.
    virtual void on_host_event(host_event) {}
    /// Called before the program starts again after on_killed().
    virtual void on_restart(context&) {}
    virtual void on_job_line(context&, job_id, output_stream, std::string_view /*line*/) {}
    virtual void on_job_exit(context&, job_id, const program_end&) {}
    /// While the program runs, a TCP port that other nodes can reach accepts connections. May be
    /// called more than once for a port.
    virtual void on_listen(context&) {}
    /// Such a port of any job begins or ceases to accept connections over IPv4.
    virtual void on_port(context&, std::uint16_t /*port*/, bool /*is_open*/) {}
    /// Requires program::has_crash_points.
    virtual void on_siteless_change(siteless_change) {}
    /// An operation of the disk has failed, or a full disk has shortened it.
    virtual void on_disk_error(context&) {}

   private:
    class session;
    std::unique_ptr<session> session_;
};

/// Whether such a packet carries bytes that a program has sent.
[[nodiscard]] bool carries_data(const message_type&);

/// What a packet of TCP does to its stream.
struct stream_part {
    std::uint32_t from_port = 0;
    std::uint32_t to_port = 0;
    bool has_data = false;
    bool is_reset = false;
};
/// Nothing unless the message carries data, or closes or resets a connection.
[[nodiscard]] std::optional<stream_part> stream_part_in(const envelope&);
/// For application::read_requests.
[[nodiscard]] std::unique_ptr<request_reader> make_request_reader();
/// For application::share_machines.
[[nodiscard]] std::shared_ptr<void> share_machines(std::size_t jobs);

}  // namespace partita
