#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/workloads/drawing.hpp>
#include <partita/workloads/table.hpp>

#include "cluster_layout.hpp"

/// The generated workload of a cluster file, and the messages and notes of the machines that carry
/// it out; see docs/programs/generated-workloads.md.
namespace partita::detail {

inline constexpr std::uint32_t workload_clients_max = 99;
/// With fewer, each faulty server is at least half of them.
inline constexpr std::ptrdiff_t servers_with_minority_min = 3;

/// Where the operations run.
enum class operation_place : std::uint8_t {
    client,   ///< commands and adapters run on the machine of the clients
    adapter,  ///< the servers that get requests are adapters
    shell,    ///< the only server is a shell that runs the commands
};

/// What the lines `workload`, `op` and `adapter` describe.
struct cluster_workload {
    /// What a search draws from. A written schedule may use more clients and any of `servers`.
    workloads::repertoire repertoire;
    const history_checker* checker = nullptr;
    network_host host;                          ///< the machine of the clients
    std::vector<network_host> servers;          ///< the default first; never empty
    std::map<std::string, word_list> commands;  ///< by function; the others go to an adapter
    word_list adapter;                          ///< of which each client starts one; may be empty
    operation_place place = operation_place::client;
    duration timeout = std::chrono::seconds(5);
    duration settle_time{0};          ///< before the final calls
    std::int64_t process_offset = 0;  ///< keeps its processes apart from those of `client` lines
    bool has_other_clients = false;   ///< written ones, which run before the final calls
    std::optional<duration> lease;    ///< of a lock

    // The promises.
    bool is_durable = true;
    /// A power loss may take the updates that were acknowledged at most this long before it.
    std::optional<duration> loss_time;
    bool converges = true;
    bool can_compare_servers = false;  ///< there are several, and a read can select one
    duration catch_up_time{0};  ///< after the first final read, for those that lack an update
    std::optional<duration> outage_max;  ///< from the line `available`
    std::vector<node_id> members;        ///< all servers, of which a minority may be faulty

