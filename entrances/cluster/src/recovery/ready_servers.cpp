#include "ready_servers.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/text/duration.hpp>

#include "disk_errors.hpp"
#include "request_watch.hpp"
#include "side_modes.hpp"
#include "workload/cluster_workload.hpp"

namespace partita::detail {
namespace {

server_failure unready(node_id server, std::string explanation) {
    return {server, {"server is not ready", std::move(explanation)}};
}

/// A declared port on which a server has listened, and does not now.
std::optional<std::pair<node_id, std::uint16_t>> closed_port(const supervised_resources& shared) {
    for (const auto& [server, ports] : shared.ports) {
        for (const auto& [port, is_open] : ports) {
            if (!is_open && !shared.stays_down(server)) return std::pair(server, port);
        }
    }
    return std::nullopt;
}

/// In the side trial without restarts, the clients must still find out whether it answers.
bool may_refuse_probes(const supervised_resources& shared, node_id server, time_point now) {
    return omits_restarts(shared) && shared.impaired.contains(server) &&
           !shared.requests->is_silent_since(server, now - answer_time_max);
}

}  // namespace

std::string within_bound(const live_trial& trial, duration bound) {
    return "within " + time_in_words(bound) +
           (trial.is_disturbed() ? " after the faults had ended" : "");
}

std::optional<server_failure> await_ready_servers(live_trial& trial, const cluster_layout& cluster,
                                                  duration bound) {
    const supervised_resources& shared = resources_of(trial, cluster);
    const std::vector<node_id> servers = nodes_where(cluster, [&](const cluster_host& it) {
        return it.role == host_role::server && !shared.stays_down(it.address.node);
    });
    trial_control& control = *trial.control();
    std::vector<node_id> exited;
    std::vector<node_id> probing;
    std::optional<std::pair<node_id, std::string>> failure;
    std::map<node_id, bool> is_listening;  // of those that have listened at some time
    note_cursor notes(trial);
    const auto read = [&](const trace& log, const traced_event& event) {
        if (shared.absent.contains(event.node)) return;
        if (note_in<server_listens>(log, event)) is_listening[event.node] = true;
        if (note_in<program_start>(log, event) && is_listening.contains(event.node))
            is_listening[event.node] = false;
        if (note_in<program_start>(log, event)) std::erase(exited, event.node);
        if (note_in<program_exit>(log, event) && std::ranges::count(servers, event.node) != 0)
            exited.push_back(event.node);
        if (note_in<server_ready>(log, event)) std::erase(probing, event.node);
        const auto job = note_in<job_failure>(log, event);
        if (job && may_refuse_probes(shared, event.node, control.now())) {
            std::erase(probing, event.node);
        } else if (job && cluster.host_of(event.node).role != host_role::setup) {
            // A failed `setup:` command says nothing about the servers.
            failure.emplace(event.node, job->description);
        }
    };
    // After the fault `stop`, a program may still be shutting down.
    const auto is_running = [&](node_id id) {
        const node* const host = control.find(id);
        return host != nullptr && host->machine() != nullptr && host->machine()->is_running();
    };
    // A final client may run on the machine of a faulty client.
    const auto is_up = [&](node_id id) { return control.find(id) != nullptr; };
    const std::vector<node_id> finals = cluster.final_nodes();
    const auto all_run = [&] {
        notes.advance(read);
        return !exited.empty() ||
               (std::ranges::all_of(servers, is_running) && std::ranges::all_of(finals, is_up));
    };
    if (!control.run_until(all_run, time_for_jobs(cluster)))
        throw bound_reached{"a server did not start again"};
    const auto deaf_server = [&] {
        return std::ranges::find_if(is_listening, [](const auto& it) { return !it.second; });
    };
    const auto all_listen = [&] {
        notes.advance(read);
        return !exited.empty() || deaf_server() == is_listening.end();
    };
    if (!control.run_until(all_listen, bound)) {
        const node_id server = deaf_server()->first;
        return unready(server, cluster.name_of(server) + " did not accept connections " +
                                   within_bound(trial, bound));
    }
    const auto has_all_ports = [&] {
        notes.advance(read);
        return !exited.empty() || !closed_port(shared);
    };
    if (!control.run_until(has_all_ports, bound)) {
        const auto [server, port] = *closed_port(shared);
        return unready(server, cluster.name_of(server) + " did not listen on port " +
                                   std::to_string(port) + " again " + within_bound(trial, bound));
    }
    if (!exited.empty()) return std::nullopt;
    probing = nodes_where(cluster, [&](const cluster_host& it) {
        return has_probes(it) && !shared.absent.contains(it.address.node);
    });
    request(trial, probing, start_probes{bound});
    const auto all_ready = [&] {
        notes.advance(read);
        return probing.empty() || !exited.empty() || failure.has_value();
    };
    if (!control.run_until(all_ready, bound + time_for_jobs(cluster)))
        throw bound_reached{"a server did not become ready again"};
    if (!failure) return std::nullopt;
    return unready(failure->first,
                   cluster.name_of(failure->first) +
                       " was not ready after the faults had ended: " + failure->second);
}

std::optional<server_failure> await_abandoned_requests(live_trial& trial,
                                                       const cluster_layout& cluster,
                                                       duration bound) {
    const supervised_resources& shared = resources_of(trial, cluster);
    std::set<std::string> usual;
    const auto silent_server = [&] {
        return std::ranges::find_if(shared.impaired, [&](node_id it) {
            return shared.requests->holds_abandoned_request(it) &&
                   !usual.contains(cluster.name_of(it));
        });
    };
    const auto has_ended = [&] { return silent_server() == shared.impaired.end(); };
    if (has_ended()) return std::nullopt;
    usual = shared.lab->undisturbed({}).holding;
    if (has_ended()) return std::nullopt;
    trial.control()->allow_deviations(false);
    trial.take("fault resolve_all");
    if (trial.control()->run_until(has_ended, bound)) return std::nullopt;
    const node_id server = *silent_server();
    return server_failure{
        server,
        {"server does not answer",
         "since its disk error, " + cluster.name_of(server) +
             " has left a request without an answer, and did not close its connection " +
             within_bound(trial, bound)}};
}

}  // namespace partita::detail
