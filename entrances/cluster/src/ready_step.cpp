#include "ready_step.hpp"

#include <set>
#include <utility>
#include <vector>

#include <partita/trials/supervision.hpp>

#include "cluster_control.hpp"

namespace partita::detail {
namespace {

/// Has no verdict of its own. A server that is not ready within the bound leaves a job_failure,
/// which the recovery reports.
void await_readiness(live_trial& trial, const cluster_layout& cluster, duration bound) {
    const supervised_resources& shared = resources_of(trial, cluster);
    // During a fault or a change of the cluster, a server need not be ready.
    const auto is_disturbed = [&] { return shared.faults().has_any || shared.operated; };
    if (is_disturbed()) return;
    std::vector<node_id> probing = nodes_where(cluster, [&](const cluster_host& it) {
        return has_probes(it) && !shared.stays_down(it.address.node);
    });
    note_cursor notes(trial);
    std::set<node_id> exited;
    const auto read_exits = [&](const trace& log, const traced_event& event) {
        if (note_in<program_start>(log, event)) exited.erase(event.node);
        const auto end = note_in<program_exit>(log, event);
        if (end && end->is_failure) exited.insert(event.node);
    };
    notes.advance(read_exits);
    // Such a server may keep the others from becoming ready.
    if (!exited.empty()) return;
    request(trial, probing, start_probes{bound});
    const auto has_ended = [&] {
        notes.advance([&](const trace& log, const traced_event& event) {
            read_exits(log, event);
            if (note_in<server_ready>(log, event) || note_in<job_failure>(log, event))
                std::erase(probing, event.node);
        });
        return probing.empty() || !exited.empty() || is_disturbed();
    };
    (void)trial.control()->run_until(has_ended, bound + time_for_jobs(cluster));
}

}  // namespace

command_definition ready_command(std::shared_ptr<const cluster_file> file) {
    const auto wait = [file = std::move(file)](live_trial& trial, const command&,
                                               const settings& parameters) {
        await_readiness(trial, *file->layout(parameters),
                        *recovery_bound(parameters.value("recovers")));
    };
    return {.usage = ready_step_name,
            .about = "waits until the `ready` lines of all servers succeed, unless a fault lasts",
            .run = progress_command{[](const command&) { return response::ok(); }, wait},
            .on_node = false,
            .effect = command_effect::progress};
}

}  // namespace partita::detail
