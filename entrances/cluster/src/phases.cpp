#include "phases.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <partita/applications/processes.hpp>
#include <partita/partita.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "ageing.hpp"
#include "cluster_control.hpp"
#include "containers/declared_ports.hpp"
#include "containers/start_order.hpp"
#include "disk_errors.hpp"
#include "noted_failures.hpp"
#include "recovery/recovery.hpp"
#include "workload/cluster_workload.hpp"
#include "workload/workload_phases.hpp"

namespace partita::detail {
namespace {

bool is_failed_exit(const trace& log, const traced_event& event) {
    const auto end = note_in<program_exit>(log, event);
    return end && end->is_failure;
}

/// As trial_control::run_until(). No step ends a fault of the first start, so this does.
bool run_setup_until(live_trial& trial, const cluster_layout& cluster,
                     const std::function<bool()>& is_over, duration time_max) {
    constexpr std::chrono::milliseconds pause{100};
    trial_control& control = *trial.control();
    const time_point limit = later(control.now(), time_max);
    std::size_t deviations_ended = 0;
    const auto has_fault = [&] { return control.deviations_met() != deviations_ended; };
    while (control.run_until([&] { return is_over() || has_fault(); }, limit - control.now())) {
        const time_point end = later(control.now(), std::chrono::seconds(late_fault_seconds_max));
        while (!is_over() && control.now() < std::min(end, limit))
            trial.take("wait " + to_text(duration(pause)));
        if (is_over() || control.now() >= limit) break;
        deviations_ended = control.deviations_met();
        control.allow_deviations(false);  // releases held packets
        trial.take("fault resolve_all");
        disk_supervisor(trial, cluster).restart_impaired();
    }
    return is_over();
}

[[noreturn]] void refuse_undeclared_task(const std::string& name) {
    throw unusable_output(name + " exited with 0 during the set-up; if it is meant to run once, " +
                          "write `task " + name + ":` in place of `node`, or in a Compose file " +
                          "`x-partita: {task: [" + name + "]}`");
}

/// Waits until `is_over`, which follows a call of `read` for each new note. Returns whether that
/// has happened in time. Throws bound_reached at a failed job or a failed program.
bool await_in_setup(live_trial& trial, const cluster_layout& cluster,
                    const std::function<void(const trace&, const traced_event&)>& read,
                    const std::function<bool()>& is_over, duration time_max) {
    note_cursor notes(trial);
    bool has_failed = false;
    std::string undeclared;
    const auto is_decided = [&] {
        notes.advance([&](const trace& log, const traced_event& event) {
            if (read) read(log, event);
            if (const auto task = note_in<undeclared_task>(log, event)) undeclared = task->name;
            has_failed = has_failed || note_in<job_failure>(log, event).has_value() ||
                         is_failed_exit(log, event);
        });
        return is_over() || has_failed || !undeclared.empty();
    };
    const bool has_ended = run_setup_until(trial, cluster, is_decided, time_max);
    if (!undeclared.empty()) refuse_undeclared_task(undeclared);
    if (has_failed) throw bound_reached{setup_failed};
    return has_ended;
}

/// Waits in that way until each node has made one of the Notes; an empty node_id stands for any
/// node.
template <described... Notes>
bool await_notes(live_trial& trial, const cluster_layout& cluster, std::vector<node_id> nodes,
                 duration time_max) {
    // A server that joins late has no part in the set-up.
    const std::set<node_id>& absent = resources_of(trial, cluster).absent;
    std::erase_if(nodes, [&](node_id it) { return absent.contains(it); });
    const auto read = [&](const trace& log, const traced_event& event) {
        if ((note_in<Notes>(log, event) || ...))
            std::erase_if(nodes, [&](node_id it) { return it == event.node || it == node_id{}; });
    };
    return await_in_setup(
        trial, cluster, read, [&] { return nodes.empty(); }, time_max);
}

void start_in_order(live_trial& trial, const cluster_layout& cluster) {
    for (start_order order(trial, cluster); order.has_waiting(); order.start_due()) {
        if (!await_in_setup(
                trial, cluster, nullptr, [&] { return order.is_due(); }, time_for_jobs(cluster)))
            throw bound_reached{setup_failed};
    }
}

template <described Note>
void await_setup(live_trial& trial, const cluster_layout& cluster, std::vector<node_id> nodes,
                 std::string_view failure = setup_failed) {
    if (!await_notes<Note>(trial, cluster, std::move(nodes), time_for_jobs(cluster)))
        throw bound_reached{failure};
}

/// Time passes only up to the last event, so this first waits until `end`. A container with a port
/// is meant to listen, and gets longer.
void await_slow_containers(live_trial& trial, const cluster_layout& cluster, time_point end) {
    constexpr duration declared_time_max = std::chrono::seconds(90);
    const auto has_image = [](const cluster_host& it) { return it.program.container.has_value(); };
    if (std::ranges::none_of(cluster.hosts, has_image)) return;
    if (const duration rest = end - trial.control()->now(); rest > duration{0})
        trial.take("wait " + to_text(rest));
    const auto servers = nodes_where(cluster, [&](const cluster_host& it) {
        return it.awaits_connections && has_image(it) && has_own_tcp_port(*it.program.container);
    });
    (void)await_notes<server_listens>(trial, cluster, servers, declared_time_max);
}

/// For the servers that have no probes, if they have an image or belong to a workload.
void await_connections(live_trial& trial, const cluster_layout& cluster) {
    // A node may be a worker that never listens, so this bound is no failure.
    constexpr duration listen_time_max = std::chrono::seconds(30);
    const auto is_unprobed = [&](const cluster_host& it) {
        return it.role == host_role::server && it.probes.empty() &&
               (cluster.workload || it.awaits_connections);
    };
    if (std::ranges::none_of(cluster.hosts, is_unprobed)) return;
    // A server that carries test commands announces when it is ready.
    const auto listeners = nodes_where(cluster, [&](const cluster_host& it) {
        return it.awaits_connections && !(it.is_spared && cluster.hopes_for_announcement);
    });
    const time_point end = later(trial.control()->now(), listen_time_max);
    if (!await_notes<server_listens, task_done>(trial, cluster, listeners, listen_time_max))
        await_slow_containers(trial, cluster, end);
    // Servers often listen before they have opened their data, and an adapter gives no sign at all.
    trial.take("wait 1s");
    (void)await_notes<server_listens>(trial, cluster, {node_id{}},
                                      duration{0});  // throws after an exit
}

/// As a step, a fault could precede that read, and a schedule could lack it.
void make_first_read(live_trial& trial, const cluster_layout& cluster) {
    const node_id host = cluster.workload->host.node;
    const bool is_disturbed = trial.control()->deviations_met() != 0;  // in the first start
    request<start_first_read>(trial, {host});
    try {
        await_setup<setup_done>(trial, cluster, {host});
    } catch (const bound_reached&) {
        refuse_bad_answers(trial.trace(), is_disturbed);  // they are the better reason
        throw;
    }
    refuse_bad_answers(trial.trace(), is_disturbed);
}

/// No fault may reach the rest of the set-up, whose commands need not tolerate any.
void end_first_start(live_trial& trial, const cluster_layout& cluster, const settings& parameters) {
    // The servers have not started yet if there was nothing to wait for.
    (void)await_notes<program_start>(trial, cluster, cluster.nodes_with(host_role::server),
                                     duration{0});
    resources_of(trial, cluster).starting.clear();
    if (trial.control()->deviations_met() == 0) return;
    if (!recover_servers(trial, cluster, *recovery_bound(parameters.value("recovers"))))
        throw bound_reached{setup_failed};
    trial.take("wait 1s");  // as in await_connections()
    (void)await_notes<server_ready>(trial, cluster, {node_id{}},
                                    duration{0});  // throws after an exit
}

/// The last exit of each machine under a restart policy, before that event.
std::string exits_text(const trace& log, const auto& name_of, std::uint64_t event = UINT64_MAX) {
    std::map<node_id, std::string> exits;
    for (const traced_event& each : log.events()) {
        if (const auto end = note_in<policy_exit>(log, each); end && each.id.value < event)
            exits[each.node] = description_of(log, each, end->description);
    }
    std::string text;
    for (const auto& [id, description] : exits)
        text += "; " + name_of(id) + " has been restarted after it " + description;
    return text;
}

/// Ends the trial with a violation if a server has exited or has not become ready.
void judge_first_start(live_trial& trial, const cluster_layout& cluster,
                       const settings& parameters) {
    resources_of(trial, cluster).starting.clear();
    const trial_control& control = *trial.control();
    if (control.has_property("exits")) trial.take("check exits");
    if (!control.has_property("recovers") || parameters.is("recovers", "off")) return;
    const auto starts = trial.trace().notes<program_start>();
    const std::string exits =
        exits_text(trial.trace(), [&](node_id it) { return cluster.name_of(it); });
    for (const auto& job : trial.trace().notes<job_failure>()) {
        // Until its program starts, the jobs of a machine are `setup` commands.
        const auto start =
            std::ranges::find_if(starts, [&](const auto& it) { return it.node == job.node; });
        if (start == starts.end()) continue;
        const recovery_failure failure{"server is not ready",
                                       start->value.name +
                                           " was not ready after a fault in the first start: " +
                                           job.value.description + exits};
        act_on(trial, job.node, [failure](fiber_context& self) { self.note(failure); });
    }
    trial.take("wait 1ms");  // lets the fibers run
    trial.take("check recovers");
}

/// Those of `setup:` lines, which are clients of the servers.
void run_setup_commands(live_trial& trial, const cluster_layout& cluster,
                        const settings& parameters) {
    const std::vector<node_id> hosts = cluster.nodes_with(host_role::setup);
    request<start_client>(trial, hosts);
    if (hosts.empty() || !parameters.is(first_start_parameter, setup_commands_value))
        return await_setup<setup_done>(trial, cluster, hosts);
    std::set<node_id>& exposed = resources_of(trial, cluster).starting;
    for (const node_id each : cluster.nodes_with(host_role::server)) exposed.insert(each);
    try {
        await_setup<setup_done>(trial, cluster, hosts);
    } catch (const bound_reached&) {
        // A command need not survive a fault, but the servers must.
        exposed.clear();
        if (trial.control()->deviations_met() != 0 &&
            recover_servers(trial, cluster, *recovery_bound(parameters.value("recovers")))) {
            trial.take("wait 1s");  // as in await_connections()
            (void)resources_of(trial, cluster).excuses.grant(excuse::setup_fault);
        }
        throw;
    }
    end_first_start(trial, cluster, parameters);
}

void run_first_command(live_trial& trial, const cluster_layout& cluster,
                       const settings& parameters) {
    const cluster_host* const starter = cluster.template_host();
    if (starter == nullptr) return;
    const test_template tests = selected_template(starter->tests, parameters);
    const std::vector<std::string> firsts = tests.names_with(command_role::first);
    if (firsts.empty()) return;
    // The parameter may name the command of another template.
    const template_command* first = tests.find(parameters.value(first_command_parameter));
    if (first == nullptr) first = tests.find(firsts.front());
    request(trial, {starter->address.node}, start_command{first->name});
    await_setup<command_end>(trial, cluster, {first->node}, "the first_ command did not end");
}

void run_setup(live_trial& trial, const cluster_layout& cluster, const settings& parameters) {
    // The harnesses for Antithesis announce the end of their set-up. Other images need not.
    constexpr duration announcement_time_max = std::chrono::minutes(2);
    start_in_order(trial, cluster);
    await_setup<setup_done>(trial, cluster, nodes_where(cluster, [](const cluster_host& it) {
                                return it.role != host_role::setup && !it.setup.empty();
                            }));
    await_setup<server_ready>(trial, cluster, nodes_where(cluster, has_probes));
    await_setup<hooks_done>(trial, cluster, nodes_where(cluster, [](const cluster_host& it) {
                                return !it.hooks.empty();
                            }));
    await_setup<task_done>(trial, cluster,
                           nodes_where(cluster, [](const cluster_host& it) { return it.is_task; }));
    await_connections(trial, cluster);
    if (parameters.is(first_start_parameter, "on")) end_first_start(trial, cluster, parameters);
    run_setup_commands(trial, cluster, parameters);
    if (cluster.awaits_announcement) {
        // A client may be the one that announces it.
        request<start_client>(trial, cluster.nodes_with(host_role::client));
        await_setup<setup_announcement>(trial, cluster, {node_id{}},
                                        "no program has announced the end of the set-up");
    } else if (cluster.hopes_for_announcement) {
        (void)await_notes<setup_announcement>(trial, cluster, {node_id{}}, announcement_time_max);
    }
    run_first_command(trial, cluster, parameters);
    if (cluster.workload && !cluster.workload->row().first_read.empty())
        make_first_read(trial, cluster);
    const auto nodes = nodes_where(cluster, [](const cluster_host& it) { return it.is_node(); });
    const std::vector<node_id> servers = cluster.nodes_with(host_role::server);
    if (!cluster.has_clients() && resources_of(trial, cluster).finished.size() == servers.size())
        throw bound_reached{"nothing to test: each server has exited with 0 during the set-up"};
    age_system(trial, cluster, parameters);
    if (cluster.workload && cluster.workload->has_client_adapters() &&
        parameters.is(adapter_start_parameter, "early")) {
        request<start_adapters>(trial, {cluster.workload->host.node});
        trial.take("wait 1ms");  // they run until they wait for something
    }
    if (const auto& pause = resources_of(trial, cluster).pause_setup) pause();
    request<sync_files>(trial, servers);
    trial.take("wait 1ms");  // lets the actors handle the request
    act_on(trial, (servers.empty() ? nodes : servers).front(),
           [](fiber_context& self) { self.note(setup_end{}); });
    request<start_client>(trial, cluster.nodes_with(host_role::client));
}

}  // namespace

test_template selected_template(const test_template& all, const settings& parameters) {
    return parameters.has(suite_parameter) ? all.only(parameters.value(suite_parameter)) : all;
}

void set_up_cluster(live_trial& trial, const cluster_layout& cluster, const settings& parameters) {
    try {
        return run_setup(trial, cluster, parameters);
    } catch (const bound_reached&) {
        if (trial.control()->deviations_met() == 0) throw;
    }
    judge_first_start(trial, cluster, parameters);
    throw bound_reached{setup_failed};
}

std::optional<std::string> setup_problem(const name_map& hosts, const trace& log,
                                         const violation& failure) {
    if (!log.notes<setup_end>().empty()) return std::nullopt;
    // Within a set-up, only judge_first_start() checks these.
    using enum violation_kind;
    if (is_one_of(kind_of(failure), client_failed, server_failed, no_recovery)) return std::nullopt;
    std::map<node_id, std::string> running;
    const auto name_of = [&](node_id it) { return host_name(hosts, it); };
    for (const traced_event& each : log.events()) {
        if (const auto job = note_in<job_failure>(log, each))
            return description_of(log, each, job->description) +
                   exits_text(log, name_of, each.id.value);
        if (const auto end = note_in<program_exit>(log, each); end && end->is_failure)
            return description_of(log, each, end->description) + " (before the set-up had ended)";
        if (const auto job = note_in<setup_start>(log, each)) running[each.node] = job->command;
        if (note_in<setup_done>(log, each) || note_in<task_done>(log, each) ||
            note_in<hooks_done>(log, each))
            running.erase(each.node);
    }
    std::string text = failure.explanation;
    for (const auto& [id, command] : running)
        text += "; `" + command + "` on " + host_name(hosts, id) + " had not ended";
    return text + exits_text(log, name_of);
}

}  // namespace partita::detail
