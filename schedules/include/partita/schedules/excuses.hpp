#pragma once

#include <cstdint>

#include <partita/schedules/excuse_log.hpp>

/// The list of excuses.
namespace partita {

/// In the order of the table, which has their meanings.
enum class excuse : std::uint8_t {
    // Of one trial: after a disk error.
    disk_exit,
    forced_restart,
    disk_log,
    disk_refusal,
    // Of one trial: files and processes.
    setup_sync,
    child_loss,
    policy_exit,
    operator_restart,
    child_crash,
    daemon,
    goroutine_leak,
    goroutine_check,
    command_exit,
    // Of one trial: generated workloads.
    adapter_exit,
    adapter_timeout,
    adapter_restart,
    final_refusal,
    unknown_removal,
    silent_server,
    own_clients,
    late_sync,
    unproven_call,
    serial_commands,
    // Of one trial: existing tests as the workload.
    test_failure,
    single_use,
    leftovers,
    untimed_query,
    client_timeout,
    quick_retry,
    repeated_change,
    poller,
    allowed_call,
    // Of one trial: the operation of a cluster.
    admin_failure,
    leaving_exit,
    // Of one trial: a model of rc::state.
    uncertain_model,
    // Of one trial: limits of the simulation.
    gap,
    loop_pause,
    real_time,
    // Of a search.
    sensitive_to_time,
    other_order,
    known_failure,
    resemblance,
    drawn_wait,
    cut_trial,
    test_alone,
    setup_fault,
    no_success,
    survey,
    determinism,
    first_id,
    clock_offset,
    // Of a replay or a campaign.
    known_neighbour,
    other_neighbour,
    overlapping_neighbour,
    neighbour_delay,
    deleted,
    baseline,
};

}  // namespace partita
