#include "prober.hpp"

#include <algorithm>
#include <utility>

#include <partita/checkers/history_codec.hpp>
#include <partita/trials/printed_history.hpp>

#include "recent_losses.hpp"

namespace partita::detail {

using namespace std::chrono_literals;

duration pause_after(std::uint64_t round) {
    constexpr std::uint64_t doublings_max = 6;
    return 500ms * (1 << std::min(round, doublings_max));
}

word_list present_servers(const cluster_workload& workload, const supervised_resources& shared) {
    word_list names;
    for (const network_host& each : workload.servers) {
        if (!shared.absent.contains(each.node)) names.push_back(each.name);
    }
    return names;
}

std::vector<workloads::call> calls_so_far(live_trial& trial, const cluster_workload& workload) {
    std::vector<workloads::call> calls;
    for (const auto& each : trial.trace().notes<watch_call>())
        calls.push_back(call_for(workload, each.value.call));
    for (const operation& each : trial.history()) {
        if (each.command.name == workloads::call_command)
            calls.push_back(workloads::parse_call(workload.row(), each.command.arguments).value());
    }
    return calls;
}

split_history::split_history(live_trial& trial, const cluster_layout& cluster,
                             std::size_t earlier_lines, bool has_final_reads) {
    const trace& log = trial.trace();
    const cluster_workload& workload = *cluster.workload;
    client_history all = printed_history(log, {}, {workload.host.node}).value_or(client_history{});
    allow_recent_losses(all, log, workload, resources_of(trial, cluster).excuses, has_final_reads);
    for (client_operation& each : all)
        (each.line <= earlier_lines ? earlier : finals).push_back(std::move(each));
}

prober::answer prober::call(workloads::call probe, const std::string& server) {
    if (is_decided()) return {};
    probe.server = server;
    if (probe.process == 1) {
        request(trial_, {workload_.host.node}, start_probe{message_for(probe)});
    } else {
        request(trial_, {workload_.host.node}, probe_process{message_for(probe), probe.process});
    }
    return await_answer();
}

prober::answer prober::call_on_record(workloads::call read, const std::string& server) {
    if (is_decided()) return {};
    read.server = server;
    request(trial_, {workload_.host.node}, start_recorded_read{message_for(read)});
    return await_answer();
}

prober::answer prober::await_answer() {
    answer_.reset();
    if (!trial_.control()->run_until([this] { return is_decided() || answer_; },
                                     workload_.timeout + 1s)) {
        trial_.take("wait 1ms");  // throws if the trial has ended
        throw bound_reached{"the clients of the workload did not end their operations"};
    }
    if (!answer_) return {};
    client_operation operation = parse_history(answer_->lines, "").value().front();
    if (operation.outcome != response_kind::ok) return {std::nullopt, answer_->reason};
    return {std::move(operation), ""};
}

bool prober::is_decided() {
    notes_.advance([this](const trace& log, const traced_event& event) {
        if (auto note = note_in<probe_answer>(log, event)) answer_ = std::move(note);
        const auto end = note_in<program_exit>(log, event);
        is_decided_ = is_decided_ || note_in<unexpected_result>(log, event) ||
                      note_in<adapter_mistake>(log, event) ||
                      (end && end->is_failure && trial_.control()->has_property("exits"));
    });
    return is_decided_;
}

}  // namespace partita::detail
