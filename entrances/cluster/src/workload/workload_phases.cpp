#include "workload_phases.hpp"

#include <algorithm>
#include <any>
#include <utility>

#include <partita/checkers/operation_counts.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/workloads/call.hpp>

#include "cluster_actor.hpp"
#include "cluster_workload.hpp"

namespace partita::detail {
namespace {

result<workloads::call> checked_call(const cluster_workload& workload, const word_list& words) {
    auto request = workloads::parse_call(workload.row(), words);
    if (!request) return request;
    const std::string& function = request->operation->function;
    const std::string& server = request->server;
    const auto refuse = [](const std::string& text) { return fail(error_code::bad_input, text); };
    if (std::ranges::count(workload.repertoire.functions, function) == 0) {
        return refuse("the cluster file has no operation " + function + ": expected one of " +
                      joined(workload.repertoire.functions, ", "));
    }
    if (request->client > workload_clients_max)
        return refuse("expected a client from 1 to " + std::to_string(workload_clients_max));
    if (const std::uint32_t most = workload.repertoire.processes; request->process > most) {
        return refuse(
            workload.place == operation_place::client
                ? "expected no `process=`: the store is not inside an adapter or a command"
                : "expected a process from 1 to " + std::to_string(most) +
                      ", as `processes=` in the line `workload` allows");
    }
    if (!server.empty() && std::ranges::count(workload.servers, server, &network_host::name) == 0) {
        return refuse("unknown server " + shown(server) + ": expected one of " +
                      joined_names(workload.servers, &network_host::name));
    }
    return request;
}

command_definition op_command(const cluster_workload& workload) {
    const auto start = [workload](fiber_context& self, const command& step) {
        auto request = checked_call(workload, step.arguments);
        if (!request) throw bad_argument("'" + to_text(step) + "': " + request.error().message);
        const actor_id clients = self.local(cluster_actor_name);
        if (request->within != duration{0}) {
            self.send(clients,
                      start_awaited_call{message_for(*request), request->process, request->within});
            (void)self.receive<call_over>(request->within);
        } else if (request->process == 1) {
            self.send(clients, message_for(*request));
        } else {
            self.send(clients, start_in_process{message_for(*request), request->process});
        }
        return response::ok();
    };
    return {.usage = std::string(workloads::call_command) + " FUNCTION [ARGUMENT ...]",
            .about =
                "hands an operation to a client; client=N, server=NAME, size=BYTES, "
                "process=N and within=DURATION may follow",
            .run = start,
            .precondition =
                [workload](const std::any&, const command& step) {
                    return checked_call(workload, step.arguments).has_value();
                },
            .on_node = false,
            .effect = command_effect::launch};
}

std::optional<std::string> without_updates(const cluster_layout& cluster, const trace& log) {
    client_history own;
    for (printed_operation& each : operations_under(cluster.checks, log)) {
        if (each.client == cluster.workload->host.node) own.push_back(std::move(each.operation));
    }
    const auto errors = log.notes<operation_error>();
    const auto has_succeeded = [](const client_operation& it) { return is_ok_update(it); };
    if (own.empty() || std::ranges::any_of(own, has_succeeded)) return std::nullopt;
    // The updates of written clients may be all that a schedule needs.
    if (errors.empty() && cluster.workload->process_offset != 0) return std::nullopt;
    const auto text_of = [](const function_count& it) { return "(" + to_text(it) + ")"; };
    return "no update succeeded although there was no fault, so the check proves nothing " +
           joined_names(count_operations(own), text_of) +
           (errors.empty() ? "; a refusal counts as ok"
                           : "; the first error was " + errors.front().value.description) +
           deaf_servers_text(cluster, log);
}

}  // namespace

void add_workload(application& app, const cluster_workload& workload) {
    const application parts = define_application(app.name)
                                  .command(op_command(workload))
                                  .tells<operation_error>([](const operation_error& it) {
                                      return "gets an error for " + it.description;
                                  });
    app.commands.push_back(parts.commands.front());
    app.told.push_back(parts.told.front());
    app.workload = workloads::usual_steps(workload.repertoire);
    app.draw_workload = [repertoire = workload.repertoire](schedule& draft, random_source& random) {
        draft.steps = workloads::draw_steps(repertoire, random);
    };
    app.grow_workload = [repertoire = workload.repertoire](schedule& draft, std::uint32_t growth,
                                                           random_source& random) {
        draft.steps = workloads::draw_steps(repertoire, random, growth);
    };
    app.minor_messages.insert(app.minor_messages.end(),
                              {"start_adapters", "start_ageing_call", "start_first_read",
                               "start_operation", "start_final_calls", "start_in_process",
                               "start_probe", "start_recorded_read", "probe_process", "await_watch",
                               "watch_timeout", "end_adapter", "start_awaited_call", "call_over"});
}

bool has_same_steps(const cluster_workload& one, const cluster_workload& other) {
    return &one.row() == &other.row() && one.repertoire.functions == other.repertoire.functions &&
           one.repertoire.clients == other.repertoire.clients &&
           one.repertoire.processes == other.repertoire.processes &&
           std::ranges::equal(one.servers, other.servers, {}, &network_host::name,
                              &network_host::name);
}

void refuse_bad_answers(const trace& log, bool is_disturbed) {
    if (const auto notes = log.notes<adapter_mistake>(); !notes.empty())
        throw unusable_output(notes.front().value.description);
    if (is_disturbed) return;
    if (const auto result = unexpected_result_in(log)) throw unusable_output(result->explanation);
    if (!log.notes<adapter_answer>().empty()) return;
    for (const auto& each : log.notes<operation_error>()) {
        if (!each.value.is_silent_adapter) continue;
        throw unusable_output(each.value.description +
                              ". It has answered no request, although there was no fault: an "
                              "adapter must end each answer with a newline and flush it; if it "
                              "needs more time, raise `timeout=` in the line `workload`");
    }
}

std::optional<finding> unexpected_result_in(const trace& log) {
    for (const traced_event& each : log.events()) {
        if (const auto note = note_in<unexpected_result>(log, each)) {
            return finding{.kind = "unexpected result",
                           .explanation = note->description,
                           .citation = {.event = each.id.value}};
        }
    }
    return std::nullopt;
}

std::optional<finding> with_review(std::optional<finding> failure, const cluster_workload& workload,
                                   const trace& log) {
    if (failure) {
        // A workload with its own review has a checker that ignores the flags.
        const auto notes = log.notes<assumed_success>();
        if (!notes.empty() && workload.row().review_reads == nullptr) {
            failure->explanation += "; note that " + notes.front().value.description +
                                    ", which counts as a success: a refusal must be `false`, 0 or "
                                    "an error";
        }
        return failure;
    }
    for (const traced_event& each : log.events()) {
        if (const auto promise = note_in<broken_promise>(log, each)) {
            return finding{.kind = promise->kind,
                           .explanation = promise->explanation,
                           .citation = {.event = each.id.value}};
        }
        const auto note = note_in<workload_objection>(log, each);
        if (!note || note->violation_kind.empty()) continue;
        return finding{.kind = note->violation_kind,
                       .explanation = note->explanation,
                       .citation = {.event = each.id.value}};
    }
    return std::nullopt;
}

std::optional<violation> untested_store(const cluster_layout& cluster, const trace& log) {
    std::optional<std::string> reason = without_updates(cluster, log);
    for (const auto& each : log.notes<workload_objection>()) {
        if (!reason && each.value.violation_kind.empty())
            reason =
                "the check proves nothing, although there was no fault: " + each.value.explanation;
    }
    if (!reason) return std::nullopt;
    return violation{std::string(workload_property), std::string(untested_store_kind), *reason};
}

std::string deaf_servers_text(const cluster_layout& cluster, const trace& log) {
    const auto notes = log.notes<server_listens>();
    std::string text;
    for (const cluster_host& each : cluster.hosts) {
        const auto is_own = [&](const auto& it) { return it.node == each.address.node; };
        if (each.awaits_connections && !each.plan.joins_late && std::ranges::none_of(notes, is_own))
            text += "; " + each.address.name + " listens on no port that other machines can reach";
    }
    return text;
}

}  // namespace partita::detail
