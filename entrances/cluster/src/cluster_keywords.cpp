#include "cluster_keywords.hpp"

#include <algorithm>
#include <array>

#include <partita/applications/program_nodes.hpp>
#include <partita/processes/dates.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/kind_list.hpp>

#include "containers/container_lines.hpp"
#include "containers/lifecycle_lines.hpp"
#include "layout_builder.hpp"
#include "operations/operation_lines.hpp"
#include "program_assertions.hpp"
#include "template_lines.hpp"
#include "tests/test_lines.hpp"
#include "workload/workload_lines.hpp"

namespace partita::detail {
namespace {

auto bad_input(std::string message) { return fail(error_code::bad_input, std::move(message)); }

/// Returns the name in `NAME=value`.
result<std::string> assigned_name(const std::string& word) {
    const std::string name(leading_variable(word));
    if (!name.empty() && word.starts_with(name + "=")) return name;
    return bad_input("found " + shown(word) + ", expected NAME=value");
}

// ---- defaults ----------------------------------------------------------------------------------

/// Adds it to the parameter that was declared last.
result<void> add_varied_value(cluster_defaults& declarations, const std::string& value) {
    constexpr std::size_t values_max = 64;
    const parameter& last = declarations.parameters.back();
    word_list& values = declarations.varied_values[last.name];
    // An assignment is more likely the next parameter, unless the default has that form too.
    if (value.starts_with(last.name + "=") || (assigned_name(value) && !assigned_name(last.usual)))
        return bad_input("found " + shown(value) + ", expected only a value after `or`");
    if (value == last.usual || std::ranges::count(values, value) != 0)
        return bad_input("the parameter " + last.name + " has the value " + shown(value) +
                         " twice");
    if (values.size() + 1 == values_max)
        return bad_input("expected at most " + std::to_string(values_max) + " values of " +
                         last.name);
    values.push_back(value);
    return {};
}

result<void> apply_param(layout_builder& builder, const cluster_line& line) {
    for (std::size_t index = 0; index < line.words.size(); ++index) {
        const std::string& each = line.words[index];
        if (each == "or" && index != 0) {
            if (++index == line.words.size()) return bad_input("expected a value after `or`");
            if (auto status = add_varied_value(builder.defaults, line.words[index]); !status)
                return status;
            continue;
        }
        const auto name = assigned_name(each);
        if (!name) return tl::unexpected(name.error());
        if (std::ranges::count(builder.defaults.parameters, *name, &parameter::name) != 0)
            return bad_input("the parameter " + *name + " is declared twice");
        builder.defaults.parameters.push_back(
            {*name, each.substr(name->size() + 1), "declared in " + builder.path()});
        builder.defaults.parameter_lines.push_back(line.number);
    }
    return {};
}

result<void> apply_first_start(layout_builder& builder, const cluster_line& line) {
    if (line.words != word_list{"on"} && line.words != word_list{"off"}) return bad_values(line);
    for (cluster_host& host : builder.hosts_of(line))
        host.has_spared_start = line.words[0] == "off";
    return {};
}

result<void> apply_children(layout_builder& builder, const cluster_line& line) {
    if (line.words != word_list{"on"} && line.words != word_list{"off"}) return bad_values(line);
    builder.defaults.children = line.words.front();
    return {};
}

result<void> apply_recovers(layout_builder& builder, const cluster_line& line) {
    builder.defaults.recovers = joined(line.words, " ");
    return recovery_bound(builder.defaults.recovers).map([](duration) {});
}

result<void> apply_delay_max(layout_builder& builder, const cluster_line& line) {
    builder.defaults.delay_max = joined(line.words, " ");
    return check_delay_max(builder.defaults.delay_max);
}

result<void> apply_processors(layout_builder& builder, const cluster_line& line) {
    builder.defaults.processors = joined(line.words, " ");
    return check_processors(builder.defaults.processors);
}

result<void> apply_date(layout_builder& builder, const cluster_line& line) {
    if (line.words.size() > 2) return bad_values(line);
    builder.defaults.date = joined(line.words, "T");  // a blank may precede the time of day
    if (const auto date = parse_start_date(builder.defaults.date); !date)
        return bad_input("date: " + date.error().message);
    return {};
}

// ---- machines ----------------------------------------------------------------------------------

result<void> apply_faulty(layout_builder& builder, const cluster_line& line) {
    for (const std::string& each : line.words) builder.mark_faulty(lower_case(each), line);
    return {};
}

result<void> apply_spare(layout_builder& builder, const cluster_line& line) {
    for (const std::string& each : line.words) builder.mark_spared(lower_case(each), line);
    return {};
}

result<void> apply_node(layout_builder& builder, const cluster_line& line) {
    const result<word_list> command = builder.containers.main_command(line.name, line);
    if (!command) return tl::unexpected(command.error());
    return builder.add_host(host_role::server, line.name, *command).map([&](cluster_host* it) {
        builder.add_command(line, it->address.name, *command);
        builder.node_lines.emplace(it->address.name, line);
    });
}

result<void> apply_task(layout_builder& builder, const cluster_line& line) {
    builder.mark_spared(line.name, line);
    builder.layout.has_setup = true;
    return apply_node(builder, line).map([&] { builder.find(line.name)->is_task = true; });
}

/// Clients with one name share a machine.
result<void> add_client(layout_builder& builder, const cluster_line& line, host_role role) {
    const result<word_list> command = builder.containers.main_command(line.name, line);
    if (!command) return tl::unexpected(command.error());
    if (role == host_role::final_client && builder.is_faulty(line.name)) {
        // The `client` line adds the machine, and may follow this one.
        builder.add_command(line, line.name, *command, &cluster_host::final_clients);
        return {};
    }
    cluster_host* host = builder.find(line.name);
    if (host == nullptr || host->role == host_role::server || builder.is_faulty(line.name) ||
        host->runs_tests || builder.is_made_by_template(line.name)) {
        const auto added = builder.add_host(role, line.name, *command);
        if (!added) return tl::unexpected(added.error());
        host = *added;
    } else {
        host->is_group = true;
        if (role == host_role::client) host->role = role;
    }
    builder.add_command(
        line, host->address.name, *command,
        role == host_role::client ? &cluster_host::clients : &cluster_host::final_clients);
    return {};
}

result<void> apply_client(layout_builder& builder, const cluster_line& line) {
    return add_client(builder, line, host_role::client);
}

result<void> apply_final(layout_builder& builder, const cluster_line& line) {
    return add_client(builder, line, host_role::final_client);
}

// ---- phases and checks -------------------------------------------------------------------------

result<void> apply_setup(layout_builder& builder, const cluster_line& line) {
    // Another machine could not reach the files of a store that has no server.
    const std::string& name = line.name.empty() ? builder.unnamed_store : line.name;
    const result<std::string> host =
        name.empty() ? builder.helper_host(host_role::setup, "setup") : name;
    if (!host) return tl::unexpected(host.error());
    builder.layout.has_setup = true;
    builder.add_command(line, *host, line.words, &cluster_host::setup);
    return {};
}

result<void> apply_ready(layout_builder& builder, const cluster_line& line) {
    builder.layout.has_setup = true;
    if (line.name.empty() && lower_case(shell_line(line.words)) == "announced") {
        builder.layout.awaits_announcement = true;
        return {};
    }
    const cluster_host* const host = builder.find(line.name);
    if (line.name.empty() || (host != nullptr && host->role != host_role::server))
        return bad_input(
            "expected `ready NODE: COMMAND` with the name of a server, or `ready: announced`");
    if (host == nullptr) return builder.fail_unknown_host(line.name);
    builder.add_command(line, line.name, line.words, &cluster_host::probes);
    return {};
}

result<void> apply_checker(layout_builder& builder, const cluster_line& line) {
    auto check = parse_check(line.words, [&](const std::string& name) -> result<node_id> {
        const cluster_host* const host = builder.find(lower_case(name));
        if (host == nullptr || host->role == host_role::server)
            return bad_input("found " + shown(name) + ", expected the name of a client");
        return host->address.node;
    });
    if (!check) return tl::unexpected(check.error());
    if (!line.name.empty()) check->property = line.name;
    if (check->property != "history" && is_reserved_property(line.name))
        return bad_input("found " + shown(line.name) + ", expected a name that no property has");
    builder.layout.checks.push_back(*check);
    if (check->checker != nullptr) return {};
    return builder.helper_host(host_role::checker, "checker").map([&](const std::string& host) {
        builder.add_command(line, host, check->command);
    });
}

// ---- settings ----------------------------------------------------------------------------------

result<void> apply_env(layout_builder& builder, const cluster_line& line) {
    for (const std::string& each : line.words) {
        // Images often take settings such as `discovery.type`, which no shell could name.
        const std::size_t sign = each.find('=');
        const bool is_free = sign != 0 && sign != std::string::npos && !line.name.empty() &&
                             builder.find(line.name)->program.container;
        const auto name = is_free ? each.substr(0, sign) : assigned_name(each);
        if (!name) return tl::unexpected(name.error());
        for (cluster_host& host : builder.hosts_of(line)) {
            std::erase_if(host.program.environment,
                          [&](const std::string& it) { return it.starts_with(*name + "="); });
            host.program.environment.push_back(each);
        }
    }
    return {};
}

result<void> apply_user(layout_builder& builder, const cluster_line& line) {
    if (line.words.size() != 1 || line.words[0].empty()) return bad_values(line);
    for (cluster_host& host : builder.hosts_of(line)) host.program.user = line.words[0];
    // Checked before the commands, so that an unknown user is reported at its own line. An image
    // need not have a shell.
    if (std::ranges::any_of(builder.hosts_of(line),
                            [](const cluster_host& it) { return !it.program.container; })) {
        builder.layout.requirements.emplace_back(
            line.number, program{.command = {"/bin/sh"}, .user = line.words[0]});
    }
    return {};
}

result<void> apply_note(layout_builder& builder, const cluster_line& line) {
    builder.layout.remarks.push_back(legible(joined(line.words, " ")));
    return {};
}

result<void> apply_forbid(layout_builder& builder, const cluster_line& line) {
    return line_pattern::parse(joined(line.words, " ")).map([&](const line_pattern& it) {
        for (cluster_host& host : builder.hosts_of(line)) {
            host.forbidden_lines.push_back(it);
            if (!line.name.empty()) host.forbidden_messages.push_back(it);
        }
    });
}

result<void> apply_memory(layout_builder& builder, const cluster_line& line) {
    builder.layout.limits_memory = true;
    return parse_byte_count("memory", joined(line.words, "")).map([&](std::uint64_t it) {
        for (cluster_host& host : builder.hosts_of(line))
            host.program.memory_bytes_max = std::min<std::uint64_t>(it, INT64_MAX);
    });
}

/// Parses `KIND ... [, at most N [at once]]`. Commas count as blanks.
result<declared_faults> faults_in(const word_list& line) {
    std::string text = joined(line, " ");
    std::ranges::replace(text, ',', ' ');
    const word_list words = words_in(text);
    if (words.empty()) return bad_input("expected faults, such as `kill crash, at most 1`");
    const auto limit = std::ranges::find(words, "at");
    const word_list kinds(words.begin(), limit);
    application programs;
    programs.runs_programs = true;
    for (const std::string& each : kinds) {
        fault_plan plan;
        if (const auto status = allow_kinds(plan, each, programs); !status)
            return bad_input(shown(each) + ": " + status.error().message);
    }
    declared_faults faults{joined(kinds, ","), std::nullopt};
    if (limit == words.end()) return faults;
    const word_list rest(limit, words.end());
    const std::string number = rest.size() > 2 ? rest[2] : "";
    const std::string phrase = joined(rest, " ");
    faults.tolerance = number == "all" ? fault_plan::unbounded
                                       : parse_number<std::uint32_t>(number, 0, cluster_hosts_max);
    if (faults.tolerance &&
        (phrase == "at most " + number || phrase == "at most " + number + " at once"))
        return faults;
    return bad_input("found " + shown(phrase) +
                     ", expected `at most N`, a number of nodes, or `at most all`");
}

result<void> apply_faults(layout_builder& builder, const cluster_line& line) {
    return faults_in(line.words).map([&](const declared_faults& it) {
        builder.layout.faults = it;
    });
}

// ---- the table ---------------------------------------------------------------------------------

constexpr auto keyword_table = [] {
    using enum value_syntax;
    using enum keyword_stage;
    constexpr bool named = true;
    constexpr bool unnamed = false;
    constexpr bool single = true;
    constexpr bool many = false;
    constexpr bool or_nothing = true;
    return std::to_array<cluster_keyword>({
        {"node", named, "COMMAND", command, many, machines, apply_node, "[NAME]", or_nothing},
        {"client", named, "COMMAND", command, many, machines, apply_client, "[NAME]", or_nothing},
        {"final", named, "COMMAND", command, many, machines, apply_final, "[NAME]", or_nothing},
        {"tests", named, "COMMAND", command, many, machines, apply_tests, "[NAME]", or_nothing},
        {"allow", unnamed, "CHECK from CALLER to CALLEE CALL", words, many, settings, apply_allow},
        {"template", named, "DIRECTORY", words, many, machines, apply_template},
        {"workload", unnamed, "NAME [OPTION ...]", words, single, workload, apply_workload},
        {"op", named, "COMMAND", command, single, operations, apply_op, "FUNCTION"},
        {"adapter", named, "COMMAND", command, many, machines, apply_adapter, "[NAME]", or_nothing},
        {"durable", unnamed, "on|off|after DURATION", words, single, settings, apply_durable},
        {"converges", unnamed, "DURATION|off", words, single, settings, apply_converges},
        {"available", unnamed, "DURATION|off", words, single, settings, apply_available},
        {"faulty", unnamed, "NAME ...", words, many, roles, apply_faulty},
        {"setup", named, "COMMAND", command, many, phases, apply_setup},
        {"ready", named, "COMMAND", command, many, phases, apply_ready},
        {"check", named, "MODEL [CONSISTENCY]", run_command, many, checks, apply_checker},
        {"env", named, "VARIABLE=value ...", assignments, many, settings, apply_env},
        {"user", named, "USER", words, single, settings, apply_user},
        {"forbid", named, "PATTERN", pattern, many, settings, apply_forbid},
        {"memory", named, "SIZE", words, single, settings, apply_memory},
        {"faults", unnamed, "KIND ... [, at most N]", words, single, settings, apply_faults},
        {"param", unnamed, "PARAMETER=value ...", assignments, many, defaults, apply_param},
        {"recovers", unnamed, "DURATION", words, single, defaults, apply_recovers},
        {"delay-max", unnamed, "DURATION|auto|off", words, single, defaults, apply_delay_max},
        {"processors", unnamed, "N", words, single, defaults, apply_processors},
        {"date", unnamed, "YYYY-MM-DD|today", words, single, defaults, apply_date},
        {"children", unnamed, "on|off", words, single, defaults, apply_children},
        {"note", unnamed, "TEXT", words, many, settings, apply_note},
        // The lifecycle and the names of any machine.
        {"task", named, "COMMAND", command, many, machines, apply_task, "NAME", or_nothing},
        {"spare", unnamed, "NAME ...", words, many, roles, apply_spare},
        {"first-start", named, "on|off", words, many, settings, apply_first_start},
        {"after", named, "SERVER [started|ready|done]", words, many, settings, apply_after, "NAME"},
        {"restart", named, "no|always|on-failure[:N]", words, single, settings, apply_restart},
        {"health", named, "[OPTION ...] [COMMAND]", command, single, settings, apply_health,
         "NAME"},
        {"post-start", named, "[--user=USER] COMMAND", command, many, settings, apply_post_start,
         "NAME"},
        {"alias", named, "HOST ...", words, many, settings, apply_alias, "NAME"},
        {"address", named, "IPV4", words, single, settings, apply_address, "NAME"},
        // What an operator may do.
        {"admin", named, "[--local] COMMAND", command, single, operations, apply_admin, "NAME"},
        {"upgrade", named, "[--image=REFERENCE] COMMAND", command, single, settings, apply_upgrade},
        {"downgrade", unnamed, "on|off", words, single, settings, apply_downgrade},
        {"join", unnamed, "NAME ...", words, many, operations, apply_join},
        {"leave", unnamed, "NAME ...", words, many, operations, apply_leave},
        {"replace", unnamed, "NAME ...", words, many, operations, apply_replace},
        {"replacement", named, "COMMAND", command, single, settings, apply_replacement},
        {"pre-join", named, "[--local] COMMAND", command, many, operations, apply_membership_hook},
        {"post-join", named, "[--local] COMMAND", command, many, operations, apply_membership_hook},
        {"pre-leave", named, "[--local] COMMAND", command, many, operations, apply_membership_hook},
        {"post-leave", named, "[--local] COMMAND", command, many, operations,
         apply_membership_hook},
        {"cold-start", named, "COMMAND", command, single, operations, apply_cold_start},
        // Machines from images.
        {"image", named, "REFERENCE", words, single, roles, apply_image},
        {"build", named, "DIRECTORY [OPTION ...]", words, single, roles, apply_build},
        {"entrypoint", named, "[COMMAND]", command, single, roles, apply_entrypoint, "NAME",
         or_nothing},
        {"container", named, "OPTION ...", words, many, roles, apply_container, "NAME"},
        {"mount", named, "SOURCE PATH [OPTION ...]", words, many, roles, apply_mount, "NAME"},
        {"volume", named, "[VOLUME] PATH [OPTION ...]", words, many, roles, apply_volume, "NAME"},
        {"tmpfs", named, "PATH [OPTION ...]", words, many, roles, apply_tmpfs, "NAME"},
        {"file", named, "PATH TEXT [OPTION ...]", words, many, roles, apply_file, "NAME"},
    });
}();

}  // namespace

tl::unexpected<error> bad_values(const cluster_line& line) {
    return bad_input("found " + shown(shell_line(line.words)) + ", expected `" +
                     line.keyword->usage() + "`");
}

std::string cluster_keyword::usage() const {
    return std::string(word) + (takes_name ? " " + std::string(name) : "") + ": " +
           std::string(values);
}

std::span<const cluster_keyword> cluster_keywords() { return keyword_table; }

const cluster_keyword* find_keyword(std::string_view word) {
    const auto* const row = std::ranges::find(keyword_table, word, &cluster_keyword::word);
    return row == keyword_table.end() ? nullptr : row;
}

}  // namespace partita::detail
