// The application `processes`: its parameters, commands and properties.

#include <partita/applications/processes.hpp>
#include <partita/faults/generators.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include <entrances/suites/runners/missing_checks.hpp>
#include <partita/applications/program_nodes.hpp>
#include <partita/compose/compose.hpp>
#include <partita/partita.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/processes/dates.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

#include "ageing.hpp"
#include "client_progress.hpp"
#include "cluster_actor.hpp"
#include "cluster_control.hpp"
#include "cluster_file.hpp"
#include "containers/host_state.hpp"
#include "left_children.hpp"
#include "loop_pauses.hpp"
#include "noted_excuses.hpp"
#include "operations/cluster_offers.hpp"
#include "operations/operation_steps.hpp"
#include "phases.hpp"
#include "program_assertions.hpp"
#include "property_parts.hpp"
#include "ready_step.hpp"
#include "recovery/examination_steps.hpp"
#include "recovery/recovery.hpp"
#include "side_modes.hpp"
#include "test_settings.hpp"
#include "tests/test_lines.hpp"
#include "tests/test_phases.hpp"
#include "verdicts.hpp"
#include "workload/cluster_workload.hpp"
#include "workload/workload_phases.hpp"
#include "workload_time.hpp"

namespace partita {
namespace detail {
namespace {

using shared_file = std::shared_ptr<const cluster_file>;

// ---- nodes and commands ------------------------------------------------------------------------

std::vector<std::string> missing_checks_in(const cluster_file& file, const settings& parameters) {
    return engine::missing_checks_of_own(
        file.layout(parameters)->hosts.front().program.command,
        parameters.is(directory_parameter, "none") ? "." : parameters.value(directory_parameter));
}

result<void> check_cluster(const cluster_file& file, const settings& parameters) {
    if (const auto bound = recovery_bound(parameters.value("recovers")); !bound)
        return tl::unexpected(bound.error());
    if (auto status = check_delay_max(parameters.value(delay_max_parameter)); !status)
        return status;
    if (!parse_number(parameters.value(late_seed_parameter))) {
        return fail(error_code::bad_input, "late-seed: found " +
                                               shown(parameters.value(late_seed_parameter)) +
                                               ", expected a number");
    }
    if (auto status =
            file.is_one_program() ? result<void>{} : check_age(file.usual_layout(), parameters);
        !status)
        return status;
    if (const std::string_view mode = side_mode_of(parameters);
        !mode.empty() && mode != "none" && mode != no_restart_value && mode != no_clients_value &&
        !interruption_in(parameters)) {
        return fail(error_code::bad_input,
                    "side-trial: found " + shown(mode) +
                        ", expected none, no-restart, no-clients or stop-tests-at-N");
    }
    if (auto status = check_program_settings(parameters); !status) return status;
    if (file.is_one_program() && parameters.is("command", "none"))
        return fail(error_code::bad_input,
                    "expected a program after --, as in: explore -- ./my_test");
    if (file.is_one_program() && !parameters.is(today_parameter, "none")) {
        const std::string& date = parameters.value(today_parameter);
        if (date == today_word || !parse_start_date(date))
            return fail(error_code::bad_input,
                        "today: found " + shown(date) + ", expected a date such as 2030-01-31");
    }
    const result<cluster_layout>& cluster = file.layout(parameters);
    if (!cluster) return tl::unexpected(cluster.error());
    if (file.is_one_program() && !parameters.is(directory_parameter, "none")) {
        program target = cluster->hosts.front().program;
        apply_test_settings(parameters, target);
        if (auto status = check_program(target); !status) return status;
    }
    if (parameters.has(skipped_tests_parameter) &&
        !parse_number(parameters.value(skipped_tests_parameter)))
        return fail(error_code::bad_input, "skipped-tests: expected a number");
    if (parameters.has(only_test_parameter) && !parameters.is(only_test_parameter, "none") &&
        !can_select_tests(*cluster)) {
        return fail(error_code::bad_input,
                    "only-test: expected one line `tests`, with a runner that Partita knows");
    }
    if (auto status = file.check_varied_values(parameters); !status) return status;
    const std::size_t count = cluster->node_count();
    if (count == parameters.number("nodes")) return {};
    return fail(error_code::bad_input, parameters.value("cluster") + " has " +
                                           counted(count, "node") + ", not " +
                                           parameters.value("nodes"));
}

std::optional<history_check> check_to_note(const cluster_layout& cluster) {
    if (cluster.checks.empty()) return std::nullopt;
    const cluster_check& check = cluster.checks.front();
    if (cluster.checks.size() > 1 || check.checker == nullptr || check.has_options())
        return history_check{};
    return history_check{check.checker->model, check.checker->consistency};
}

void start_host(const cluster_layout& cluster, node& here, const settings& parameters) {
    const auto first_client = std::ranges::find_if(
        cluster.hosts, [](const cluster_host& it) { return it.role != host_role::server; });
    const cluster_host* const tests = cluster.template_host();
    if (cluster.operations) prepare_operations(cluster, resources_of(here));
    prepare_host(cluster, resources_of(here));
    for (const cluster_host& each : cluster.hosts) {
        if (each.address.node != here.id() || each.role == host_role::idle) continue;
        const bool notes_checker = first_client != cluster.hosts.end() && &each == &*first_client &&
                                   here.incarnation() == 1;
        cluster_actor_options options{
            .cluster = &cluster,
            .host = each,
            .check = notes_checker ? check_to_note(cluster) : std::nullopt,
            .workload = cluster.workload,
            .template_node = tests != nullptr ? std::optional(tests->address.node) : std::nullopt,
            .is_first_start = here.incarnation() == 1,
            .waits_for_setup = cluster.has_setup,
            .logs = parameters.is("logs", "on"),
            .prints_history =
                !cluster.is_one_program && (each.tests.commands.empty() || !cluster.checks.empty()),
            .has_checks = !cluster.checks.empty(),
            .has_start_sites = cluster.has_setup && parameters.is(first_start_parameter, "on"),
            .is_one_program = cluster.is_one_program,
            .has_late_seed = cluster.has_setup};
        options.host.tests = selected_template(each.tests, parameters);
        apply_settings(parameters, options.host.program);
        if (cluster.is_one_program) apply_test_settings(parameters, options.host.program);
        // A client that loses a process fails, and nothing restarts it.
        if (each.role != host_role::server) {
            options.host.program.faulty_children =
                cluster.is_one_program ? faulty_children::all : faulty_children::none;
            options.host.program.keeps_children = true;
        }
        const auto make_actor = each.runs_tests ? make_tests_actor : make_cluster_actor;
        here.spawn_behaviour(cluster_actor_name, make_actor(here, std::move(options)));
    }
}

std::vector<node_id> client_nodes(const cluster_layout& cluster) {
    std::vector<node_id> nodes;
    for (const cluster_host& each : cluster.hosts) {
        if (!each.is_node()) nodes.push_back(each.address.node);
    }
    // The first one runs the commands, so that a step reaches its client without delay.
    if (const auto stepped = cluster.stepped_client())
        std::stable_partition(nodes.begin(), nodes.end(),
                              [&](node_id it) { return it == *stepped; });
    if (nodes.empty()) nodes.emplace_back("c1");
    return nodes;
}

response pass_time(fiber_context& self, const command& request) {
    constexpr std::int64_t seconds_max = 3'600;
    self.sleep(std::chrono::seconds(request.number(0, 0, seconds_max)));
    return response::ok();
}

command_definition final_command(const shared_file& file) {
    const auto start_finals = [file](fiber_context& self, const command&) {
        for (const cluster_host& each : file->usual_layout().hosts) {
            const auto actor = actor_id::named(each.address.node, cluster_actor_name);
            if (!each.has_final_clients()) continue;
            if (each.has_final_jobs()) {
                self.send(actor, start_final_clients{});
            } else {
                self.send(actor, start_client{});
            }
        }
        return response::ok();
    };
    return {.usage = "final",
            .about = "ends the faults and runs the final clients; every trial ends with it",
            .run = start_finals,
            .on_node = false,
            .effect = command_effect::epilogue};
}

command_definition start_command_of(const test_template& tests) {
    const auto start = [tests](fiber_context& self, const command& request) {
        const std::string& name = request.arguments.front();
        const template_command* const rules = tests.find(name);
        if (rules == nullptr || rules->role == command_role::first) {
            bad_argument error(rules != nullptr
                                   ? shown(name) + " runs in the set-up; select it with " +
                                         first_command_parameter + "=NAME"
                                   : "unknown test command " + shown(name) + ": expected one of " +
                                         joined_names(tests.commands, &template_command::name));
            error.word = name;
            throw std::move(error);
        }
        const std::int64_t seed =
            request.arguments.size() > 1 ? request.number(1, 0, INT64_MAX) : 0;
        self.send(self.local(cluster_actor_name),
                  start_command{name, static_cast<std::uint64_t>(seed)});
        return response::ok();
    };
    return {.usage = "start COMMAND [SEED]",
            .about = "starts a command of the template; SEED selects its random numbers",
            .run = start,
            .on_node = false,
            .effect = command_effect::launch};
}

void add_template(application& app, const test_template& tests) {
    const application with_start = define_application(app.name).command(start_command_of(tests));
    app.commands.push_back(with_start.commands.front());
    const std::vector<std::string> suites = tests.suites();
    app.workload = tests.only(suites.front()).usual_steps();
    app.draw_workload = [tests, suites](schedule& draft, random_source& random) {
        draft = gen::sample(random.next(), [&] {
            schedule trial = draft;
            std::string suite = gen::pick(suites);
            if (suites.size() > 1)
                suite =
                    trial.application.parameters.try_emplace(suite_parameter, suite).first->second;
            tests.only(suite).draw_steps(trial);
            return trial;
        });
    };
    if (suites.size() > 1) {
        app.parameters.push_back(
            {suite_parameter, suites.front(), "the template whose commands can start", suites});
    }
    if (const auto firsts = tests.names_with(command_role::first); !firsts.empty()) {
        app.parameters.push_back({first_command_parameter, firsts.front(),
                                  "the command of the template that runs in the set-up", firsts});
    }
}

/// The tests start by themselves, so a trial needs no step.
void add_tests(application& app, const cluster_layout& cluster) {
    app.has_tests = true;
    for (std::string& each : watched_lines(cluster))
        app.occurrences.push_back({std::move(each), "this line matches a call"});
    if (!cluster.stepped_client()) app.workload.clear();
    app.parameters.push_back({std::string(single_use_parameter), "none",
                              "the tests that do not pass twice; a trial adds them itself"});
    app.parameters.push_back(
        {std::string(only_test_parameter), "none", "the name of the one test that runs"});
    app.parameters.push_back(
        {std::string(skipped_tests_parameter), "0",
         "how many tests are skipped without a fault; a trial sets it itself"});
    app.amend = [others = app.amend](const trace& log, const settings& parameters) {
        const auto amendment = others(log, parameters);
        return amendment ? amendment : amend_tests(log);
    };
    std::set<std::string> machines;  // whose names stand for tests that have none
    for (const node_id each : cluster.test_nodes()) machines.insert(cluster.name_of(each));
    const application parts =
        define_application(app.name).tells<test_run_end>([machines](const test_run_end& it) {
            if (it.failed_tests.empty()) return std::string("passes");
            const std::string names = joined(it.failed_tests);
            return machines.contains(names) ? "fails" : "fails: " + names;
        });
    app.told.push_back(parts.told.front());
}

// ---- the application ---------------------------------------------------------------------------

name_map host_names_of(const cluster_layout& cluster) {
    name_map names;
    for (const cluster_host& each : cluster.hosts) {
        if (can_name_node(each.address.name)) names[each.address.node.name()] = each.address.name;
    }
    return names;
}

/// An image can have a certificate that was made with it. Like `today`, the result is at 23:00, so
/// it is the same for most builds of one day.
std::chrono::sys_seconds date_after_images(const cluster_layout& cluster) {
    using namespace std::chrono;
    constexpr hours before_midnight(1);
    sys_seconds newest = usual_start_date;
    for (const cluster_host& each : cluster.hosts) {
        if (each.program.container) newest = std::max(newest, each.program.container->image->date);
        if (each.plan.upgrade_image) newest = std::max(newest, each.plan.upgrade_image->date);
    }
    if (newest == usual_start_date) return newest;
    return floor<days>(newest + before_midnight) + days(1) - before_midnight;
}

/// For application::surroundings: a line `NAME DIGEST` for each machine that has an image.
std::map<std::string, std::string> image_surroundings(const cluster_layout& cluster) {
    std::vector<std::string> lines;
    for (const cluster_host& each : cluster.hosts) {
        if (each.program.container)
            lines.push_back(each.address.name + " " + each.program.container->image->digest);
        if (each.plan.upgrade_image)
            lines.push_back(each.address.name + "-upgrade " + each.plan.upgrade_image->digest);
    }
    if (lines.empty()) return {};
    return {{"images", joined(lines, "\n")}};
}

/// The parts that the application has even without a file, in which case `file` is empty.
std::vector<parameter> setup_parameters() {
    return {{std::string(first_start_parameter),
             "off",
             "allow deviations in the first start of each server, or during `setup:` commands",
             {"off", "on", std::string(setup_commands_value)}},
            {std::string(setup_sync_parameter),
             "on",
             "sync the files that the servers have written at the end of the set-up",
             {"off", "on", std::string(spared_starts_value)}},
            {std::string(side_trial_parameter), "none",
             "for the experiment of an excuse: no-restart, no-clients or stop-tests-at-N"},
            {std::string(late_seed_parameter), "0",
             "changes the random bytes that programs get after the set-up"},
            {std::string(aged_updates_parameter), "0",
             "updates of the generated workload at the end of the set-up"},
            {std::string(aged_minutes_parameter), "0", "time that passes at the end of the set-up"},
            {std::string(adapter_start_parameter),
             "late",
             "early: in the set-up, and not at the first call",
             {"early", "late"}}};
}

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
                      {"recovers", file->recovers(),
                       "time to recover after the faults; auto (10m) or off"},
                      {std::string(delay_max_parameter), file->delay_max(),
                       "a search only lists failures that need longer stalls; auto or off"},
                      {std::string(disk_exits_parameter),
                       "fail",
                       "restart: a server may exit or need a restart after a disk error",
                       {"fail", "restart"}}})
            .options(setup_parameters())
            .command({.usage = "sleep SECONDS",
                      .about = "lets the clients work",
                      .run = pass_time,
                      .arguments = one_integer(1, 8),
                      .on_node = false,
                      .effect = command_effect::time})
            .command(final_command(file))
            .command(operations_command(file))
            .command(ready_command(file))
            .workload({"sleep 5"})
            .commands_most(3)
            .clients_most(1)
            .bounds({.command_max = std::chrono::hours(24),
                     .settle_max = std::chrono::milliseconds(10)})
            .always(cluster_properties(file, host_names_of(cluster)))
            .tells<recovery_failure>([](const recovery_failure& it) {
                return it.is_violation ? "does not recover" : "";
            })
            .tells<program_start>([](const program_start&) { return "starts"; })
            .tells<program_killed>([](const program_killed& it) { return it.description; })
            .tells<policy_exit>([](const policy_exit& it) { return it.description; })
            .tells<task_done>([](const task_done&) { return "has done its work"; })
            .tells<disk_error_met>([](const disk_error_met&) { return "meets a disk error"; })
            .tells<impaired_stop>(
                [](const impaired_stop&) { return "is stopped because of its disk error"; })
            .tells<impaired_hang>(
                [](const impaired_hang&) { return "is not restarted after its disk error"; })
            .tells<setup_start>([](const setup_start& it) { return "runs " + it.command; })
            .tells<command_start>([](const command_start& it) { return "runs " + it.name; })
            .tells<program_assertion>([](const program_assertion& it) {
                return it.is_violated() ? "fails \"" + it.name + "\"" +
                                              (it.details.empty() ? "" : ": " + it.details)
                                        : "";
            })
            .tells<fault_suspension>([](const fault_suspension& it) {
                return "asks for " + to_text(it.time) + " without faults";
            })
            .tells<server_ready>([](const server_ready&) { return "is ready"; })
            .tells<program_output>([](const program_output& it) {
                return "prints " + without_controls(it.line, logged_bytes_max);
            }));
    app.outside_nodes = [nodes = client_nodes(cluster)](const settings&) { return nodes; };
    app.runs_programs = true;
    app.share_machines = share_machines;
    app.named_property = [hosts = host_names_of(cluster)](const std::string& name) {
        return one_assertion(name, hosts);
    };
    app.assertions_in = assertions_in;
    app.read_requests = make_request_reader;
    app.minor_messages.insert(app.minor_messages.end(), {"start_client", "start_final_clients"});
    app.log_parameter = "logs";
    app.parameters.push_back(
        {std::string(new_addresses_parameter),
         "on",
         "off: a recreated container keeps its address, which is in /etc/hosts",
         {"on", "off"}});
    std::ranges::find(app.parameters, processors_parameter, &parameter::name)->usual =
        file->processors();
    std::ranges::find(app.parameters, date_parameter, &parameter::name)->usual =
        file->date().empty() ? start_date_text(date_after_images(cluster)) : file->date();
    app.translate = compose::cluster_text_of;
    app.file_parameter = "cluster";
    return app;
}

