#include "steady_servers.hpp"

#include <algorithm>
#include <map>

#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

#include "noted_failures.hpp"
#include "restart_timing.hpp"

namespace partita::detail {
namespace {

bool is_watched(const cluster_host& host) {
    return host.role == host_role::server && !host.is_spared &&
           (host.restart || host.program.container);
}

/// What the notes have shown of one server.
struct server_runs {
    std::string name;
    time_point start{};  ///< of its last run
    bool is_running = false;
    /// A server that has just failed after this long may well do so again.
    duration longest_failure{0};
    std::size_t exits = 0;  ///< during the watch
    std::string last_exit{};

    [[nodiscard]] bool is_steady(time_point now, time_point watch_begin) const {
        return is_running && now - std::max(start, watch_begin) >= steady_run_time &&
               now - start >= 2 * longest_failure;
    }
};

}  // namespace

/// Clients find out by themselves whether the servers work, so with them the time is spent only
/// after a restart.
bool needs_steady_servers(live_trial& trial, const cluster_layout& cluster) {
    if (std::ranges::none_of(cluster.hosts, is_watched)) return false;
    const bool has_final_work = cluster.workload || !cluster.final_nodes().empty();
    return !cluster.has_clients() || (trial.is_disturbed() && !has_final_work) ||
           !trial.trace().notes<policy_exit>().empty();
}

std::optional<std::pair<node_id, recovery_failure>> await_steady_servers(
    live_trial& trial, const cluster_layout& cluster, duration bound) {
    trial_control& control = *trial.control();
    const time_point begin = control.now();
    // Failures before the watch count too, unless a fault can have caused them.
    const time_point calm =
        trial.is_disturbed() ? std::min(control.last_fault(), begin) : time_point{};
    std::map<node_id, server_runs> servers;
    for (const cluster_host& each : cluster.hosts) {
        if (is_watched(each) && !resources_of(trial, cluster).absent.contains(each.address.node))
            servers[each.address.node].name = each.address.name;
    }
    bool has_failed = false;
    const auto read = [&](const trace& log, const traced_event& event) {
        const auto entry = servers.find(event.node);
        if (entry == servers.end()) return;
        server_runs& runs = entry->second;
        has_failed = has_failed || note_in<program_exit>(log, event).has_value();
        if (note_in<program_start>(log, event)) runs.start = event.at;
        if (note_in<program_start>(log, event)) runs.is_running = true;
        if (note_in<program_killed>(log, event)) runs.is_running = false;
        if (const auto end = note_in<policy_exit>(log, event)) {
            runs.is_running = false;
            const time_point since = std::max(runs.start, calm);
            if (end->is_failure && event.at > since)
                runs.longest_failure = std::max(runs.longest_failure, event.at - since);
            if (event.at < begin) return;
            ++runs.exits;
            runs.last_exit = description_of(log, event, end->description);
        }
        if (note_in<task_done>(log, event)) servers.erase(entry);
    };
    note_cursor notes(trial);
    for (;;) {
        notes.advance(read);
        // Once is enough: a server may be designed to exit after each round of work.
        std::erase_if(servers, [&](const auto& it) {
            return it.second.is_steady(control.now(), begin) && it.second.exits != 0;
        });
        const auto is_steady = [&](const auto& it) {
            return it.second.is_steady(control.now(), begin);
        };
        if (has_failed || std::ranges::all_of(servers, is_steady)) return std::nullopt;
        if (control.now() >= later(begin, bound)) break;
        trial.take("wait 1s");
    }
    const auto worst =
        std::ranges::max_element(servers, {}, [](const auto& it) { return it.second.exits; });
    const server_runs& runs = worst->second;
    if (runs.exits < 2) return std::nullopt;  // the bound is too short to tell
    return std::pair(
        worst->first,
        recovery_failure{"server keeps restarting",
                         runs.name + " exited " + counted(runs.exits, "time") + " within " +
                             time_in_words(bound) +
                             (trial.is_disturbed() ? " after the faults had ended" : "") +
                             "; the last time, it " + runs.last_exit});
}

}  // namespace partita::detail
