#include "noted_excuses.hpp"

#include <partita/processes/process_actor.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/account.hpp>

#include "cluster_control.hpp"
#include "disk_errors.hpp"

namespace partita::detail {

void excuse_ended_children(excuse_log& excuses, std::string_view program) {
    if (!excuses.grant(excuse::ended_children, program))
        throw bound_reached{"a program has left processes running"};
}

void grant_noted_excuses(live_trial& trial, const cluster_layout& cluster,
                         const settings& parameters) {
    const trace& log = trial.trace();
    // The machine of a single program is down if the trial ends in a power loss.
    const auto machines = nodes_where(cluster, [&](const cluster_host& it) {
        return trial.control()->find(it.address.node) != nullptr;
    });
    if (machines.empty()) return;
    excuse_log& excuses = resources_of(*trial.control()->find(machines.front())).excuses;
    for (const traced_event& each : log.events()) {
        if (note_in<program_orphans>(log, each) &&
            cluster.host_of(each.node).role != host_role::server)
            excuse_ended_children(excuses, cluster.name_of(each.node));
        if (const auto leak = note_in<goroutine_leak>(log, each)) {
            for (const runtime_stack& stuck : leak->goroutines)
                excuses.grant(excuse::goroutine_leak, stuck.frames.front().line);
        }
        if (const auto skip = note_in<unchecked_goroutines>(log, each);
            skip && !excuses.grant(excuse::goroutine_check, skip->obstacle))
            throw bound_reached{"goroutines cannot be checked, because of " + skip->obstacle};
        if (const auto assertion = note_in<program_assertion>(log, each);
            assertion && is_report_of_disk_error(log, each, *assertion))
            excuses.grant(excuse::disk_log, cluster.name_of(each.node));
        const auto child = note_in<child_crash>(log, each);
        if (!child && !note_in<child_finding>(log, each)) continue;
        if (parameters.is("children", "off")) {
            excuses.grant(excuse::child_crash, cluster.name_of(each.node));
        } else if (child && is_exit_at_disk_error(log, each, *child)) {
            excuses.grant(excuse::disk_exit, cluster.name_of(each.node));
        }
    }
}

}  // namespace partita::detail
