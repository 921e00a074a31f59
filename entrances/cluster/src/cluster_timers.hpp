#pragma once

#include <chrono>

#include <partita/runtime/describe.hpp>

/// The timers of a machine of a cluster.
namespace partita::detail {

inline constexpr std::chrono::seconds probe_time_max{10};
// The pause between probes grows, because each of them starts a program.
inline constexpr std::chrono::milliseconds probe_pause_min{100};
inline constexpr std::chrono::milliseconds probe_pause_max{1'000};
// From an exit at a disk error to the next start, and between the looks at a disk that still fails.
inline constexpr std::chrono::seconds restart_pause{1};

struct restart_timeout {};
PARTITA_MESSAGE(restart_timeout)
struct policy_timeout {};
PARTITA_MESSAGE(policy_timeout)
struct job_timeout {};
PARTITA_MESSAGE(job_timeout)
struct probe_timeout {};
PARTITA_MESSAGE(probe_timeout)

}  // namespace partita::detail
