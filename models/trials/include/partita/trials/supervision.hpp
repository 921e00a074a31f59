#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <partita/runtime/trial_resources.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>

/// How a simulated trial and the machines of a cluster follow each other; see
/// docs/programs/cluster-files.md.
namespace partita::detail {

/// With `restart`, a program may exit or refuse work after a disk error.
inline constexpr std::string_view disk_exits_parameter = "disk-exits";
/// With `on`, the first start of each server has sites, although it belongs to the set-up.
inline constexpr std::string_view first_start_parameter = "first-start";
/// Its value for faults during the commands of `setup:` lines.
inline constexpr std::string_view setup_commands_value = "setup";
/// With `off`, the files that the servers have written stay as they are after the set-up.
inline constexpr std::string_view setup_sync_parameter = "setup-sync";
/// Its value that syncs only those of declared_faults::spared_starts.
inline constexpr std::string_view spared_starts_value = "spared";
/// `auto`, `off` or a duration; see delay_threshold_of(). No trial depends on it.
inline constexpr std::string_view delay_max_parameter = "delay-max";
/// Any value but 0 changes the random bytes that programs get after the set-up.
inline constexpr std::string_view late_seed_parameter = "late-seed";
/// How many updates and how many minutes the set-up ends with; see docs/programs/cluster-files.md.
inline constexpr std::string_view aged_updates_parameter = "aged-updates";
inline constexpr std::string_view aged_minutes_parameter = "aged-minutes";
/// With `early`, the adapters of a generated workload start within the set-up.
inline constexpr std::string_view adapter_start_parameter = "adapter-start";

/// The tests that fail in their second run even without a fault. A trial without faults sets it.
inline constexpr std::string_view single_use_parameter = "single-use";
/// The name of the one existing test that a trial runs, or `none` for all of them.
inline constexpr std::string_view only_test_parameter = "only-test";

/// The steps of an examination; see docs/programs/cluster-files.md. A file without a workload has
/// no `reads`.
inline constexpr const char* examine_command = "examine";
inline constexpr const char* reads_command = "reads";
inline constexpr const char* verify_command = "verify";
inline constexpr const char* operations_step_name = "operations";
inline constexpr const char* ready_step_name = "ready";
/// The step that runs an `admin` line of a cluster file.
inline constexpr const char* admin_command = "admin";

/// Whether a step or a deviation makes a disk full or lets it fail.
[[nodiscard]] bool injects_disk_errors(const schedule&);

/// Whether a step or a deviation is a power loss.
[[nodiscard]] bool injects_power_loss(const schedule&);

/// A search lets a fault of each server outlast the workload if the application has this property.
inline constexpr std::string_view availability_property = "availability";

struct current_faults {
    std::set<node_id> nodes;  ///< that are down, cut off, slow or affected in any other way
    /// When a fault last began or ended. In the future while a program is still delayed.
    time_point last_change{};
    std::set<node_id> absent{};   ///< see supervised_resources
    bool has_any = false;         ///< a fault lasts; an operator's change of a node is none
    bool has_only_errors = true;  ///< no fault lasts, apart from error replies
    bool has_lasting = false;  ///< as `has_any`, but a server that is only impaired does not count
    std::set<node_id> out{};   ///< those of `nodes` that are down, halted or cut off
};

class request_watch;
class trial_lab;
struct host_state;
struct machine_errand;
struct operator_state;

/// The type of node::resources() in each simulated trial. None of this is a part of the trace.
struct supervised_resources : trial_resources {
    /// The nodes that have sites although the prologue is running.
    std::set<node_id> starting{};
    /// Called during each operation of the node's disk that a fault lets fail.
    std::map<node_id, std::function<void()>> on_disk_error{};
    /// Whether a lasting fault would let a write of the node fail now.
    std::function<bool(node_id)> has_disk_fault{};
    /// The nodes whose program has had a disk error since its start, and so may refuse work.
    std::set<node_id> impaired{};
    std::shared_ptr<request_watch> requests{};  ///< null without `disk-exits=restart`
    /// The first exit with an error that a restart policy has followed, after the server's start.
    std::optional<std::pair<node_id, time_point>> late_exit{};
    bool has_timed_out_call = false;  ///< of a generated workload
    std::function<current_faults()> faults{};
    duration longest_outage{0};  ///< see trial_tally
    /// The servers that have done their work during the set-up and exited. They stay down.
    std::set<node_id> finished{};
    bool has_ended_setup = false;
    /// What servers print at each start.
    std::set<std::string> routine_lines{};
    /// The declared ports on which each container has listened, and whether it does now.
    std::map<node_id, std::map<std::uint16_t, bool>> ports{};
    /// Hands a message to the actor of a machine without the network, so that no fault reaches it.
    std::map<node_id, std::function<void(const machine_errand&)>> errands{};
    std::uint64_t replies = 0;  ///< that clients have received
    /// When each machine has last received data. The trace of a search has no deliveries.
    std::map<node_id, time_point> last_data{};
    /// Whether an update of a generated workload has succeeded, or another client has had a reply.
    bool has_acknowledged = false;
    /// A server has failed before that. The other servers may go on without it, and acknowledge.
    bool has_failed_before_acknowledging = false;
    excuse_log excuses{};
    /// The parameters of the trial. Those for the end of the set-up can change in `pause_setup`, so
    /// no actor may keep their values.
    const settings* parameters = nullptr;
    /// Call between two steps, just before the end of the set-up. May be empty; see setup_pause.
    std::function<void()> pause_setup{};
    /// The events so far no longer count towards the bound of the trial.
    std::function<void()> forgive_events{};
    bool has_used_late_seed = false;  ///< a machine has read that parameter

