#include "workload_lines.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <partita/processes/command_shell.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/workloads/contracts.hpp>
#include <partita/workloads/final_reads.hpp>

#include "cluster_keywords.hpp"
#include "cluster_workload.hpp"
#include "layout_builder.hpp"
#include "operation_texts.hpp"
#include "recent_losses.hpp"

namespace partita::detail {

/// What the lines have said so far.
struct workload_draft {
    cluster_workload workload;
    std::optional<cluster_line> adapter_line;  ///< the first one
    word_list adapter_servers;
    std::size_t line = 0;  ///< of `workload`; 0: there is none
    std::optional<duration> settle_time;
    std::optional<duration> catch_up_time;
};

namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t workload_clients_usual = 3;

auto refuse_workload(std::string message) {
    return fail(error_code::bad_input, std::move(message));
}

workload_draft& draft_of(layout_builder& builder) {
    if (!builder.workload) builder.workload = std::make_shared<workload_draft>();
    return *builder.workload;
}

bool uses_placeholder(const word_list& command, const std::string& name) {
    return std::ranges::any_of(command, [&](const std::string& it) {
        return it.find("${" + name + "}") != std::string::npos;
    });
}

result<const workloads::operation*> operation_named(const workloads::workload& row,
                                                    const std::string& function) {
    if (const workloads::operation* const match = row.find(function)) return match;
    return refuse_workload("found " + shown(function) + ", expected a function of the workload " +
                           row.name + ": " +
                           joined_names(row.operations, &workloads::operation::function));
}

// ---- the line `workload` ----

/// The words name a contract, in any order, or a level of the row's model.
result<void> set_contract(cluster_workload& workload, word_list words) {
    std::ranges::sort(words);
    const std::string phrase = joined(words, " ");
    word_list choices;
    for (const history_checker& each : history_checkers()) {
        if (each.model != workload.row().model) continue;
        choices.push_back(each.consistency);
        if (each.consistency != phrase) continue;
        workload.checker = &each;
        return {};
    }
    for (const workloads::workload& each : workloads::contract_table()) {
        if (each.name != workload.row().name) continue;
        choices.push_back(each.contracts.front());
        if (std::ranges::count(each.contracts, phrase) == 0) continue;
        workload.repertoire.workload = &each;
        workload.checker = &each.checker();
        return {};
    }
    return refuse_workload("found " + shown(phrase) +
                           ", expected an option or a consistency level: " + joined(choices, ", "));
}

result<void> set_servers(layout_builder& builder, const word_list& names) {
    workload_draft& draft = *builder.workload;
    std::vector<network_host> servers;
    for (const std::string& each : names) {
        const auto server = std::ranges::find(draft.workload.servers, each, &network_host::name);
        if (server == draft.workload.servers.end()) {
            return refuse_workload("servers: found " + shown(each) + ", expected one of " +
                                   joined_names(draft.workload.servers, &network_host::name));
        }
        servers.push_back(*server);
    }
    draft.workload.servers = std::move(servers);
    return {};
}

result<void> set_workload_option(layout_builder& builder, const std::string& name,
                                 std::string value) {
    workload_draft& draft = *builder.workload;
    workloads::repertoire& repertoire = draft.workload.repertoire;
    const auto refuse = [&, word = name + "=" + value](const std::string& expected) {
        return refuse_workload("found " + shown(word) + ", expected " + expected);
    };
    const auto time = parse_duration(value);
    std::ranges::replace(value, ',', ' ');
    const word_list items = words_in(lower_case(value));
    if (name == "clients") {
        repertoire.may_add_clients = false;
        repertoire.clients =
            parse_number<std::uint32_t>(value, 1, workload_clients_max).value_or(0);
        if (repertoire.clients == 0) return refuse("1 to " + std::to_string(workload_clients_max));
    } else if (name == "processes") {
        if (draft.workload.place == operation_place::client)
            return refuse("that only for a store inside an adapter or inside the `op` commands");
        repertoire.processes =
            parse_number<std::uint32_t>(value, 1, workload_clients_max).value_or(0);
        if (repertoire.processes == 0)
            return refuse("1 to " + std::to_string(workload_clients_max));
    } else if (name == "timeout") {
        if (!time || *time < 1ms || *time > 10min) return refuse("a duration from 1ms to 10m");
        draft.workload.timeout = *time;
    } else if (name == "settle") {
        if (!time || *time > 1h) return refuse("a duration from 0s to 1h");
        draft.settle_time = *time;
    } else if (name == "lease" && draft.workload.row().may_have_lease) {
        if (!time || *time < 1ms || *time > 1h) return refuse("a duration from 1ms to 1h");
        draft.workload.lease = *time;
    } else if (name == "servers" && !items.empty()) {
        return set_servers(builder, items);
    } else if (name == "functions" && !items.empty()) {
        for (const std::string& each : items) {
            const auto match = operation_named(draft.workload.row(), each);
            if (!match) return tl::unexpected(match.error());
        }
        repertoire.functions = items;
    } else {
        return refuse(std::string(draft.workload.row().may_have_lease ? "lease=DURATION, " : "") +
                      "clients=N, processes=N, timeout=DURATION, settle=DURATION, servers=A,B or "
                      "functions=F,G");
    }
    return {};
}

result<void> set_workload_options(layout_builder& builder, const word_list& words) {
    std::set<std::string> names;
    word_list contract;
    for (auto word = words.begin() + 1; word != words.end(); ++word) {
        const std::size_t sign = word->find('=');
        const std::string name = lower_case(word->substr(0, sign));
        if (!names.insert(name).second)
            return refuse_workload("found " + shown(*word) + ", expected each option once");
        if (sign == std::string::npos) {
            contract.push_back(name);
        } else if (auto status = set_workload_option(builder, name, word->substr(sign + 1));
                   !status) {
            return status;
        }
    }
    cluster_workload& workload = builder.workload->workload;
    if (auto status = contract.empty() ? result<void>{} : set_contract(workload, contract); !status)
        return status;
    if (workload.lease && workloads::allows_stale_final_reads(*workload.checker))
        return refuse_workload("a lease is a promise about real time: expected linearizable");
    return {};
}

/// Without a server, the store is in the adapter or in the files of the commands. Their machine
/// must then be the one that has faults.
result<void> add_store(layout_builder& builder) {
    workload_draft& draft = *builder.workload;
    const auto& adapter = draft.adapter_line;
    draft.workload.place = adapter ? operation_place::adapter : operation_place::shell;
    // Commands are separate processes in any case, so each client can run its own at any time.
    if (!adapter) draft.workload.repertoire.processes = workload_clients_max;
    return builder
        .add_host(host_role::server, builder.unless_taken("store"),
                  adapter ? adapter->words : command_shell::words())
        .map([&](const cluster_host* host) {
            builder.unnamed_store = draft.adapter_servers.emplace_back(host->address.name);
            if (adapter) builder.add_command(*adapter, host->address.name, adapter->words);
        });
}

result<void> add_workload_hosts(layout_builder& builder) {
    workload_draft& draft = *builder.workload;
    cluster_workload& workload = draft.workload;
    if (builder.layout.nodes_with(host_role::server).empty()) {
        if (auto status = add_store(builder); !status) return status;
    }
    for (cluster_host& each : builder.layout.hosts) {
        if (each.role != host_role::server || each.is_task) continue;
        workload.members.push_back(each.address.node);
        each.serves_operations = std::ranges::count(draft.adapter_servers, each.address.name) != 0;
        if (each.serves_operations || draft.adapter_servers.empty())
            workload.servers.push_back(each.address);
    }
    return builder.add_host(host_role::client, builder.unless_taken("workload"))
        .map([&](const cluster_host* host) {
            workload.host = host->address;
            if (!draft.adapter_line || !draft.adapter_servers.empty()) return;
            workload.adapter = draft.adapter_line->words;
            builder.add_command(*draft.adapter_line, host->address.name, workload.adapter);
        });
}

// ---- the line `op` ----

/// Inside quotes, `${NAME}` may be meant for a shell. Parameters have been replaced in `words`.
result<void> check_placeholders(const cluster_line& line, const workloads::operation& definition) {
    const word_list names = placeholders_of(definition);
    const auto placeholder = [](const std::string& it) { return "${" + it + "}"; };
    for (const spelled_word& word : line.spelled) {
        const std::string_view text = word.unquoted;
        for (auto sign = text.find("${"); sign != text.npos; sign = text.find("${", sign + 1)) {
            const std::string name(leading_variable(text.substr(sign + 2)));
            if (std::ranges::count(names, name) != 0 || !uses_placeholder(line.words, name))
                continue;
            return refuse_workload("found " + shown(placeholder(name)) +
                                   ", expected a parameter or one of " +
                                   joined_names(names, placeholder));
        }
    }
    for (const workloads::argument& each : definition.arguments) {
        if (uses_placeholder(line.words, each.name)) continue;
        return refuse_workload("expected " + placeholder(each.name) + " in the command of `" +
                               definition.usage() + "`; in a Compose file, write $" +
                               placeholder(each.name));
    }
    return {};
}

// ---- the whole ----

/// The weak levels tell writes apart by their values, which a removal lacks.
bool can_check(const history_checker& checker, const workloads::operation& operation) {
    if (operation.is_required || !operation.is_removal) return true;
    client_operation call;
    call.function = operation.function;
    call.key = history_value{std::int64_t{0}};
    return checker.check({call}, {}).has_value();
}

result<void> complete_functions(workload_draft& draft) {
    cluster_workload& workload = draft.workload;
    const word_list selected = std::exchange(workload.repertoire.functions, {});
    for (const workloads::operation& each : workload.row().operations) {
        const std::string& function = each.function;
        const bool is_selected = std::ranges::count(selected, function) != 0;
        const bool is_available = draft.adapter_line || workload.commands.contains(function);
        if (!is_available && (each.is_required || is_selected)) {
            return refuse_workload("the workload " + workload.row().name + " needs a line `op " +
                                   function + ": COMMAND`, or `adapter: COMMAND`");
        }
        if (each.is_required && !selected.empty() && !is_selected)
            return refuse_workload("functions: the workload needs " + function);
        if (!can_check(*workload.checker, each)) {
            if (!is_selected) continue;
            return refuse_workload("functions: the level " + workload.checker->consistency +
                                   " cannot check " + function);
        }
        if (is_available && (selected.empty() || is_selected))
            workload.repertoire.functions.push_back(function);
    }
    return {};
}

/// A search should not vary what has no effect. An adapter may use all that it receives.
void complete_repertoire(workload_draft& draft) {
    constexpr std::uint64_t size_max = 1'000'000;
    constexpr std::uint64_t argument_size_max = 100'000;  // Linux allows 128 KiB
    constexpr std::uint64_t shell_size_max = 5'000;       // a shell reads one byte at a time
    // Replicas that promise only to converge need time for that.
    constexpr duration convergence_time = 5s;
    cluster_workload& workload = draft.workload;
    workloads::repertoire& repertoire = workload.repertoire;
    const auto is_used = [&](const char* name) {
        return std::ranges::any_of(
            workload.commands, [&](const auto& it) { return uses_placeholder(it.second, name); });
    };
    if (draft.adapter_line || is_used(size_placeholder)) repertoire.size_max = size_max;
    if (is_used(padding_placeholder)) {
        repertoire.size_max =
            workload.place == operation_place::shell ? shell_size_max : argument_size_max;
    }
    if (workload.servers.size() > 1 && (draft.adapter_line || is_used(server_placeholder))) {
        for (const network_host& each : workload.servers) repertoire.servers.push_back(each.name);
    }
    const bool converges =
        !repertoire.servers.empty() &&
        (workload.checker->consistency == "eventual" || workload.checker->model == "log" ||
         workload.row().review_reads != nullptr);
    workload.settle_time = draft.settle_time.value_or(converges ? convergence_time : duration{0});
}

void complete_promises(workload_draft& draft) {
    // Longer than the usual timers of replication, such as the wait before a full copy.
    constexpr duration usual_catch_up_time = 60s;
    cluster_workload& workload = draft.workload;
    const workloads::workload& row = workload.row();
    workload.can_compare_servers =
        selects_server(workload, row.final_calls(row, {}).front().operation->function);
    // `settle` says how long the servers may need.
    workload.catch_up_time =
        draft.catch_up_time.value_or(draft.settle_time ? duration{0} : usual_catch_up_time);
}

/// Empty if the history suits the checker as it is.
auto adaptation_for(const cluster_workload& workload) -> decltype(cluster_check::adapt) {
    const workloads::workload& row = workload.row();
    const bool is_unordered = row.model == "unordered-queue";
    const bool has_owner = row.operations.back().needs_owner;
    if (row.model == "pn-counter" && workload.checker->consistency == "eventual") {
        return [first = workload.process_offset](client_history& history,
                                                 std::span<const time_point>) {
            workloads::drop_unsettled_reads(history, first);
            return std::optional<finding>{};
        };
    }
    if (!is_unordered && !has_owner && !workload.lease) return nullptr;
    return
        [=](client_history& history, std::span<const time_point> times) -> std::optional<finding> {
            if (is_unordered) workloads::end_with_drain(history, workload.process_offset);
            // A client stays the owner after an unknown outcome.
            for (client_operation& each : history) {
                if (has_owner && each.process >= workload.process_offset)
                    each.process = workload.process_of(workload.client_of(each.process), 0);
            }
            if (!workload.lease) return std::nullopt;
            if (auto text = workloads::overlapping_leases(history, *workload.lease, times))
                return finding{"two holders", std::move(*text)};
            workloads::add_expiries(history, *workload.lease, has_owner, times);
            return std::nullopt;
        };
}

/// `check` lines are for the written clients, if there are any. One that no such line reads may
/// still print operations on the data of the workload, which then join its history.
void add_workload_check(cluster_layout& layout, cluster_workload& workload) {
    constexpr std::int64_t process_offset = 1'000'000;
    const auto is_written = [&](const cluster_host& it) {
        return it.address.node != workload.host.node && !it.runs_tests &&
               (it.role == host_role::client || it.role == host_role::final_client);
    };
    std::vector<node_id> written;
    for (const cluster_host& each : layout.hosts) {
        if (!is_written(each)) continue;
        written.push_back(each.address.node);
        if (each.role == host_role::client) workload.has_other_clients = true;
    }
    for (cluster_check& each : layout.checks) {
        if (each.clients.empty()) each.clients = written;
    }
    cluster_check own{.checker = workload.checker, .clients = {workload.host.node}};
    for (cluster_host& host : layout.hosts) {
        const auto reads_host = [&](const cluster_check& it) {
            return std::ranges::count(it.clients, host.address.node) != 0;
        };
        host.may_print_logs = is_written(host) && std::ranges::none_of(layout.checks, reads_host);
        if (host.may_print_logs) own.clients.push_back(host.address.node);
    }
    if (own.clients.size() == written.size() + 1) own.clients.clear();
    if (!written.empty()) workload.process_offset = process_offset;
    own.adapt = adaptation_for(workload);
    if (workload.loss_time)
        own.weaken = [workload](client_history& history, const evidence& facts) {
            // The check of the final reads has recorded the same grants in the trial's own log.
            excuse_log excuses(
                refused_excuses::parse(facts.settings.value(no_excuse_parameter)).value());
            allow_recent_losses(history, facts.trace, workload, excuses);
        };
    layout.checks.insert(layout.checks.begin(), std::move(own));
}

// ---- the lines of promises ----

/// Nothing for `off`.
result<std::optional<duration>> promised_time(const layout_builder& builder,
                                              const cluster_line& line, duration least) {
    if (!builder.workload || builder.workload->line == 0) {
        return refuse_workload("a line `" + std::string(line.keyword->word) +
                               "` needs a line `workload: NAME`");
    }
    const std::string text = lower_case(joined(line.words, ""));
    if (text == "off") return std::nullopt;
    const auto time = parse_duration(text);
    if (time && *time >= least && *time <= 1h) return *time;
    return refuse_workload("found " + shown(joined(line.words, " ")) +
                           ", expected off or a duration from " + to_text(least) + " to 1h");
}

}  // namespace

