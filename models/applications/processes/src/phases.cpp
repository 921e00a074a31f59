#include "phases.hpp"

#include <algorithm>
#include <map>

#include <partita/applications/processes.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>

#include "cluster_actor.hpp"

namespace partita::detail {
namespace {

constexpr int client_seconds_max = 600;
/// How long the fault of a deviation may last once the steps have ended.
constexpr int late_fault_seconds_max = 10;

/// Follows the notes of a running trial. Reads each event once.
class note_cursor {
   public:
    /// Starts at the first event.
    explicit note_cursor(live_trial& trial) : trial_(trial) {}

    /// Calls `visit(trace, event)` for each new note.
    void advance(const auto& visit) {
        const trace& log = trial_.trace();
        for (; next_ < log.events().size(); ++next_) {
            if (log.events()[next_].kind == event_kind::note) visit(log, log.events()[next_]);
        }
    }

   private:
    live_trial& trial_;
    std::size_t next_ = 0;
};

/// Runs `action` in an actor of the node, which must be up.
void act_on(live_trial& trial, node_id id, const fiber_function& action) {
    if (node* const host = trial.control()->find(id)) host->spawn_fiber("", action);
}

/// Sends a request to the cluster's actor on each node, without using the network.
template <described Request>
void request(live_trial& trial, const std::vector<node_id>& nodes) {
    for (const node_id each : nodes) {
        act_on(trial, each,
               [](fiber_context& self) { self.send(self.local(cluster_actor_name), Request{}); });
    }
}

std::vector<node_id> nodes_where(const cluster_layout& cluster, const auto& condition) {
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (condition(each)) nodes.push_back(each.address.node);
    }
    return nodes;
}

bool has_probes(const cluster_host& host) { return !host.probes.empty(); }

/// The actors bound each command, so this bound is reached only if one of them is stuck.
duration time_for_jobs(const cluster_layout& cluster) {
    std::size_t commands = 1;
    for (const cluster_host& each : cluster.hosts) commands += each.setup.size();
    return 2 * static_cast<std::int64_t>(commands) * setup_time_max;
}

/// Waits until each node has made a Note. Throws bound_reached at a failed job or a failed program.
template <described Note>
void await_setup(live_trial& trial, const cluster_layout& cluster, std::vector<node_id> nodes) {
    note_cursor notes(trial);
    bool has_failed = false;
    const auto is_over = [&] {
        notes.advance([&](const trace& log, const traced_event& event) {
            if (note_in<Note>(log, event)) std::erase(nodes, event.node);
            has_failed = has_failed || note_in<job_failure>(log, event).has_value() ||
                         note_in<program_exit>(log, event).has_value();
        });
        return nodes.empty() || has_failed;
    };
    if (!trial.control()->run_until(is_over, time_for_jobs(cluster)) || has_failed)
        throw bound_reached{setup_failed};
}

/// Ends all faults, including held messages.
void end_faults(live_trial& trial) {
    trial.control()->allow_deviations(false);
    trial.take("fault resolve_all");
}

void wait_for_clients(live_trial& trial, std::vector<node_id> running) {
    trial_control& control = *trial.control();
    note_cursor notes(trial);
    std::string failure;
    std::size_t deviations_ended = control.deviations_met();
    int fault_seconds = 0;
    for (int second = 0; second < client_seconds_max; ++second) {
        trial.take("wait 1s");
        notes.advance([&](const trace& log, const traced_event& event) {
            const auto end = note_in<program_exit>(log, event);
            if (!end) return;
            std::erase(running, event.node);
            if (end->is_failure && failure.empty()) failure = end->description;
        });
        if (running.empty()) return;
        if (control.deviations_met() == deviations_ended ||
            ++fault_seconds < late_fault_seconds_max)
            continue;
        end_faults(trial);
        control.allow_deviations(true);
        deviations_ended = control.deviations_met();
        fault_seconds = 0;
    }
    if (!failure.empty())
        throw assertion_failed("client stuck", "a client did not exit after " + failure);
    throw bound_reached{"a client did not exit within 10 minutes"};
}

/// Waits until all servers run again and are ready. A server that has exited may keep the others
/// from becoming ready, so then it does not wait: the properties judge the exit.
void wait_for_servers(live_trial& trial, const cluster_layout& cluster) {
    trial_control& control = *trial.control();
    const std::vector<node_id> servers = cluster.nodes_with(host_role::server);
    std::vector<node_id> exited;
    std::vector<node_id> probing;
    static thread_local std::string failure;  // must outlive the exception
    failure.clear();
    note_cursor notes(trial);
    const auto read = [&](const trace& log, const traced_event& event) {
        if (note_in<program_start>(log, event)) std::erase(exited, event.node);
        if (note_in<program_exit>(log, event) && std::ranges::count(servers, event.node) != 0)
            exited.push_back(event.node);
        if (note_in<server_ready>(log, event)) std::erase(probing, event.node);
        if (const auto job = note_in<job_failure>(log, event))
            failure = "a server was not ready after the faults had ended: " + job->description;
    };
    // After the fault `stop`, a program may still be shutting down.
    const auto is_running = [&](node_id id) {
        const node* const host = control.find(id);
        return host != nullptr && host->machine() != nullptr && host->machine()->is_running();
    };
    const auto all_run = [&] {
        notes.advance(read);
        return !exited.empty() || std::ranges::all_of(servers, is_running);
    };
    if (!control.run_until(all_run, time_for_jobs(cluster)))
        throw bound_reached{"a server did not start again"};
    if (!exited.empty()) return;
    probing = nodes_where(cluster, has_probes);
    request<start_probes>(trial, probing);
    const auto all_ready = [&] {
        notes.advance(read);
        return probing.empty() || !exited.empty() || !failure.empty();
    };
    if (!control.run_until(all_ready, time_for_jobs(cluster)))
        throw bound_reached{"a server did not become ready again"};
    if (!failure.empty()) throw bound_reached{failure};
}

}  // namespace

