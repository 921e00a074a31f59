// The application `processes`: its parameters, commands and properties.

#include <partita/applications/processes.hpp>

#include <algorithm>

#include <partita/applications/program_nodes.hpp>
#include <partita/partita.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/stalls.hpp>

#include "cluster_actor.hpp"
#include "cluster_file.hpp"
#include "phases.hpp"
#include "recovery.hpp"
#include "verdicts.hpp"

namespace partita {
namespace detail {
namespace {

using shared_file = std::shared_ptr<const cluster_file>;

// ---- nodes and commands ------------------------------------------------------------------------

result<void> check_cluster(const cluster_file& file, const settings& parameters) {
    if (const auto bound = recovery_bound(parameters.value("recovers")); !bound)
        return tl::unexpected(bound.error());
    if (auto status = check_program_settings(parameters); !status) return status;
    if (file.is_one_program() && parameters.is("command", "none"))
        return fail(error_code::bad_input,
                    "expected a program after --, as in: explore -- ./my_test");
    const result<cluster_layout>& cluster = file.layout(parameters);
    if (!cluster) return tl::unexpected(cluster.error());
    const std::size_t count = cluster->node_count();
    if (count == parameters.number("nodes")) return {};
    return fail(error_code::bad_input, parameters.value("cluster") + " has " +
                                           counted(count, "node") + ", not " +
                                           parameters.value("nodes"));
}

void start_host(const cluster_layout& cluster, node& here, const settings& parameters) {
    const auto first_client = std::ranges::find_if(
        cluster.hosts, [](const cluster_host& it) { return it.role != host_role::server; });
    for (const cluster_host& each : cluster.hosts) {
        if (each.address.node != here.id()) continue;
        const bool notes_checker = first_client != cluster.hosts.end() && &each == &*first_client &&
                                   here.incarnation() == 1;
        cluster_actor_options options{
            .host = each,
            .checker = notes_checker ? cluster.checker : nullptr,
            .is_first_start = here.incarnation() == 1,
            .waits_for_setup = cluster.has_setup,
            .logs = parameters.is("logs", "on"),
            .prints_history = !cluster.nodes_with(host_role::server).empty()};
        apply_settings(parameters, options.host.program);
        here.spawn_behaviour(cluster_actor_name, make_cluster_actor(std::move(options)));
    }
}

std::vector<node_id> client_nodes(const cluster_layout& cluster) {
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (each.role != host_role::server && !each.is_faulty) nodes.push_back(each.address.node);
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
    const std::size_t servers = cluster.node_count();
    application app = with_programs(
        define_application("processes")
            .about("unchanged programs that use TCP, described by a cluster file")
            .nodes(
                {.least = 1, .most = cluster_hosts_max, .usual = std::max<std::size_t>(servers, 1)})
            .options({{"cluster", "none", "the cluster file"},
                      {"logs", "off", "show what the programs print", {"off", "on"}},
                      {"children", file->children(), "check the property children", {"off", "on"}},
                      {"recovers", file->recovers(), "time to recover after the faults, or off"}})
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
            .always(cluster_properties(file, host_names_of(cluster)))
            .tells<recovery_failure>([](const recovery_failure&) { return "does not recover"; })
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
    std::ranges::find(app.parameters, processors_parameter, &parameter::name)->usual =
        file->processors();
    app.file_parameter = "cluster";
    return app;
}

application runnable_cluster(const shared_file& file) {
    const cluster_layout& usual = file->usual_layout();
    application app = cluster_application(file);
    app.parameters.insert(app.parameters.end(), file->parameters().begin(),
                          file->parameters().end());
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
        finish_cluster(trial, *file->layout(it), *recovery_bound(it.value("recovers")));
    };
    app.incomplete = incomplete_trial;
    app.excuse = [file, hosts = app.host_names](const trace& log, const violation& failure) {
        return excuse_failure(file->usual_layout(), hosts, log, failure);
    };
    return app;
}

result<application> load_cluster(const application_file& source) {
    const application blank = process_cluster();
    std::vector<parameter> reserved = common_parameters(blank);
    reserved.insert(reserved.end(), blank.parameters.begin(), blank.parameters.end());
    const auto parsed = cluster_file::parse(source, reserved);
    if (!parsed) return tl::unexpected(parsed.error());
    const shared_file& file = *parsed;
    application app = runnable_cluster(file);
    app.file = source;
    return app;
}

}  // namespace
}  // namespace detail

application single_program() {
    application app = detail::runnable_cluster(detail::cluster_file::of_one_program());
    app.name = "program";
    app.about = "one unchanged program that exits with 0 when it passes, such as a test";
    app.nodes_most = 1;
    app.workload.clear();
    app.commands.clear();
    app.file_parameter.clear();
    std::erase_if(app.parameters, [](const parameter& it) { return it.name == "cluster"; });
    std::erase_if(app.properties, [](const property& it) { return it.name == "history"; });
    return app;
}

application process_cluster() {
    application app = detail::cluster_application(std::make_shared<detail::cluster_file>());
    app.start = [](node&, const settings&) { throw bound_reached{"no cluster file"}; };
    app.usual_faults = [](const settings&) { return declared_faults{}; };
    app.load = detail::load_cluster;
    return app;
}

}  // namespace partita