bool selects_server(const cluster_workload& workload, const std::string& function) {
    const auto command = workload.commands.find(function);
    return !workload.repertoire.servers.empty() &&
           (command == workload.commands.end() ||
            uses_placeholder(command->second, server_placeholder));
}

result<void> apply_adapter(layout_builder& builder, const cluster_line& line) {
    workload_draft& draft = draft_of(builder);
    if (draft.adapter_line && (line.name.empty() || draft.adapter_servers.empty())) {
        return refuse_workload("line " + std::to_string(draft.adapter_line->number) +
                               " has an adapter too: expected one, or a NAME for each");
    }
    const auto command =
        builder.containers.main_command(line.name.empty() ? "workload" : line.name, line);
    if (!command) return tl::unexpected(command.error());
    if (!draft.adapter_line) draft.adapter_line.emplace(line).words = *command;
    if (line.name.empty()) return {};
    draft.workload.place = operation_place::adapter;
    draft.adapter_servers.push_back(line.name);
    return builder.add_host(host_role::server, line.name, *command).map([&](const cluster_host*) {
        builder.add_command(line, line.name, *command);
    });
}

result<void> apply_workload(layout_builder& builder, const cluster_line& line) {
    workload_draft& draft = draft_of(builder);
    if (std::exchange(draft.line, line.number) != 0)
        return refuse_workload("a second workload: expected one");
    if (!builder.templates.empty())
        return refuse_workload("a template is a workload too: expected one of the two");
    const workloads::workload* const row = workloads::find_workload(lower_case(line.words.front()));
    if (row == nullptr) {
        return refuse_workload("unknown workload " + shown(line.words.front()) +
                               ": expected one of " +
                               joined_names(workloads::table(), &workloads::workload::name));
    }
    draft.workload.repertoire = {
        .workload = row, .clients = workload_clients_usual, .may_add_clients = true};
    draft.workload.checker = &row->checker();
    builder.layout.has_setup = true;
    return add_workload_hosts(builder).and_then(
        [&] { return set_workload_options(builder, line.words); });
}

