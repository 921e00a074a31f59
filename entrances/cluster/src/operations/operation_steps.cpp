#include "operation_steps.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include <partita/partita.hpp>
#include <partita/runtime/context_access.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "cluster_control.hpp"
#include "cluster_operator.hpp"

namespace partita::detail {
namespace {

using namespace std::chrono_literals;
using shared_file = std::shared_ptr<const cluster_file>;

struct change_row {
    node_change kind;
    const char* summary;
    bool (*is_allowed)(const operation_plan&, const node_plan&);
};

constexpr std::array change_rows{
    change_row{node_change::upgrade, "stops the node, and starts its next version",
               [](const operation_plan&, const node_plan& it) { return !it.upgrade.empty(); }},
    change_row{node_change::downgrade, "stops an upgraded node, and starts its first version",
               [](const operation_plan& all, const node_plan& it) {
                   return all.may_downgrade && !it.upgrade.empty();
               }},
    change_row{node_change::join, "starts a node that is not yet in the cluster",
               [](const operation_plan&, const node_plan& it) { return it.joins_late; }},
    change_row{node_change::leave, "takes the node out of the cluster",
               [](const operation_plan&, const node_plan& it) { return it.may_leave; }},
    change_row{node_change::replace,
               "replaces the node by one with an empty disk and a new address",
               [](const operation_plan&, const node_plan& it) { return it.may_be_replaced; }}};

std::vector<network_host> nodes_for(const change_row& row, const cluster_layout& cluster) {
    std::vector<network_host> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (row.is_allowed(*cluster.operations, each.plan)) nodes.push_back(each.address);
    }
    return nodes;
}

/// Accepts a name or an id.
result<network_host> host_among(const std::vector<network_host>& hosts, const std::string& word) {
    for (const network_host& each : hosts) {
        if (each.name == word || each.node.name() == word) return each;
    }
    return fail(error_code::bad_input, "found " + shown(word) + ", expected " +
                                           (hosts.size() == 1 ? "" : "one of ") +
                                           joined_names(hosts, &network_host::name));
}

/// Returns the name of the step's server, which is empty if it names none.
result<std::string> checked_admin_step(const cluster_layout& cluster, const command& step) {
    constexpr std::string_view option = "server=";
    const auto& commands = cluster.operations->admin;
    if (step.arguments.empty() || !commands.contains(step.arguments.front())) {
        return fail(error_code::bad_input,
                    "expected the name of an `admin` line: " +
                        joined_names(commands, [](const auto& it) { return it.first; }));
    }
    if (step.arguments.size() == 1) return "";
    const std::string& word = step.arguments.back();
    if (step.arguments.size() > 2 || !word.starts_with(option))
        return fail(error_code::bad_input, "found " + shown(word) + ", expected server=NAME");
    return host_among(cluster.operated_servers(), word.substr(option.size()))
        .map(&network_host::name);
}

template <typename Value>
Value or_bad_argument(result<Value> checked, const command& step) {
    if (!checked) throw bad_argument("'" + to_text(step) + "': " + checked.error().message);
    return std::move(*checked);
}

/// The operation has a fiber of its own, because a fault may hold it up until the steps have ended.
response operate(fiber_context& self, const cluster_layout& cluster, const settings& parameters,
                 std::function<std::string(cluster_operator&)> operation) {
    supervised_resources& shared = resources_of(context_access::node_of(self));
    const auto problem = std::make_shared<std::optional<std::string>>();
    shared.operations->begin(cluster.operations->machine,
                             [problem, operation = std::move(operation)](cluster_operator& it) {
                                 *problem = operation(it);
                             });
    operator_state& state = *shared.operations;
    const duration bound = *recovery_bound(parameters.value("recovers"));
    const time_point begin = self.now();
    for (duration pause = 1ms; !*problem; pause = std::min<duration>(2 * pause, 250ms)) {
        self.sleep(pause);
        const current_faults faults = shared.faults();
        const time_point since = std::max({begin, state.last_progress, faults.last_change});
        const std::optional<operator_wait> wait = state.oldest_wait();
        if (*problem || !wait) continue;
        // Such a program usually stays down, so the wait would only use up its bound.
        if (state.has_failed_program) return response::unknown("a program has failed");
        if (self.now() < later(since, bound)) continue;
        // The later steps expect all nodes to be ready, so they cannot make up for this.
        if (!state.overdue && !faults.has_any) state.overdue = wait;
        return response::unknown("it goes on in the background");
    }
    return (*problem)->empty() ? response::ok() : response::fail(**problem);
}

command_definition admin_step(const shared_file& file) {
    const auto run = [file](fiber_context& self, const command& step, const settings& parameters) {
        const cluster_layout& cluster = *file->layout(parameters);
        const std::string server = or_bad_argument(checked_admin_step(cluster, step), step);
        return operate(self, cluster, parameters,
                       [name = step.arguments.front(), server](cluster_operator& it) {
                           return it.administer(name, server);
                       });
    };
    return {.usage = std::string(admin_command) + " NAME [server=NODE]",
            .about = "runs the command of an `admin` line, which may fail",
            .run = run,
            .precondition =
                [file](const std::any&, const command& step) {
                    return checked_admin_step(file->usual_layout(), step).has_value();
                },
            .on_node = false,
            .effect = command_effect::launch,
            .disturbs = true};
}

command_definition change_step(const change_row& row, const shared_file& file) {
    const auto run = [&row, file](fiber_context& self, const command& step,
                                  const settings& parameters) {
        const cluster_layout& cluster = *file->layout(parameters);
        auto host = host_among(nodes_for(row, cluster), step.arguments.front());
        if (!host) host.error().message += ": the cluster file allows this step for no other node";
        const node_id id = or_bad_argument(std::move(host), step).node;
        return operate(self, cluster, parameters,
                       [&row, id](cluster_operator& it) { return it.change(row.kind, id); });
    };
    return {.usage = std::string(word_for(row.kind)) + " NODE",
            .about = row.summary,
            .run = run,
            .on_node = false,
            .effect = command_effect::launch,
            .disturbs = true};
}

/// See service::attempt.
std::optional<std::string> attempt_admin(live_trial& trial, const cluster_layout& cluster,
                                         const std::string& name, const std::string& server) {
    supervised_resources& shared = resources_of(trial, cluster);
    operator_state& state = *shared.operations;
    const auto problem = std::make_shared<std::optional<std::string>>();
    state.begin(cluster.operations->machine,
                [=](cluster_operator& it) { *problem = it.try_command(name, server); });
    if (!trial.control()->run_until([&] { return problem->has_value(); }, time_for_jobs(cluster)))
        throw bound_reached{"an `admin` command did not end"};
    return problem->value().empty() || state.has_failed_program ? std::nullopt : *problem;
}

}  // namespace

