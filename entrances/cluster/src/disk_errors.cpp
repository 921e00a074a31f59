#include "disk_errors.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <partita/checkers/history_codec.hpp>
#include <partita/checkers/operation_counts.hpp>
#include <partita/processes/call_support.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/violation_kinds.hpp>

#include "request_watch.hpp"
#include "side_modes.hpp"

namespace partita::detail {
namespace {

void follow_impairment(impaired_machines& machines, const trace& log, const traced_event& event) {
    if (note_in<disk_error_met>(log, event)) machines.emplace(event.node, event.at);
    if (note_in<program_start>(log, event) || note_in<program_exit>(log, event) ||
        note_in<impaired_hang>(log, event))
        machines.erase(event.node);
}

bool is_excused_at(const trace& log, const traced_event& event) {
    time_point end{};
    for (const traced_event& each : log.events()) {
        if (each.id.value >= event.id.value) break;
        if (each.node != event.node) continue;
        if (note_in<disk_error_met>(log, each)) end = time_point::max();
        if (const auto recovery = note_in<disk_error_survived>(log, each)) end = recovery->end;
        if (note_in<program_start>(log, each) || note_in<program_exit>(log, each)) end = {};
    }
    return event.at < end;
}

}  // namespace

bool impairment::on_error(time_point now) {
    last_error_ = now;
    return std::exchange(end_, time_point::max()) != time_point::max();
}

bool impairment::on_recovery() {
    // The error may have met a child or a thread in the background, whose end the program notices
    // only at its next tick.
    constexpr duration reaction_time_max = std::chrono::seconds(1);
    if (end_ != time_point::max()) return false;
    end_ = later(last_error_, reaction_time_max);
    return true;
}

bool acknowledges_update(const cluster_layout& cluster, std::string_view line) {
    // Only a built-in check gives the name of a function a meaning.
    const auto is_built_in = [](const cluster_check& it) { return it.checker != nullptr; };
    if (std::ranges::none_of(cluster.checks, is_built_in)) return false;
    const auto operations = parse_history(line, "", {.form = form_of(line)});
    return operations && std::ranges::any_of(*operations, is_ok_update);
}

bool is_deliberate_end(const std::string& signal, const program_failure* failure) {
    const auto is_defect = [](const std::string& it) {
        return it == "SIGSEGV" || it == "SIGILL" || it == trap_signal_name() || it == "SIGFPE";
    };
    if (is_defect(signal)) return false;
    return failure == nullptr || (std::ranges::none_of(failure->child_signals, is_defect) &&
                                  failure->defect == program_defect::none);
}

bool has_crashed(const program_end& end) {
    const auto signals = std::to_array<std::string>(
        {"SIGSEGV", "SIGBUS", "SIGILL", "SIGFPE", "SIGABRT", trap_signal_name()});
    // A sanitizer may have reported a finding and let the program go on.
    return std::ranges::count(signals, end.failure.signal) != 0 ||
           (end.failure.defect != program_defect::none && end.status != 0 &&
            end.failure.signal != "SIGKILL" && end.failure.signal != "SIGTERM");
}

impaired_machines impaired_at(const trace& log, std::uint64_t event) {
    impaired_machines machines;
    for (const traced_event& each : log.events()) {
        if (each.id.value >= event) break;
        follow_impairment(machines, log, each);
    }
    return machines;
}

bool is_exit_at_disk_error(const trace& log, const traced_event& event, const child_crash& child) {
    return is_deliberate_end(child.signal, log.failure_at(event)) && is_excused_at(log, event);
}

bool is_report_of_disk_error(const trace& log, const traced_event& event,
                             const program_assertion& assertion) {
    return quotes_disk_error(assertion) && is_excused_at(log, event);
}

bool disk_supervisor::has_impaired(duration time) {
    notes_.advance([this](const trace& log, const traced_event& event) {
        follow_impairment(impaired_, log, event);
    });
    return std::ranges::any_of(
        impaired_, [&](const auto& it) { return trial_.control()->now() - it.second >= time; });
}

void disk_supervisor::restart_impaired() {
    constexpr duration grace = std::chrono::seconds(10);
    if (!has_impaired()) return;
    for (const auto& [id, since] : std::exchange(impaired_, {})) {
        const node* const host = trial_.control()->find(id);
        if (host == nullptr || !host->machine()->is_running()) continue;
        supervised_resources& shared = resources_of(*host);
        // No client could show a hang during the set-up.
        const bool is_in_setup = cluster_.has_setup && !shared.has_ended_setup;
        if (omits_restarts(shared) && !is_in_setup) return;
        const std::string& name = cluster_.name_of(id);
        if (is_in_setup || shared.requests->has_answered_all(id)
                ? !shared.excuses.grant(excuse::forced_restart, name)
                : !grant_by_experiment(shared, excuse::forced_restart, name)) {
            act_on(trial_, id, [](fiber_context& self) { self.note(impaired_hang{}); });
            continue;
        }
        act_on(trial_, id, [](fiber_context& self) { self.note(impaired_stop{}); });
        host->machine()->control(program_action::stop, grace);
        host->machine()->control(program_action::start, {});
    }
}

bool disk_supervisor::is_silent(node_id server) const {
    const supervised_resources& shared = resources_of(trial_, cluster_);
    return shared.impaired.contains(server) &&
           shared.requests->is_silent_since(server, trial_.control()->now() - answer_time_max);
}

bool disk_supervisor::has_silent() const {
    return std::ranges::any_of(
        cluster_.hosts, [this](const cluster_host& it) { return is_silent(it.address.node); });
}

void disk_supervisor::excuse_answering(bool has_failed) {
    for (const cluster_host& each : cluster_.hosts) {
        if (!has_failed || !is_silent(each.address.node))
            resources_of(trial_, cluster_).excuses.grant(excuse::forced_restart, each.address.name);
    }
}

std::optional<violation> after_disk_error(const cluster_layout& cluster, const trace& log,
                                          const violation& failure) {
    if (!failure.event || !is_one_of(kind_of(failure), violation_kind::client_failed,
                                     violation_kind::unexpected_result))
        return std::nullopt;
    if (failure.failure && !is_deliberate_end(failure.failure->signal, &*failure.failure))
        return std::nullopt;
    if (!log.notes<impaired_hang>().empty()) return std::nullopt;  // which is no refusal
    const impaired_machines impaired = impaired_at(log, *failure.event);
    for (const cluster_host& each : cluster.hosts) {
        if (each.role != host_role::server || !impaired.contains(each.address.node)) continue;
        return violation{.property = "bounds",
                         .kind = failure.kind + " after a disk error",
                         .explanation = each.address.name +
                                        " had met a disk error, and was allowed to refuse " +
                                        "work (disk-exits=restart): " + failure.explanation,
                         .excuse = granted_excuse{excuse::disk_refusal, each.address.name}};
    }
    return std::nullopt;
}

}  // namespace partita::detail
