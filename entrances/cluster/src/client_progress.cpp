#include "client_progress.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <partita/text/number.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/workloads/call.hpp>

#include "cluster_control.hpp"
#include "disk_errors.hpp"
#include "phases.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

constexpr std::uint64_t all_operations = UINT64_MAX;
constexpr std::uint64_t awaited_operations_max = 1'000'000;
// How long the step waits without a sign of a client, and how long in all.
constexpr duration counted_silence_max = std::chrono::seconds(30);
constexpr duration whole_silence_max = std::chrono::minutes(2);
constexpr duration progress_time_max = std::chrono::minutes(10);

std::optional<std::uint64_t> awaited_operations(const command& request) {
    if (request.arguments.front() == "all") return all_operations;
    return parse_number<std::uint64_t>(request.arguments.front(), 1, awaited_operations_max);
}

/// Reads only notes and counters, so that the detail of the trace has no effect on the trial.
class client_progress {
   public:
    client_progress(live_trial& trial, const cluster_layout& cluster)
        : trial_(trial),
          control_(*trial.control()),
          cluster_(cluster),
          replies_(resources_of(trial, cluster).replies),
          running_(cluster.nodes_with(host_role::client)),
          has_history_(std::ranges::any_of(
              cluster.checks, [](const cluster_check& it) { return it.checker != nullptr; })) {
        if (const auto stepped = cluster.stepped_client()) std::erase(running_, *stepped);
        for (const operation& each : trial.history()) {
            if (each.command.name == workloads::call_command) ++calls_;
        }
    }

    void wait(std::uint64_t count) {
        const bool awaits_all = count == all_operations;
        read_notes();
        const std::uint64_t goal = awaits_all ? 0 : answers() + count;
        // Lets the last step reach its machine.
        (void)control_.run_until([] { return false; }, duration{0});
        disk_supervisor supervisor(trial_, cluster_);
        const auto is_over = [&] {
            read_notes();
            // Clients may retry until the recovery restarts an impaired server.
            return has_failed_ || have_ended() ||
                   (awaits_all ? supervisor.has_impaired(impaired_time_max) : has_reached(goal));
        };
        const time_point limit = later(control_.now(), progress_time_max);
        const duration silence_max = awaits_all ? whole_silence_max : counted_silence_max;
        // A heartbeat does not bring the next response of a history any closer.
        const auto signs = [&] { return lines_ + (awaits_all || !has_history_ ? replies_ : 0); };
        while (!is_over()) {
            const std::uint64_t old_signs = signs();
            if (!control_.run_until([&] { return is_over() || signs() != old_signs; },
                                    std::min(silence_max, limit - control_.now())))
                return;
        }
    }

   private:
    void read_notes() {
        notes_.advance([this](const trace& log, const traced_event& event) {
            if (note_in<history_line>(log, event)) {
                ++lines_;
                if (cluster_.workload && cluster_.workload->host.node == event.node) ++call_lines_;
            } else if (note_in<watch_call>(log, event)) {
                ++own_calls_;
            } else if (note_in<setup_end>(log, event)) {
                call_lines_ = own_calls_ = 0;  // the first read and the ageing have ended
            } else if (const auto end = note_in<program_exit>(log, event)) {
                std::erase(running_, event.node);
                has_failed_ = has_failed_ || (end->is_failure && control_.has_property("exits"));
            } else if (note_in<command_start>(log, event)) {
                ++open_commands_;
            } else if (note_in<command_end>(log, event)) {
                --open_commands_;
            }
        });
    }

    /// Each call has an invocation and a response.
    [[nodiscard]] bool have_ended() const {
        return running_.empty() && open_commands_ == 0 && call_lines_ >= 2 * (calls_ + own_calls_);
    }

    [[nodiscard]] std::uint64_t answers() const {
        if (!has_history_) return replies_;
        const client_history operations =
            printed_history(trial_.trace()).value_or(client_history{});
        return static_cast<std::uint64_t>(std::ranges::count_if(
            operations, [](const client_operation& it) { return it.response_line != 0; }));
    }

    /// Parses the history only when it has enough new lines for the responses that are missing.
    [[nodiscard]] bool has_reached(std::uint64_t goal) {
        if (has_history_ && lines_ < lines_needed_) return false;
        const std::uint64_t count = answers();
        if (count < goal) lines_needed_ = lines_ + (goal - count);
        return count >= goal;
    }

    live_trial& trial_;
    trial_control& control_;
    const cluster_layout& cluster_;
    const std::uint64_t& replies_;
    std::vector<node_id> running_;  // the clients that no step starts
    bool has_history_;
    note_cursor notes_{trial_};
    std::uint64_t lines_ = 0;
    std::uint64_t lines_needed_ = 0;
    std::uint64_t calls_ = 0;      // of a generated workload, by steps
    std::uint64_t own_calls_ = 0;  // the others
    std::uint64_t call_lines_ = 0;
    std::uint64_t open_commands_ = 0;
    bool has_failed_ = false;  // which decides the trial
};

}  // namespace

command_definition operations_command(std::shared_ptr<const cluster_file> file) {
    const auto check = [](const command& request) {
        if (awaited_operations(request)) return response::ok();
        throw bad_argument("'operations " + request.arguments.front() + "': expected 1 to " +
                           std::to_string(awaited_operations_max) + ", or all");
    };
    const auto wait = [file = std::move(file)](live_trial& trial, const command& request,
                                               const settings& parameters) {
        if (const auto count = awaited_operations(request))
            client_progress(trial, *file->layout(parameters)).wait(*count);
    };
    return {.usage = std::string(operations_step_name) + " N|all",
            .about = "waits until the clients have had N more answers, or have ended",
            .run = progress_command{check, wait},
            .on_node = false,
            .effect = command_effect::progress};
}

}  // namespace partita::detail