bool selects_server(const operator_command& line) {
    return line.is_local ||
           joined(line.words, " ").find(std::string("${") + contact_placeholder + "}") !=
               std::string::npos;
}

std::vector<service> admin_services(live_trial& trial, const cluster_layout& cluster) {
    const std::set<node_id>& absent = resources_of(trial, cluster).absent;
    const std::vector<network_host> servers = cluster.operated_servers();
    std::vector<service> services;
    for (const auto& [name, line] : cluster.operations->admin) {
        service& entry = services.emplace_back();
        entry.name = admin_command + (" " + name);
        entry.changes_roles = true;
        entry.attempt = [&trial, &cluster, own = name](const std::string& it) {
            return attempt_admin(trial, cluster, own, it);
        };
        for (const network_host& each : servers) {
            if (!absent.contains(each.node) && (entry.servers.empty() || selects_server(line)))
                entry.servers.push_back(each.name);
        }
        for (const operation& each : trial.history()) {
            if (each.command.name != admin_command || each.command.arguments.front() != name)
                continue;
            const std::string named =
                selects_server(line) ? checked_admin_step(cluster, each.command).value() : "";
            entry.usual_servers.push_back(present_server(servers, named, absent).name);
        }
    }
    return services;
}

void add_operation_steps(application& app, const std::shared_ptr<const cluster_file>& file) {
    const cluster_layout& cluster = file->usual_layout();
    application_builder builder = define_application(app.name);
    if (!cluster.operations->admin.empty()) builder.command(admin_step(file));
    for (const change_row& row : change_rows) {
        if (!nodes_for(row, cluster).empty()) builder.command(change_step(row, file));
    }
    const application parts =
        builder.tells<operator_action>([](const operator_action& it) { return it.text; });
    app.commands.insert(app.commands.end(), parts.commands.begin(), parts.commands.end());
    app.told.push_back(parts.told.front());
    app.minor_messages.emplace_back("machine_order");
}

std::vector<allowed_operation> allowed_operations(const cluster_layout& cluster) {
    std::vector<allowed_operation> steps;
    if (!cluster.operations) return steps;
    for (const auto& [name, command] : cluster.operations->admin)
        steps.push_back({admin_command + (" " + name)});
    for (const change_row& row : change_rows) {
        for (const network_host& each : nodes_for(row, cluster))
            steps.push_back({std::string(word_for(row.kind)), each.node});
    }
    return steps;
}

void prepare_operations(const cluster_layout& cluster, supervised_resources& shared) {
    if (!cluster.operations || shared.operations) return;
    shared.operations = std::make_shared<operator_state>();
    for (const cluster_host& each : cluster.hosts) {
        shared.operations->machines[each.address.node].is_held = each.plan.joins_late;
        if (each.plan.joins_late) shared.absent.insert(each.address.node);
    }
}

std::optional<operator_wait> await_operations(live_trial& trial, const cluster_layout& cluster,
                                              duration bound) {
    if (!cluster.operations) return std::nullopt;
    const operator_state& state = *resources_of(trial, cluster).operations;
    const time_point begin = trial.control()->now();
    if (state.overdue) return state.overdue;
    while (!state.open.empty() || !state.due.empty()) {
        if (state.has_failed_program && trial.control()->has_property("exits")) return std::nullopt;
        if (trial.control()->now() >= later(std::max(begin, state.last_progress), bound)) {
            if (auto wait = state.oldest_wait()) return wait;
            // An `admin` command has its own bound, which may be longer than this one.
            if (state.is_cold) throw bound_reached{"a server did not start again"};
        }
        trial.take("wait 250ms");
    }
    return std::nullopt;
}

}  // namespace partita::detail
