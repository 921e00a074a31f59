#include "call_crash.hpp"

#include <algorithm>
#include <chrono>

#include <partita/processes/call_log.hpp>
#include <partita/schedules/excuses.hpp>

#include "job_reports.hpp"
#include "test_lines.hpp"

namespace partita::detail {
namespace {

constexpr std::chrono::seconds reaction_time_max(5);

/// The last call of the node, if that has just failed.
const logged_call* recently_failed_call(const call_log& log, node_id caller, time_point now) {
    // A crash also ends the calls that are under way, but the callee learns that only later.
    const auto last = std::find_if(log.calls.rbegin(), log.calls.rend(), [&](const auto& it) {
        return it.caller == caller &&
               (it.end ? it.has_failed && now - it.end->time <= reaction_time_max
                       : it.fault.has_value());
    });
    return last == log.calls.rend() ? nullptr : &*last;
}

}  // namespace

std::optional<call_crash> crash_at_call(const cluster_layout& cluster, supervised_resources& shared,
                                        const context& server, time_point start,
                                        const program_end& end) {
    if (end.status == 0 || !shared.calls || !shared.has_ended_setup ||
        cluster.host_of(server.node()).role != host_role::server)
        return std::nullopt;
    const logged_call* const call =
        recently_failed_call(*shared.calls, server.node(), server.now());
    if (call == nullptr || call->begin.time < start) {
        // Many services exit if they cannot connect, and rely on their restart policy.
        const std::optional<logged_call> lost =
            allowed_but_lost(cluster, call_check::crash, *shared.calls, server.node(),
                             std::max(start, server.now() - reaction_time_max));
        if (!lost || !shared.excuses.grant(excuse::allowed_call, call_text(cluster, *lost)))
            return std::nullopt;
        return call_crash{.is_allowed = true, .end = end};
    }
    const std::string subject = call_text(cluster, *call);
    call_crash crash{.is_allowed = is_allowed(cluster, call_check::crash, *call) &&
                                   shared.excuses.grant(excuse::allowed_call, subject),
                     .end = end};
    add_to_description(crash.end, ". That followed a failure of " + subject +
                                      allow_hint(cluster, call_check::crash, *call));
    return crash;
}

}  // namespace partita::detail