application runnable_cluster(const shared_file& file) {
    const cluster_layout& usual = file->usual_layout();
    application app = cluster_application(file);
    app.parameters.insert(app.parameters.end(), file->parameters().begin(),
                          file->parameters().end());
    app.varied_values = file->varied_values();
    app.host_names = host_names_of(usual);
    app.remarks = usual.remarks;
    for (const cluster_host& each : usual.hosts) {
        const std::string id = each.address.node.name();
        if (!can_name_node(each.address.name) && each.address.name != id)
            app.remarks.push_back("faults call the machine " + each.address.name + " " + id +
                                  ", because its name has another meaning in a schedule");
    }
    if (const cluster_host* const host = usual.template_host()) add_template(app, host->tests);
    if (usual.workload) add_workload(app, *usual.workload);
    if (usual.operations) add_operation_steps(app, file);
    if (!usual.test_nodes().empty()) add_tests(app, usual);
    add_examination_steps(app, file);
    app.containers = usual.containers();
    app.cluster_offer = offer_of(usual);
    // All other functions get only settings that have passed this one, so their layout is valid.
    app.check_settings = [file](const settings& it) { return check_cluster(*file, it); };
    for (property& each : app.properties) {
        each.parts = [file, name = each.name](const settings& it) {
            return parts_of_property(*file->layout(it), name);
        };
    }
    app.usual_faults = [file](const settings& it) {
        declared_faults faults = file->layout(it)->faults;
        faults.spared_starts = nodes_where(*file->layout(it), [](const cluster_host& host) {
            return host.has_spared_start && host.is_node();
        });
        return faults;
    };
    app.surroundings = [file](const settings& it) {
        auto all = surroundings_of(file->layout(it)->search_path);
        all.merge(date_surroundings(it));
        all.merge(image_surroundings(*file->layout(it)));
        return all;
    };
    app.start = [file](node& here, const settings& it) { start_host(*file->layout(it), here, it); };
    if (usual.has_setup) {
        app.prologue = [file](live_trial& trial, const settings& it) {
            set_up_cluster(trial, *file->layout(it), it);
        };
    }
    app.epilogue = [file](live_trial& trial, const settings& it) {
        finish_cluster(trial, *file->layout(it), *recovery_bound(it.value("recovers")));
        finish_children(trial, *file->layout(it), *recovery_bound(it.value("recovers")));
        grant_noted_excuses(trial, *file->layout(it), it);
    };
    app.faulty_clients = nodes_where(usual, [](const cluster_host& it) { return it.is_faulty; });
    app.workload_time = [file](const trace& log) {
        return workload_time_in(file->usual_layout(), log);
    };
    app.incomplete = [file](const evidence& facts, bool is_disturbed) {
        return incomplete_trial(*file->layout(facts.settings), facts, is_disturbed);
    };
    app.excuse = [file, hosts = app.host_names](const trace& log, const violation& failure) {
        if (auto pause = detail::after_loop_pause(log, failure)) return pause;
        return excuse_failure(file->usual_layout(), hosts, log, failure);
    };
    return app;
}

