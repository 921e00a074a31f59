#pragma once

#include <memory>
#include <string>

#include <partita/runtime/describe.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_file.hpp"

/// The actor of one machine of a cluster, the requests that it accepts and the notes that it makes.
namespace partita::detail {

inline constexpr std::string_view cluster_actor_name = "process";

/// Virtual time for one `setup` command, and for a server to become ready.
inline constexpr std::chrono::minutes setup_time_max{5};

template <described Request>
[[nodiscard]] Request content_of(const envelope& message) {
    Request content{};
    (void)decode(message.payload, content);
    return content;
}

// Requests.

/// Starts a client that is waiting, or the `setup:` commands.
struct start_client {};
PARTITA_MESSAGE(start_client)
/// Repeats the `ready` commands until they succeed; server_ready or job_failure follows.
struct start_probes {
    duration time_max{0};
};
PARTITA_MESSAGE(start_probes, time_max)
/// Starts a client again that has exited.
struct repeat_client {
    std::uint64_t withdrawn_line = 0;  ///< unless 0, see history_withdrawal
};
PARTITA_MESSAGE(repeat_client, withdrawn_line)
/// program_waits follows.
struct inspect_waits {};
PARTITA_MESSAGE(inspect_waits)
/// Starts the final clients of a machine that has other clients too.
struct start_final_clients {};
PARTITA_MESSAGE(start_final_clients)
/// Starts a command of the template as soon as its rules allow.
struct start_command {
    std::string name;
    std::uint64_t seed = 0;
};
PARTITA_MESSAGE(start_command, name, seed)
/// No start_command or start_operation follows. program_exit follows when all have ended.
struct finish_commands {};
PARTITA_MESSAGE(finish_commands)
/// Runs one of the user's checkers; checker_verdict follows.
struct run_checker {
    std::uint64_t check = 0;
    std::vector<std::string> command;
    std::string history;
};
PARTITA_MESSAGE(run_checker, check, command, history)
/// Starts a server whose `after` lines are met.
struct start_server {};
PARTITA_MESSAGE(start_server)

/// Between the machine that starts the commands of templates and another that has one.
struct machine_errand {
    enum kind : std::uint8_t {
        run,
        kill,
        inspect,  ///< like inspect_waits
        ended,    ///< the answer to `run`
        lost,     ///< in a power loss, all commands of `node` have ended
    };
    std::uint32_t action = run;
    std::uint32_t number = 0;  ///< of the command, among those that have started
    node_id node{};            ///< the sender
    std::string name{};
    std::string path{};
    std::uint64_t seed = 0;
};
PARTITA_MESSAGE(machine_errand, action, number, node, name, path, seed)
/// Returns false if the machine is down.
bool send_errand(const supervised_resources&, node_id, const machine_errand&);

struct sync_files {};
PARTITA_MESSAGE(sync_files)

// Notes.

struct program_start {
    std::string name;
};
PARTITA_MESSAGE(program_start, name)
struct program_output {
    std::string line;
};
PARTITA_MESSAGE(program_output, line)
/// The program has ended without a fault.
struct program_exit {
    bool is_failure = false;
    std::string description;
};
PARTITA_MESSAGE(program_exit, is_failure, description)
/// The program has ended after the fault `kill` or `stop`, or at a disk error that may end it.
struct program_killed {
    std::string description;
};
PARTITA_MESSAGE(program_killed, description)
/// The program has ended without a fault, and its restart policy starts it again.
struct policy_exit {
    bool is_failure = false;
    std::string description;
};
PARTITA_MESSAGE(policy_exit, is_failure, description)
/// A `task` has exited with 0.
struct task_done {};
PARTITA_MESSAGE(task_done)
/// A server that looks like one has done so during the set-up; see cluster_host::may_finish().
struct undeclared_task {
    std::string name;
};
PARTITA_MESSAGE(undeclared_task, name)
/// All `post-start` commands of the machine have succeeded.
struct hooks_done {};
PARTITA_MESSAGE(hooks_done)
/// This run of the program is now impaired; see disk_errors.hpp.
struct disk_error_met {};
PARTITA_MESSAGE(disk_error_met)
/// It has acknowledged an update again.
struct disk_error_survived {
    time_point end;  ///< see impairment::end()
};
PARTITA_MESSAGE(disk_error_survived, end)
/// The trial stops the program because it is impaired.
struct impaired_stop {};
PARTITA_MESSAGE(impaired_stop)
/// It does not, because the program hangs.
struct impaired_hang {};
PARTITA_MESSAGE(impaired_hang)
/// No fault has caused the policy_exit of this event.
struct unprovoked_exit {
    std::uint64_t event = 0;
};
PARTITA_MESSAGE(unprovoked_exit, event)
/// The child_crash of this event occurs without faults too, and the program passes.
struct intended_crash {
    std::uint64_t event = 0;
};
PARTITA_MESSAGE(intended_crash, event)
/// What the threads of the program are doing.
struct program_waits {
    std::string text;
    bool has_timeout = true;  ///< some thread will continue even if nothing else happens
};
PARTITA_MESSAGE(program_waits, text, has_timeout)
/// A program has printed a line that the cluster file forbids. Noted once per incarnation.
struct forbidden_line {
    std::string line;
};
PARTITA_MESSAGE(forbidden_line, line)
/// A command of a template, or one of several clients on a machine.
struct command_start {
    std::string name;
};
PARTITA_MESSAGE(command_start, name)
struct command_end {
    std::string name;
    std::string description;
};
PARTITA_MESSAGE(command_end, name, description)
struct setup_start {
    std::string command;
};
PARTITA_MESSAGE(setup_start, command)
/// All `setup` commands of the machine have succeeded.
struct setup_done {};
PARTITA_MESSAGE(setup_done)
struct server_ready {};
PARTITA_MESSAGE(server_ready)
/// A `setup` command has failed, or a `ready` command has not succeeded in time.
struct job_failure {
    std::string description;
};
PARTITA_MESSAGE(job_failure, description)

struct cluster_actor_options {
    const cluster_layout* cluster = nullptr;  ///< must outlive the actor
    cluster_host host;
    std::optional<history_check> check{};  ///< to note; only on the first client
    std::shared_ptr<const cluster_workload> workload{};
    std::optional<node_id> template_node{};  ///< see cluster_layout::template_host()
    bool is_first_start = true;
    bool waits_for_setup = false;  ///< a client starts only at start_client
    bool logs = false;
    bool prints_history = true;    ///< if it is a client
    bool has_checks = false;       ///< the commands of a template print a history
    bool has_start_sites = false;  ///< `first-start=on`, in a file with a set-up
    bool is_one_program = false;   ///< it then has none of the parameters of a set-up
    bool has_late_seed = false;    ///< `late-seed` applies, as the file has a set-up
};
/// Throws bound_reached outside a simulated trial.
[[nodiscard]] supervised_resources& resources_of(const node&);
[[nodiscard]] std::unique_ptr<behaviour> make_cluster_actor(const node&, cluster_actor_options);

}  // namespace partita::detail
