#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <cli/campaign/shard.hpp>

namespace partita::cli {

struct local_run_options {
    std::uint64_t shards = 1;
    isolation_options isolation{};  ///< its jobs are shards that run at the same time
    std::optional<std::chrono::nanoseconds> budget{};
};

/// Runs the units that have not finished, and adds their outcomes to the progress. Throws failure
/// if a shard fails. Returns early after a signal or the budget. Requires: an `interruptions`
/// object exists.
void run_locally(const session&, const campaign&, const local_run_options&, unit_progress&);

}  // namespace partita::cli