/// A Compose project has values of its own. Any other mark stands for a variable.
result<void> add_secrets(application_file& file) {
    if (file.secrets.empty() && compose::is_compose_file(file.path)) {
        if (const auto& project = compose::translate_file(file.path))
            file.secrets = project->secrets;
    }
    const std::optional<std::string> missing = add_marked_variables(file.text, file.secrets);
    if (!missing) return {};
    return fail(error_code::bad_input, file.path + ": " + unset_secret_text(*missing));
}

result<application> load_file(application_file source) {
    if (const auto status = add_secrets(source); !status) return tl::unexpected(status.error());
    const application blank = process_cluster();
    std::vector<parameter> reserved = common_parameters(blank);
    reserved.insert(reserved.end(), blank.parameters.begin(), blank.parameters.end());
    const auto parsed = cluster_file::parse(source, reserved);
    if (!parsed) return tl::unexpected(parsed.error());
    const shared_file& file = *parsed;
    application app = runnable_cluster(file);
    app.file = source;
    if (compose::is_compose_file(source.path))
        app.new_defaults.emplace(docker_rules_parameter, "on");
    if (std::ranges::any_of(file->usual_layout().hosts, &cluster_host::gets_new_addresses))
        app.former_defaults.emplace(new_addresses_parameter, "off");
    return app;
}

}  // namespace
}  // namespace detail