void set_up_cluster(live_trial& trial, const cluster_layout& cluster) {
    await_setup<setup_done>(trial, cluster, nodes_where(cluster, [](const cluster_host& it) {
                                return it.role != host_role::setup && !it.setup.empty();
                            }));
    await_setup<server_ready>(trial, cluster, nodes_where(cluster, has_probes));
    request<start_client>(trial, cluster.nodes_with(host_role::setup));
    await_setup<setup_done>(trial, cluster, cluster.nodes_with(host_role::setup));
    const std::vector<node_id> servers = cluster.nodes_with(host_role::server);
    request<sync_files>(trial, servers);
    trial.take("wait 1ms");  // lets the actors handle the request
    act_on(trial, servers.front(), [](fiber_context& self) { self.note(setup_end{}); });
    request<start_client>(trial, cluster.nodes_with(host_role::client));
}

std::optional<std::string> setup_problem(const name_map& hosts, const trace& log,
                                         const violation& failure) {
    if (!log.notes<setup_end>().empty()) return std::nullopt;
    std::map<node_id, std::string> running;
    for (const traced_event& each : log.events()) {
        if (const auto job = note_in<job_failure>(log, each)) return job->description;
        if (const auto end = note_in<program_exit>(log, each))
            return end->description + " (before the set-up had ended)";
        if (const auto job = note_in<setup_start>(log, each)) running[each.node] = job->command;
        if (note_in<setup_done>(log, each)) running.erase(each.node);
    }
    std::string text = failure.explanation;
    for (const auto& [id, command] : running)
        text += "; `" + command + "` on " + host_name(hosts, id) + " had not ended";
    return text;
}

void finish_cluster(live_trial& trial, const cluster_layout& cluster) {
    if (trial.is_disturbed()) {
        end_faults(trial);
        trial.control()->allow_deviations(true);
    }
    wait_for_clients(trial, cluster.nodes_with(host_role::client));
    const std::vector<node_id> finals = cluster.nodes_with(host_role::final_client);
    if (finals.empty() && std::ranges::none_of(cluster.hosts, has_probes)) return;
    trial.control()->allow_deviations(false);
    if (trial.is_disturbed()) {
        end_faults(trial);
        trial.settle();  // waits for delayed packets
        wait_for_servers(trial, cluster);
    }
    if (finals.empty()) return;
    trial.take("final");
    wait_for_clients(trial, finals);
}

}  // namespace partita::detail
