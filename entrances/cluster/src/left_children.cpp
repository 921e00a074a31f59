#include "left_children.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <partita/processes/process_actor.hpp>
#include <partita/schedules/excuses.hpp>

#include "cluster_control.hpp"
#include "recovery/recovery.hpp"

namespace partita::detail {

void wait_for_children(live_trial& trial, const std::vector<node_id>& machines,
                       const std::function<bool()>& have_ended, duration bound) {
    // A periodic child shows what it does in a few rounds, and each trial pays for them. One that
    // works towards an end pauses only for syncs, which are shorter than this.
    constexpr duration pause_min = std::chrono::milliseconds(5);
    constexpr std::uint64_t pauses_max = 32;
    constexpr std::uint64_t turns_max = 2'000;
    constexpr std::uint64_t system_calls_max = 25'000;
    trial_control& control = *trial.control();
    const supervised_resources& shared = resources_of(*control.find(machines.front()));
    const auto system_calls = [&] {
        std::uint64_t total = 0;
        for (const auto& [machine, count] : shared.system_calls)
            total += std::ranges::count(machines, machine) != 0 ? count : 0;
        return total;
    };
    const std::uint64_t calls_before = system_calls();
    std::uint64_t calls = calls_before;
    std::uint64_t turns = 0;
    std::uint64_t pauses = 0;
    time_point last_turn = control.now();
    const auto is_over = [&] {
        if (const std::uint64_t total = system_calls(); total != calls) {
            calls = total;
            ++turns;
            if (control.now() - last_turn >= pause_min) ++pauses;
            last_turn = control.now();
        }
        return have_ended() || pauses >= pauses_max || turns >= turns_max ||
               calls - calls_before >= system_calls_max;
    };
    (void)control.run_until(is_over, bound);
}

std::vector<node_id> await_children(live_trial& trial, const cluster_layout& cluster,
                                    duration bound) {
    // Servers cost real time even while the children sleep.
    constexpr duration time_with_servers_max = std::chrono::minutes(1);
    std::set<node_id> machines;
    bool has_failed = false;
    std::size_t events_read = 0;
    const auto have_ended = [&] {
        for (const trace& log = trial.trace(); events_read < log.events().size(); ++events_read) {
            const traced_event& event = log.events()[events_read];
            if (event.kind == event_kind::restart) machines.erase(event.node);
            if (event.kind != event_kind::note) continue;
            const auto jobs = note_in<jobs_with_children>(log, event);
            if (jobs && jobs->count != 0) machines.insert(event.node);
            if (jobs && jobs->count == 0) machines.erase(event.node);
            const auto end = note_in<program_exit>(log, event);
            has_failed = has_failed || (end && end->is_failure) ||
                         note_in<recovery_failure>(log, event).has_value();
        }
        std::erase_if(machines, [&](node_id it) { return trial.control()->find(it) == nullptr; });
        return machines.empty() || has_failed;
    };
    if (have_ended()) return {};
    if (!cluster.nodes_with(host_role::server).empty())
        bound = std::min(bound, time_with_servers_max);
    wait_for_children(trial, {machines.begin(), machines.end()}, have_ended, bound);
    if (have_ended()) return {};
    return {machines.begin(), machines.end()};
}

void finish_children(live_trial& trial, const cluster_layout& cluster, duration bound) {
    for (const node_id each : await_children(trial, cluster, bound)) {
        excuse_log& excuses = resources_of(*trial.control()->find(each)).excuses;
        if (!excuses.grant(excuse::daemon, cluster.name_of(each)))
            throw bound_reached{"a program has left processes that do not end"};
    }
}

}  // namespace partita::detail