application single_program() {
    const auto file = detail::cluster_file::of_one_program();
    application app = detail::runnable_cluster(file);
    app.name = "program";
    app.about = "one unchanged program that exits with 0 when it passes, such as a test";
    app.nodes_most = 1;
    app.workload.clear();
    app.commands.clear();
    app.file_parameter.clear();
    app.translate = nullptr;
    app.missing_checks = [file](const settings& it) {
        return detail::missing_checks_in(*file, it);
    };
    std::erase_if(app.parameters, [](const parameter& it) {
        return it.name == "cluster" || it.name == detail::new_addresses_parameter ||
               it.name == detail::disk_exits_parameter ||
               std::ranges::count(detail::setup_parameters(), it.name, &parameter::name) != 0;
    });
    // A server has no reason to crash a child, but a test may do so on purpose.
    *std::ranges::find(app.parameters, "children", &parameter::name) = {
        "children",
        std::string(automatic_value),
        "check the property children; auto: not for a crash that occurs without faults too",
        {"off", "on", std::string(automatic_value)}};
    app.former_defaults.emplace("children", "on");
    std::ranges::copy(detail::test_parameters(), std::back_inserter(app.parameters));
    std::erase_if(app.properties, [](const property& it) { return it.name == "history"; });
    return app;
}

