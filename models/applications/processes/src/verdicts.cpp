#include "verdicts.hpp"

#include <algorithm>

#include <partita/applications/program_nodes.hpp>
#include <partita/checkers/operation_counts.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/printed_history.hpp>

#include "cluster_actor.hpp"
#include "phases.hpp"
#include "recovery.hpp"

namespace partita::detail {
namespace {

std::optional<finding> check_exits(const cluster_layout& cluster, const evidence& facts) {
    const std::vector<node_id> servers = cluster.nodes_with(host_role::server);
    for (const auto& each : facts.trace.notes<program_exit>()) {
        if (!each.value.is_failure) continue;
        if (servers.empty()) return finding{"program failed", each.value.description};
        const bool is_server = std::ranges::count(servers, each.node) != 0;
        return finding{is_server ? "server exited" : "client failed", each.value.description};
    }
    return std::nullopt;
}

std::optional<finding> check_children(const name_map& hosts, const evidence& facts) {
    const auto crashes = facts.trace.notes<child_crash>();
    if (crashes.empty()) return std::nullopt;
    const auto& [id, time, child] = crashes.front();
    return finding{"child crashed", child.program + " (process " + std::to_string(child.process) +
                                        ") on " + host_name(hosts, id) + " was killed by " +
                                        child.signal};
}

std::optional<finding> check_deadlocks(const name_map& hosts, const evidence& facts) {
    const auto notes = facts.trace.notes<program_deadlock>();
    if (notes.empty()) return std::nullopt;
    return finding{"deadlock", host_name(hosts, notes.front().node) +
                                   " is deadlocked: " + notes.front().value.description};
}

std::optional<recovery_failure> recovery_failure_in(const trace& log) {
    const auto notes = log.notes<recovery_failure>();
    return notes.empty() ? std::nullopt : std::optional(notes.front().value);
}

std::optional<finding> check_recovery(const evidence& facts) {
    const auto failure = recovery_failure_in(facts.trace);
    if (!failure || !failure->is_violation) return std::nullopt;
    return finding{failure->kind, failure->explanation};
}

[[noreturn]] void refuse_output(const std::string& problem) {
    throw unusable_output(problem + "; a client prints only its history to standard output");
}

/// Whether the checker refuses the history only because of what its operations returned.
bool has_unexpected_result(const history_checker& checker, client_history operations) {
    for (client_operation& each : operations) {
        each.outcome = response_kind::fail;
        each.result = {};
    }
    return checker.check(operations, {}).has_value();
}

std::optional<finding> check_history(const history_checker* checker, const name_map& hosts,
                                     const evidence& facts) {
    const auto operations = printed_history(facts.trace, hosts);
    if (checker == nullptr && operations && !operations->empty())
        throw bound_reached{"the clients print a history, but the cluster file has no check"};
    if (checker == nullptr) return std::nullopt;
    // incomplete_trial() has the better reason why little was printed.
    const bool is_cut_short = recovery_failure_in(facts.trace).has_value();
    if (facts.trace.notes<history_line>().empty()) {
        if (is_cut_short) return std::nullopt;
        throw bound_reached{"no client printed an operation"};
    }
    if (!operations) refuse_output(operations.error().message);
    const auto outcome = checker->check(*operations, {});
    // A server that has lost its data may answer with null where a number belongs.
    if (!outcome && facts.is_disturbed && has_unexpected_result(*checker, *operations))
        return finding{"unexpected result", outcome.error().message};
    if (!outcome) throw unusable_output("output of the clients: " + outcome.error().message);
    if (outcome->verdict == verdict::violated) return finding_of(outcome);
    if (is_cut_short) return std::nullopt;
    if (std::ranges::count(*operations, response_kind::ok, &client_operation::outcome) == 0)
        throw bound_reached{no_success_kind};
    return finding_of(outcome);
}

/// Returns the event that violates the property, or UINT64_MAX if no single event does.
std::uint64_t failing_event(const trace& log, const std::string& property) {
    for (const traced_event& each : log.events()) {
        const auto end = note_in<program_exit>(log, each);
        if ((property == "exits" && end && end->is_failure) ||
            (property == "deadlocks" && note_in<program_deadlock>(log, each)) ||
            (property == "children" && note_in<child_crash>(log, each)))
            return each.id.value;
    }
    return UINT64_MAX;
}

}  // namespace

std::vector<property> cluster_properties(const std::shared_ptr<const cluster_file>& file,
                                         const name_map& hosts) {
    const auto unless_off = [](const char* name) {
        return [name](const settings& parameters) { return !parameters.is(name, "off"); };
    };
    return {{"deadlocks", "no threads wait for each other indefinitely",
             [hosts](const evidence& facts) { return check_deadlocks(hosts, facts); }},
            {"exits", "no server exits, and clients exit with code 0",
             [file](const evidence& facts) { return check_exits(file->usual_layout(), facts); }},
            {"children", "no child process dies of SIGSEGV, SIGABRT or a similar signal",
             [hosts](const evidence& facts) { return check_children(hosts, facts); },
             unless_off("children")},
            {"recovers", "after the faults, clients end and final clients succeed", check_recovery,
             unless_off("recovers")},
            {"history", "what the clients print passes the file's check",
             [file, hosts](const evidence& facts) {
                 return check_history(file->layout(facts.settings)->checker, hosts, facts);
             }}};
}

std::optional<violation> excuse_failure(const cluster_layout& cluster, const name_map& hosts,
                                        const trace& log, const violation& failure) {
    if (failure.property == output_property) return std::nullopt;
    const auto gap = first_gap(hosts, log, failing_event(log, failure.property));
    const auto problem = cluster.has_setup ? setup_problem(hosts, log, failure) : std::nullopt;
    if (!problem) return after_gap(failure, gap);
    // A limit of Partita or the watchdog keeps its own kind.
    return violation{std::string(setup_property), failure.kind,
                     *problem + (gap ? ". Before that, " + *gap : "")};
}

std::optional<violation> incomplete_trial(const evidence& facts, bool is_disturbed) {
    if (const auto failure = recovery_failure_in(facts.trace)) {
        return violation{is_disturbed ? "bounds" : std::string(workload_property), failure->kind,
                         failure->explanation};
    }
    if (is_disturbed || facts.trace.notes<history_check>().empty()) return std::nullopt;
    const client_history operations = printed_history(facts.trace).value_or(client_history{});
    if (operations.empty() || std::ranges::any_of(operations, is_ok_update)) return std::nullopt;
    const auto text_of = [](const function_count& it) { return "(" + to_text(it) + ")"; };
    return violation{
        "bounds", "no update succeeded",
        "no update succeeded although there was no fault, so the check proves nothing " +
            joined_names(count_operations(operations), text_of)};
}

}  // namespace partita::detail
