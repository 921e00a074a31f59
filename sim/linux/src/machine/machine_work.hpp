#pragma once

#include <cstdint>

#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/machine_records.hpp"

/// How much of trial_report::work a machine causes.
namespace partita::detail {

inline void count_work(const protocol::record& next, node_id machine, trial_resources& resources) {
    constexpr std::uint64_t record_work = 16;
    // A program that opens a file of the real machine usually loads code.
    constexpr std::uint64_t file_work = 256;
    std::uint64_t work = next.is<protocol::input_used>() ? file_work : record_work;
    if (next.is<protocol::idle>()) work += next.as<protocol::idle>().calls;
    resources.work += work;
    resources.work_by_machine[machine] += work;
    if (!next.is<protocol::idle>()) return;
    resources.wakeups += next.as<protocol::idle>().wakeups;
    if (next.as<protocol::idle>().uses_chance != 0) resources.uses_chance = true;
}

/// Call when the body of a test begins. Trials share all that precedes it, and only repeat its
/// records.
inline void discount_start(trial_resources& resources) {
    constexpr std::uint64_t work_per_repeated_work = 16;
    resources.start_work = resources.work;
    resources.work /= work_per_repeated_work;
    resources.wakeups = 0;
}

}  // namespace partita::detail
