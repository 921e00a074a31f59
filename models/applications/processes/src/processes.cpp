// The application `processes`: its parameters, commands and properties.

#include <partita/applications/processes.hpp>

#include <algorithm>

#include <partita/applications/program_nodes.hpp>
#include <partita/partita.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/printed_history.hpp>

#include "cluster_actor.hpp"
#include "cluster_file.hpp"
#include "phases.hpp"

namespace partita {
namespace detail {
namespace {

using shared_file = std::shared_ptr<const cluster_file>;

// ---- nodes and commands ------------------------------------------------------------------------

result<void> check_cluster(const cluster_file& file, const settings& parameters) {
    const result<cluster_layout>& cluster = file.layout(parameters);
    if (!cluster) return tl::unexpected(cluster.error());
    const std::size_t count = cluster->nodes_with(host_role::server).size();
    if (count == parameters.number("nodes")) return {};
    return fail(error_code::bad_input, parameters.value("cluster") + " has " +
                                           counted(count, "node") + ", not " +
                                           parameters.value("nodes"));
}

void start_host(const cluster_layout& cluster, node& here, const settings& parameters) {
    for (const cluster_host& each : cluster.hosts) {
        if (each.address.node != here.id()) continue;
        cluster_actor_options options{
            .host = each,
            .checker = here.id() == node_id("c1") ? cluster.checker : nullptr,
            .is_first_start = here.incarnation() == 1,
            .waits_for_setup = cluster.has_setup,
            .logs = parameters.is("logs", "on")};
        apply_settings(parameters, options.host.program);
        here.spawn_behaviour(cluster_actor_name, make_cluster_actor(std::move(options)));
    }
}

std::vector<node_id> client_nodes(const cluster_layout& cluster) {
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (each.role != host_role::server) nodes.push_back(each.address.node);
    }
    if (nodes.empty()) nodes.emplace_back("c1");  // runs the commands
    return nodes;
}

response pass_time(fiber_context& self, const command& request) {
    constexpr std::int64_t seconds_max = 3'600;
    self.sleep(std::chrono::seconds(request.number(0, 0, seconds_max)));
    return response::ok();
}

command_definition final_command(const std::vector<node_id>& finals) {
    return {.usage = "final",
            .about = "ends the faults and runs the final clients; every trial ends with it",
            .run =
                [finals](fiber_context& self, const command&) {
                    for (const node_id each : finals)
                        self.send(actor_id::named(each, cluster_actor_name), start_client{});
                    return response::ok();
                },
            .on_node = false};
}

// ---- properties --------------------------------------------------------------------------------

std::optional<finding> check_exits(const evidence& facts) {
    for (const auto& each : facts.trace.notes<program_exit>()) {
        if (!each.value.is_failure) continue;
        const bool is_server = std::ranges::count(facts.nodes, each.node) != 0;
        return finding{is_server ? "server exited" : "client failed", each.value.description};
    }
    return std::nullopt;
}

property children_property(const name_map& hosts) {
    const auto check = [hosts](const evidence& facts) -> std::optional<finding> {
        const auto crashes = facts.trace.notes<child_crash>();
        if (crashes.empty()) return std::nullopt;
        const auto& [id, time, child] = crashes.front();
        return finding{"child crashed",
                       child.program + " (process " + std::to_string(child.process) + ") on " +
                           host_name(hosts, id) + " was killed by " + child.signal};
    };
    return {"children", "no child process dies of SIGSEGV, SIGABRT or a similar signal", check,
            [](const settings& parameters) { return parameters.is("children", "on"); }};
}

std::optional<finding> check_history(const history_checker* checker, const evidence& facts) {
    const auto operations = printed_history(facts.trace);
    if (checker == nullptr && operations && !operations->empty())
        throw bound_reached{"the clients print a history, but the cluster file has no check"};
    if (checker == nullptr) return std::nullopt;
    if (facts.trace.notes<history_line>().empty())
        throw bound_reached{"no client printed an operation"};
    if (operations &&
        std::ranges::count(*operations, response_kind::ok, &client_operation::outcome) == 0)
        throw bound_reached{"no operation of a client succeeded"};
    return finding_of(operations.and_then([&](const auto& it) { return checker->check(it, {}); }));
}

/// Returns the event that violates the property, or UINT64_MAX if no single event does.
std::uint64_t failing_event(const trace& log, const std::string& property) {
    for (const traced_event& each : log.events()) {
        const auto end = note_in<program_exit>(log, each);
        if ((property == "exits" && end && end->is_failure) ||
            (property == "children" && note_in<child_crash>(log, each)))
            return each.id.value;
    }
    return UINT64_MAX;
}

std::optional<violation> excuse_failure(const cluster_layout& cluster, const name_map& hosts,
                                        const trace& log, const violation& failure) {
    const auto gap = first_gap(hosts, log, failing_event(log, failure.property));
    const auto problem = cluster.has_setup ? setup_problem(hosts, log, failure) : std::nullopt;
    if (!problem) return after_gap(failure, gap);
    // A limit of Partita or the watchdog keeps its own kind.
    return violation{std::string(setup_property), failure.kind,
                     *problem + (gap ? ". Before that, " + *gap : "")};
}

// ---- the application ---------------------------------------------------------------------------

name_map host_names_of(const cluster_layout& cluster) {
    name_map names;
    for (const cluster_host& each : cluster.hosts) {
        if (can_name_node(each.address.name)) names[each.address.node.name()] = each.address.name;
    }
    return names;
}

/// The parts that the application has even without a file, in which case `file` is empty.
application cluster_application(const shared_file& file) {
    const cluster_layout& cluster = file->usual_layout();
    constexpr std::size_t logged_bytes_max = 1'000;
    const std::size_t servers = cluster.nodes_with(host_role::server).size();
    application app = with_programs(
        define_application("processes")
            .about("unchanged programs that use TCP, described by a cluster file")
            .nodes(
                {.least = 1, .most = cluster_hosts_max, .usual = std::max<std::size_t>(servers, 1)})
            .options({{"cluster", "none", "the cluster file"},
                      {"logs", "off", "show what the programs print", {"off", "on"}},
                      {"children", file->children(), "check the property children", {"off", "on"}}})
            .command({.usage = "sleep SECONDS",
                      .about = "lets the clients work",
                      .run = pass_time,
                      .arguments = one_integer(1, 8),
                      .on_node = false})
            .command(final_command(cluster.nodes_with(host_role::final_client)))
            .workload({"sleep 5"})
            .commands_most(3)
            .clients_most(1)
            .bounds({.command_max = std::chrono::hours(24),
                     .settle_max = std::chrono::milliseconds(10)})
            .always("exits", "no server exits, and clients exit with code 0", check_exits)
            .always({children_property(host_names_of(cluster))})
            .always("history", "what the clients print passes the file's check",
                    [file](const evidence& facts) {
                        return check_history(file->layout(facts.settings)->checker, facts);
                    })
            .tells<program_start>([](const program_start&) { return "starts"; })
            .tells<program_killed>([](const program_killed& it) { return it.description; })
            .tells<setup_start>([](const setup_start& it) { return "runs " + it.command; })
            .tells<server_ready>([](const server_ready&) { return "is ready"; })
            .tells<program_output>([](const program_output& it) {
                return "prints " + without_controls(it.line, logged_bytes_max);
            }));
    app.outside_nodes = [nodes = client_nodes(cluster)](const settings&) { return nodes; };
    app.runs_programs = true;
    app.log_parameter = "logs";
    app.file_parameter = "cluster";
    return app;
}

result<application> load_cluster(const application_file& source) {
    const application blank = process_cluster();
    std::vector<parameter> reserved = common_parameters(blank);
    reserved.insert(reserved.end(), blank.parameters.begin(), blank.parameters.end());
    const auto parsed = cluster_file::parse(source, reserved);
    if (!parsed) return tl::unexpected(parsed.error());
    const shared_file& file = *parsed;
    const cluster_layout& usual = file->usual_layout();
    application app = cluster_application(file);
    app.parameters.insert(app.parameters.end(), file->parameters().begin(),
                          file->parameters().end());
    app.file = source;
    app.host_names = host_names_of(usual);
    // All other functions get only settings that have passed this one, so their layout is valid.
    app.check_settings = [file](const settings& it) { return check_cluster(*file, it); };
    app.usual_faults = [file](const settings& it) { return file->layout(it)->faults; };
    app.start = [file](node& here, const settings& it) { start_host(*file->layout(it), here, it); };
    if (usual.has_setup) {
        app.prologue = [file](live_trial& trial, const settings& it) {
            set_up_cluster(trial, *file->layout(it));
        };
    }
    app.epilogue = [file](live_trial& trial, const settings& it) {
        finish_cluster(trial, *file->layout(it));
    };
    app.excuse = [file, hosts = app.host_names](const trace& log, const violation& failure) {
        return excuse_failure(file->usual_layout(), hosts, log, failure);
    };
    return app;
}

}  // namespace
}  // namespace detail

application process_cluster() {
    application app = detail::cluster_application(std::make_shared<detail::cluster_file>());
    app.start = [](node&, const settings&) { throw bound_reached{"no cluster file"}; };
    app.usual_faults = [](const settings&) { return declared_faults{}; };
    app.load = detail::load_cluster;
    return app;
}

}  // namespace partita
