#include "disk_errors.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <partita/processes/call_support.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::detail {
namespace {

void follow_impairment(impaired_machines& machines, const trace& log, const traced_event& event) {
    if (note_in<disk_error_met>(log, event)) machines.emplace(event.node, event.at);
    if (note_in<program_start>(log, event) || note_in<program_exit>(log, event))
        machines.erase(event.node);
}

}  // namespace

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
    return is_deliberate_end(child.signal, log.failure_at(event)) &&
           impaired_at(log, event.id.value).contains(event.node);
}

bool is_report_of_disk_error(const trace& log, const traced_event& event,
                             const program_assertion& assertion) {
    return quotes_disk_error(assertion) && impaired_at(log, event.id.value).contains(event.node);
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
        if (host == nullptr || !host->machine()->is_running() ||
            !resources_of(*host).excuses.grant(excuse::forced_restart, cluster_.name_of(id)))
            continue;
        act_on(trial_, id, [](fiber_context& self) { self.note(impaired_stop{}); });
        host->machine()->control(program_action::stop, grace);
        host->machine()->control(program_action::start, {});
    }
}

std::optional<violation> after_disk_error(const cluster_layout& cluster, const trace& log,
                                          const violation& failure) {
    if (!failure.event || !is_one_of(kind_of(failure), violation_kind::client_failed,
                                     violation_kind::unexpected_result))
        return std::nullopt;
    if (failure.failure && !is_deliberate_end(failure.failure->signal, &*failure.failure))
        return std::nullopt;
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