application process_cluster() {
    application app = detail::cluster_application(std::make_shared<detail::cluster_file>());
    app.start = [](node&, const settings&) { throw bound_reached{"no cluster file"}; };
    app.usual_faults = [](const settings&) { return declared_faults{}; };
    app.load = detail::load_file;
    return app;
}

application process_cluster(std::vector<property> additions) {
    application app = process_cluster();
    app.properties.insert(app.properties.end(), additions.begin(), additions.end());
    app.load = [additions = std::move(additions)](const application_file& source) {
        return detail::load_file(source).map([&](application loaded) {
            loaded.properties.insert(loaded.properties.end(), additions.begin(), additions.end());
            return loaded;
        });
    };
    return app;
}

result<application> load_cluster(const std::string& path) {
    constexpr std::uintmax_t bytes_max = 1 << 20;
    const auto refuse = [&](const std::string& reason) {
        return fail(error_code::bad_input, path + ": " + reason);
    };
    if (const auto text = compose::cluster_text_of(path))
        return text->and_then([&](const std::string& it) { return detail::load_file({path, it}); });
    std::error_code status;
    const std::uintmax_t size = std::filesystem::file_size(original_path(path), status);
    if (status) return refuse(status.message());
    if (size > bytes_max) return refuse("expected a file of at most 1 MiB");
    std::ifstream file(original_path(path), std::ios::binary);
    if (!file) return refuse("cannot be read");
    const auto content = decode_text({std::istreambuf_iterator<char>(file), {}});
    if (!content) return refuse(content.error().message);
    return detail::load_file({path, content->text});
}

}  // namespace partita