result<void> apply_op(layout_builder& builder, const cluster_line& line) {
    workload_draft& draft = draft_of(builder);
    if (draft.line == 0) return refuse_workload("an `op` line needs a line `workload: NAME`");
    if (line.name.empty()) return refuse_workload("expected `op FUNCTION: COMMAND`");
    cluster_workload& workload = draft.workload;
    const auto definition = operation_named(workload.row(), line.name);
    if (!definition) return tl::unexpected(definition.error());
    if (auto status = check_placeholders(line, **definition); !status) return status;
    if (workload.place == operation_place::adapter) {
        return refuse_workload(
            "a command cannot reach the store inside an adapter: expected `op` lines or an "
            "adapter that is the server, not both");
    }
    if (!workload.commands.emplace(line.name, line.words).second)
        return refuse_workload("a second `op " + line.name + "` line: expected one");
    const bool is_on_store = workload.place == operation_place::shell;
    builder.add_command(line, is_on_store ? builder.unnamed_store : workload.host.name, line.words);
    return {};
}

result<void> apply_durable(layout_builder& builder, const cluster_line& line) {
    if (!builder.workload || builder.workload->line == 0)
        return refuse_workload("a line `durable` needs a line `workload: NAME`");
    const std::string text = lower_case(joined(line.words, " "));
    cluster_workload& workload = builder.workload->workload;
    workload.is_durable = text != "off";
    if (text == "on" || text == "off") return {};
    if (!text.starts_with("after ")) return bad_values(line);
    const auto time =
        parse_duration(lower_case(joined(word_list(line.words.begin() + 1, line.words.end()), "")));
    if (!time || *time <= 0s || *time > 1h)
        return refuse_workload("found " + shown(text) +
                               ", expected `after` and a duration above 0s, up to 1h");
    // The other checks follow owners, totals or names, and cannot do without some of the updates.
    if (workload.row().lost_update == nullptr || workload.row().may_have_lease)
        return refuse_workload("the workload " + workload.row().name +
                               " cannot allow lost updates");
    workload.loss_time = *time;
    return {};
}

