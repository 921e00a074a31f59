#include "verdicts.hpp"

#include <algorithm>

#include <partita/applications/program_nodes.hpp>
#include <partita/checkers/operation_counts.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/text/list.hpp>
#include <partita/text/progress.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "cluster_actor.hpp"
#include "disk_errors.hpp"
#include "noted_failures.hpp"
#include "phases.hpp"
#include "program_assertions.hpp"
#include "recovery/recovery.hpp"
#include "tests/test_phases.hpp"
#include "workload/cluster_workload.hpp"
#include "workload/stray_lines.hpp"
#include "workload/workload_phases.hpp"

namespace partita::detail {
namespace {

/// Returns what `judge(event, note)` finds first among the notes of that type, with its event and
/// the failure that is attached to it.
template <described Note>
std::optional<finding> first_finding(const trace& log, const auto& judge) {
    for (const traced_event& each : log.events()) {
        const auto note = note_in<Note>(log, each);
        std::optional<finding> failure = note ? judge(each, *note) : std::optional<finding>{};
        if (!failure) continue;
        failure->citation.event = each.id.value;
        failure->failure = failure_of(log, each);
        return failure;
    }
    return std::nullopt;
}

/// Whether a later note of that type refers to the event.
template <described Note>
bool is_marked(const trace& log, const traced_event& event) {
    return std::ranges::any_of(log.notes<Note>(),
                               [&](const auto& it) { return it.value.event == event.id.value; });
}

std::optional<finding> check_exits(const cluster_layout& cluster, const evidence& facts) {
    const std::vector<node_id> servers = cluster.nodes_with(host_role::server);
    std::optional<finding> exit = first_finding<program_exit>(
        facts.trace, [&](const auto& event, const program_exit& end) -> std::optional<finding> {
            if (!end.is_failure) return std::nullopt;
            const bool is_server = std::ranges::count(servers, event.node) != 0;
            return finding{cluster.is_one_program ? "program failed"
                           : is_server            ? "server exited"
                                                  : "client failed",
                           description_of(facts.trace, event, end.description)};
        });
    if (!exit) {
        return first_finding<policy_exit>(
            facts.trace, [&](const auto& event, const policy_exit& end) -> std::optional<finding> {
                if (!is_marked<unprovoked_exit>(facts.trace, event)) return std::nullopt;
                return finding{"server exited",
                               cluster.name_of(event.node) + " " +
                                   description_of(facts.trace, event, end.description) +
                                   "; it needs no fault for that, and its restart policy only "
                                   "hides it"};
            });
    }
    // A shell or a runner of tests turns the crash of its child into an exit code.
    if (exit->failure && !facts.settings.is("children", "off")) {
        std::vector<std::string>& signals = exit->failure->child_signals;
        for (const traced_event& each : facts.trace.events()) {
            const auto child = note_in<child_crash>(facts.trace, each);
            if (!child || is_marked<intended_crash>(facts.trace, each)) continue;
            signals.push_back(child->signal);
            const program_failure* const failure = facts.trace.failure_at(each);
            if (failure == nullptr) continue;
            signals.insert(signals.end(), failure->child_signals.begin(),
                           failure->child_signals.end());
            if (failure->defect != program_defect::none) exit->failure->defect = failure->defect;
        }
    }
    return exit;
}

/// A report of a sanitizer that no exit code shows.
std::optional<finding> check_sanitizers(const name_map& hosts, const evidence& facts) {
    return first_finding<program_finding>(facts.trace, [&](const auto& event, const auto&) {
        return sanitizer_finding(hosts, facts.trace, event);
    });
}

std::optional<finding> check_children(const name_map& hosts, const evidence& facts) {
    const auto explain = [&](const traced_event& event, const auto& child, const std::string& end) {
        return child.program + " (process " + std::to_string(child.process) + ") on " +
               host_name(hosts, event.node) + " " + end + description_of(facts.trace, event, "") +
               "; if that is intended, pass --set children=off";
    };
    auto crash = first_finding<child_crash>(
        facts.trace, [&](const auto& event, const auto& child) -> std::optional<finding> {
            if (is_exit_at_disk_error(facts.trace, event, child) ||
                is_marked<intended_crash>(facts.trace, event))
                return std::nullopt;
            return finding{"child crashed", explain(event, child, "was killed by " + child.signal)};
        });
    if (crash) return crash;
    return first_finding<child_finding>(
        facts.trace, [&](const auto& event, const auto& child) -> std::optional<finding> {
            if (is_marked<intended_crash>(facts.trace, event)) return std::nullopt;
            return finding{"child failed", explain(event, child, "failed")};
        });
}

std::optional<finding> check_deadlocks(const name_map& hosts, const evidence& facts) {
    auto deadlock =
        first_finding<program_deadlock>(facts.trace, [&](const auto& event, const auto& note) {
            return finding{"deadlock",
                           host_name(hosts, event.node) + " is deadlocked: " + note.description};
        });
    const auto refused = refused_excuses::parse(facts.settings.value(no_excuse_parameter)).value();
    if (deadlock || !refused.contains(excuse::goroutine_leak)) return deadlock;
    return first_finding<goroutine_leak>(facts.trace, [&](const auto& event, const auto& note) {
        return finding{std::string(goroutine_leak_kind),
                       host_name(hosts, event.node) +
                           " exits with goroutines that can never continue: " +
                           goroutines_text(note.goroutines)};
    });
}

std::optional<finding> check_logs(const name_map& hosts, const evidence& facts) {
    return first_finding<forbidden_line>(facts.trace, [&](const auto& event, const auto& note) {
        std::string text = host_name(hosts, event.node) + " printed: " + note.line;
        if (const program_failure* const failure = facts.trace.failure_at(event);
            failure != nullptr && !failure->errors.empty())
            text += "; it reports " + errors_text(failure->errors);
        return finding{
            .kind = "forbidden line", .explanation = text, .citation = {.words = note.line}};
    });
}

std::optional<finding> check_memory(const cluster_layout& cluster, const evidence& facts) {
    return first_finding<memory_excess>(facts.trace, [&](const auto& event, const auto& note) {
        const cluster_host& host = *std::ranges::find_if(
            cluster.hosts, [&](const cluster_host& it) { return it.address.node == event.node; });
        return finding{"too much memory", host.address.name + " used more than " +
                                              byte_count_text(host.program.memory_bytes_max) +
                                              " while " + note.program + " was running"};
    });
}

std::optional<recovery_failure> recovery_failure_in(const trace& log) {
    const auto notes = log.notes<recovery_failure>();
    return notes.empty() ? std::nullopt : std::optional(notes.front().value);
}

std::optional<finding> check_recovery(const evidence& facts) {
    return first_finding<recovery_failure>(
        facts.trace, [](const auto&, const recovery_failure& failure) -> std::optional<finding> {
            if (!failure.is_violation) return std::nullopt;
            const bool has_printed_reason = failure.kind == unserved_final_client;
            return finding{failure.kind,
                           failure.explanation +
                               (has_printed_reason ? "; `partita logs` shows its errors" : "")};
        });
}

std::optional<finding> check_calls(const evidence& facts) {
    return first_finding<call_violation>(
        facts.trace, [&](const auto& event, const call_violation& note) {
            return finding{note.kind, description_of(facts.trace, event, note.explanation)};
        });
}

std::optional<finding> check_outages(const name_map& hosts, const evidence& facts) {
    // A name selects the assertion that has it too.
    if (auto failure =
            one_assertion(std::string(availability_property), hosts).value().check(facts))
        return failure;
    return first_finding<long_outage>(facts.trace, [](const auto&, const long_outage& note) {
        return finding{"outage", note.explanation};
    });
}

property history_property(const std::shared_ptr<const cluster_file>& file, const name_map& hosts,
                          const std::string& name) {
    return {name, "what the clients print passes the file's check", [=](const evidence& facts) {
                const unwatched_scope unwatched;
                // A name selects the assertion that has it too.
                if (const auto assertion = one_assertion(name, hosts)) {
                    if (auto failure = assertion->check(facts)) return failure;
                }
                return history_failure(*file->layout(facts.settings), name, hosts, facts);
            }};
}

}  // namespace

std::optional<finding> history_failure(const cluster_layout& cluster, const std::string& name,
                                       const name_map& hosts, const evidence& facts) {
    const unwatched_scope unwatched;
    if (auto failure = name == "history" ? unexpected_result_in(facts.trace) : std::nullopt)
        return failure;
    // incomplete_trial() has the better reason why little was printed.
    const bool is_cut_short = recovery_failure_in(facts.trace).has_value();
    const auto check = [&] {
        return check_histories(cluster.checks, name, hosts, facts, is_cut_short);
    };
    if (name != "history" || !cluster.workload) return check();
    try {
        return with_review(check(), *cluster.workload, facts.trace);
    } catch (const bound_reached&) {
        // What the checker cannot decide may be clear from the final calls.
        if (auto failure = with_review({}, *cluster.workload, facts.trace)) return failure;
        throw;
    }
}

std::vector<property> cluster_properties(const std::shared_ptr<const cluster_file>& file,
                                         const name_map& hosts) {
    const auto unless_off = [](const char* name) {
        return [name](const settings& parameters) { return !parameters.is(name, "off"); };
    };
    std::vector<property> all{
        all_assertions(hosts),
        {"deadlocks", "no threads wait for each other indefinitely",
         [hosts](const evidence& facts) { return check_deadlocks(hosts, facts); }},
        {"exits", "no server exits, and clients exit with code 0",
         [file, hosts](const evidence& facts) {
             const auto exit = check_exits(file->usual_layout(), facts);
             return exit ? exit : check_sanitizers(hosts, facts);
         }},
        {"children", "no child process dies of SIGSEGV, a similar signal or a sanitizer",
         [hosts](const evidence& facts) { return check_children(hosts, facts); },
         unless_off("children")}};
    const cluster_layout& cluster = file->usual_layout();
    if (std::ranges::any_of(cluster.hosts, [](auto& it) { return !it.forbidden_lines.empty(); })) {
        all.push_back({"logs", "no program prints a line that the file forbids",
                       [hosts](const evidence& facts) { return check_logs(hosts, facts); }});
    }
    if (cluster.limits_memory) {
        all.push_back({"memory", "no program uses more memory than the file allows",
                       [file](const evidence& facts) {
                           return check_memory(*file->layout(facts.settings), facts);
                       }});
    }
    if (!cluster.test_nodes().empty()) {
        all.push_back({std::string(calls_property),
                       "each request ends, repeats its calls with pauses, and has its effect once",
                       check_calls});
    }
    all.push_back({"recovers", "after the faults, clients end and final clients succeed",
                   check_recovery, unless_off("recovers")});
    if (cluster.workload && cluster.workload->outage_max) {
        all.push_back({std::string(availability_property),
                       "updates succeed while only a minority of the servers is faulty",
                       [hosts](const evidence& facts) { return check_outages(hosts, facts); }});
    }
    if (cluster.checks.empty()) all.push_back(history_property(file, hosts, "history"));
    for (const cluster_check& each : cluster.checks) {
        if (std::ranges::count(all, each.property, &property::name) == 0)
            all.push_back(history_property(file, hosts, each.property));
    }
    return all;
}

std::optional<violation> excuse_failure(const cluster_layout& cluster, const name_map& hosts,
                                        const trace& log, const violation& failure) {
    if (kind_of(failure) == violation_kind::bad_output) return std::nullopt;
    if (auto mistake = mistake_behind_flood(log, failure)) return mistake;
    const auto gap = first_gap(hosts, log, failure.event.value_or(UINT64_MAX));
    const auto problem = cluster.has_setup ? setup_problem(hosts, log, failure) : std::nullopt;
    if (!problem) return gap ? after_gap(failure, gap) : after_disk_error(cluster, log, failure);
    // A limit of Partita or the watchdog keeps its own kind.
    return violation{std::string(setup_property), failure.kind,
                     *problem + (gap ? ". Before that, " + *gap : "")};
}

std::optional<violation> incomplete_trial(const cluster_layout& cluster, const evidence& facts,
                                          bool is_disturbed) {
    const unwatched_scope unwatched;
    if (const auto failure = recovery_failure_in(facts.trace)) {
        return violation{is_disturbed ? "bounds" : std::string(workload_property), failure->kind,
                         failure->explanation};
    }
    if (is_disturbed || facts.trace.notes<history_check>().empty()) return std::nullopt;
    if (auto reason = cluster.workload ? untested_store(cluster, facts.trace) : std::nullopt)
        return reason;
    client_history operations;
    for (printed_operation& each : operations_under(cluster.checks, facts.trace)) {
        // Without a model, any operation that succeeds can be an update.
        if (each.is_modelled ? is_ok_update(each.operation)
                             : each.operation.outcome == response_kind::ok)
            return std::nullopt;
        operations.push_back(std::move(each.operation));
    }
    if (operations.empty()) return std::nullopt;
    const auto text_of = [](const function_count& it) { return "(" + to_text(it) + ")"; };
    return violation{
        "bounds", "no update succeeded",
        "no update succeeded although there was no fault, so the check proves nothing " +
            joined_names(count_operations(operations), text_of)};
}

}  // namespace partita::detail