    [[nodiscard]] const workloads::workload& row() const { return *repertoire.workload; }
    [[nodiscard]] bool has_client_adapters() const {
        return place == operation_place::client && !adapter.empty();
    }
    /// A client is a new process of the history after each unknown outcome: client 2 is the
    /// processes 2, 102, 202, ...
    [[nodiscard]] std::int64_t process_of(std::uint32_t client,
                                          std::int64_t unknown_outcomes) const {
        return process_offset + client + unknown_outcomes * (workload_clients_max + 1);
    }
    /// Requires: the process is one of the workload.
    [[nodiscard]] std::uint32_t client_of(std::int64_t process) const {
        return static_cast<std::uint32_t>((process - process_offset) % (workload_clients_max + 1));
    }
};

/// Whether there are several servers, and a call of the function goes to the one that it names.
[[nodiscard]] bool selects_server(const cluster_workload&, const std::string& function);

// Requests to the machine of the clients.

/// A workloads::call that has passed all checks.
struct start_operation {
    std::string function;
    std::vector<std::string> arguments;
    std::uint32_t client = 1;
    std::string server;
    std::uint64_t size = 0;
};
PARTITA_MESSAGE(start_operation, function, arguments, client, server, size)
/// The same for a call that names another process than the first.
struct start_in_process {
    start_operation call;
    std::uint32_t process = 0;
};
PARTITA_MESSAGE(start_in_process, call, process)
/// The same for a call with `within=`. Its sender gets call_over, unless that time has passed.
struct start_awaited_call {
    start_operation call;
    std::uint32_t process = 0;
    duration within{0};
};
PARTITA_MESSAGE(start_awaited_call, call, process, within)
struct call_over {};
PARTITA_MESSAGE(call_over)
/// A note: this update of the client, counted from 0, is a further attempt of the one before it.
struct repeated_update {
    std::uint32_t client = 0;
    std::uint64_t index = 0;
};
PARTITA_MESSAGE(repeated_update, client, index)
[[nodiscard]] inline start_operation message_for(const workloads::call& request) {
    return {request.operation->function, request.arguments, request.client, request.server,
            request.size};
}
[[nodiscard]] inline workloads::call call_for(const cluster_workload& workload,
                                              const start_operation& message) {
    return {&workload.row().at(message.function), message.arguments, message.client, message.server,
            message.size};
}
/// A call within the set-up.
struct start_ageing_call {
    start_operation call;
};
PARTITA_MESSAGE(start_ageing_call, call)
struct start_adapters {};
PARTITA_MESSAGE(start_adapters)
/// setup_done follows when workload::first_read has succeeded, or else job_failure.
struct start_first_read {};
PARTITA_MESSAGE(start_first_read)
/// Ends the adapter of the client that makes the final calls, so that these get a new one.
struct end_adapter {};
PARTITA_MESSAGE(end_adapter)
/// program_exit follows when all final calls have succeeded, or after a final_call_failure.
struct start_final_calls {
    duration time_max{0};  ///< for the attempts of one call
};
PARTITA_MESSAGE(start_final_calls, time_max)
/// A call that is no part of the history. probe_answer follows. Requires: all clients are idle.
struct start_probe {
    start_operation call;
};
PARTITA_MESSAGE(start_probe, call)
/// The same for another process than the first.
struct probe_process {
    start_operation call;
    std::uint32_t process = 0;
};
PARTITA_MESSAGE(probe_process, call, process)
/// The same for a read that is a part of the history, as a process that has made no other call.
struct start_recorded_read {
    start_operation call;
};
PARTITA_MESSAGE(start_recorded_read, call)
/// watch_end follows when the outage_watch has nothing more to find out about the current faults.
struct await_watch {};
PARTITA_MESSAGE(await_watch)

// Between that machine and a server that is an adapter or a shell.

struct op_request {
    std::uint64_t serial = 0;
    std::string line;
};
PARTITA_MESSAGE(op_request, serial, line)
/// The same for another process than the first.
struct process_request {
    op_request request;
    std::uint32_t process = 0;
};
PARTITA_MESSAGE(process_request, request, process)
/// What the adapter has answered, or what a command has printed before it exited with 0.
struct op_reply {
    std::uint64_t serial = 0;
    std::string text;
};
PARTITA_MESSAGE(op_reply, serial, text)
struct op_error {
    std::uint64_t serial = 0;
    bool has_begun = true;  ///< false: the program has not seen the request
    std::string reason;
};
PARTITA_MESSAGE(op_error, serial, has_begun, reason)

// Notes.

/// The program accepts connections. Noted once after each start.
struct server_listens {};
PARTITA_MESSAGE(server_listens)
/// Why an operation has failed or has an unknown outcome.
struct operation_error {
    std::string description;
    bool is_silent_adapter = false;  ///< it has timed out in an adapter
};
PARTITA_MESSAGE(operation_error, description, is_silent_adapter)
/// The first answer of any adapter.
struct adapter_answer {};
PARTITA_MESSAGE(adapter_answer)
/// A command, an adapter or a step has broken the rules, which is bad input.
struct adapter_mistake {
    std::string description;
};
PARTITA_MESSAGE(adapter_mistake, description)
/// An operation has succeeded with a result that its workload cannot have.
struct unexpected_result {
    std::string description;
};
PARTITA_MESSAGE(unexpected_result, description)
/// The first reply to a flag that counts as a success only because it is no refusal.
struct assumed_success {
    std::string description;
};
PARTITA_MESSAGE(assumed_success, description)
/// A workloads::objection to the calls of the trial.
struct workload_objection {
    std::string explanation;
    std::string violation_kind;
};
PARTITA_MESSAGE(workload_objection, explanation, violation_kind)
struct final_call_failure {
    std::string call;
    std::uint64_t attempts = 0;
    std::string reason;  ///< of the last attempt
};
PARTITA_MESSAGE(final_call_failure, call, attempts, reason)
struct probe_answer {
    std::string lines;   ///< its invocation and its response, as in a history
    std::string reason;  ///< empty if the outcome is ok
};
PARTITA_MESSAGE(probe_answer, lines, reason)
/// The store is not durable, or its servers do not converge.
struct broken_promise {
    std::string kind;
    std::string explanation;
};
PARTITA_MESSAGE(broken_promise, kind, explanation)
/// The set-up, the outage_watch or a step `reads` has added a call to the history, as a step `op`
/// does.
struct watch_call {
    start_operation call;
};
PARTITA_MESSAGE(watch_call, call)
struct watch_end {};
PARTITA_MESSAGE(watch_end)
/// Updates have failed for longer than cluster_workload::outage_max.
struct long_outage {
    std::string explanation;
};
PARTITA_MESSAGE(long_outage, explanation)

}  // namespace partita::detail