result<void> apply_converges(layout_builder& builder, const cluster_line& line) {
    return promised_time(builder, line, 0s).map([&](std::optional<duration> it) {
        builder.workload->workload.converges = it.has_value();
        builder.workload->catch_up_time = it;
    });
}

result<void> apply_available(layout_builder& builder, const cluster_line& line) {
    const auto time = promised_time(builder, line, 1s);
    if (!time) return tl::unexpected(time.error());
    cluster_workload& workload = builder.workload->workload;
    workload.outage_max = *time;
    if (!*time) return {};
    if (std::ssize(workload.members) < servers_with_minority_min)
        return refuse_workload("expected at least three servers, so that one is a minority");
    if (std::ranges::count(builder.layout.checks, availability_property,
                           &cluster_check::property) != 0)
        return refuse_workload("a check has the name of the property `availability`: rename it");
    return {};
}

result<void> finish_workload(layout_builder& builder) {
    if (!builder.workload) return {};
    workload_draft& draft = *builder.workload;
    if (draft.line == 0) {
        return fail_at_line(builder.path(), draft.adapter_line->number,
                            "an adapter needs a line `workload: NAME`");
    }
    if (const auto status = complete_functions(draft); !status)
        return fail_at_line(builder.path(), draft.line, status.error().message);
    complete_repertoire(draft);
    complete_promises(draft);
    // A store can measure a lease only with its own clock.
    if (draft.workload.lease && builder.layout.faults.kinds.empty())
        builder.layout.faults.kinds = "usual,clock=0";
    add_workload_check(builder.layout, draft.workload);
    for (cluster_host& each : builder.layout.hosts) {
        const bool is_server = each.role == host_role::server && !each.serves_operations;
        each.awaits_connections = is_server && each.probes.empty();
        each.syncs_late = is_server && draft.workload.loss_time;
    }
    builder.layout.workload = std::make_shared<cluster_workload>(std::move(draft.workload));
    return {};
}

}  // namespace partita::detail