    trial_lab* lab = nullptr;
    /// Called between any two events of a wait or of trial_control::run_until(). May be empty, and
    /// may throw.
    std::function<void()> between_events{};
    bool has_fault_step = false;
    /// The pairs of a function and a server for which a call of a generated workload has succeeded,
    /// since the final calls began.
    std::set<std::pair<std::string, std::string>> served{};
    std::uint64_t successes = 0;             ///< of all such calls
    std::function<bool()> has_open_calls{};  ///< of that workload, or waiting ones
    node_id last_answerer{};                 ///< from which its clients have last had data
    std::size_t unanswered_reads = 0;        ///< the last steps `reads` during faults, in a row
    /// The work of the trial before the step `examine`, once that has been taken.
    std::optional<std::uint64_t> work_before_examination{};
    bool is_verifying = false;     ///< within a step `verify`
    std::set<node_id> examined{};  ///< the servers that have answered a step `reads` themselves

    std::shared_ptr<host_state> host{};  ///< null unless machines can be replaced

    // The operation of a cluster; see docs/programs/operations.md.
    std::shared_ptr<operator_state> operations{};  ///< null unless the file has such lines
    std::set<node_id> absent{};                    ///< have not joined yet, or have left
    std::optional<node_id> operated{};             ///< counts as faulty until it is ready again
    time_point last_operation{};                   ///< when that last changed
    std::map<std::string, function_outcomes> operation_counts{};  ///< see trial_tally::operated
    /// Whether a fault has ended or frozen the node's program, and has not ended itself.
    std::function<bool(node_id)> is_held_by_fault{};

    /// Whether the server is not meant to run.
    [[nodiscard]] bool stays_down(node_id id) const {
        return finished.contains(id) || absent.contains(id);
    }
};

/// The trial has a failure, which later steps could only hide. The epilogue follows at once.
struct steps_ended {};

/// The command_definition::run of a command with command_effect::progress. A fiber sees only its
/// own node, so it merely checks the arguments. The response follows when `wait` has returned.
struct progress_command {
    std::function<response(const command&)> check;
    /// Also gets the commands that `check` refuses. May throw steps_ended.
    std::function<void(live_trial&, const command&, const settings&)> wait;

    response operator()(fiber_context&, const command& request) const { return check(request); }
};

}  // namespace partita::detail
