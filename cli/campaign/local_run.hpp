#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <cli/campaign/shard.hpp>
#include <partita/workers/resume_file.hpp>

namespace partita::cli {

struct local_run_options {
    std::uint64_t shards = 1;
    isolation_options isolation{};  ///< its jobs are shards that run at the same time
    std::optional<std::chrono::nanoseconds> budget{};
};

struct local_results {
    campaign_results results;  ///< a unit that has not run within the budget is cut short
    bool is_complete = true;
};

/// Runs the units that the file does not have yet, and adds each to it. Throws failure if a shard
/// fails, and interrupted after a signal. Requires: an `interruptions` object exists.
[[nodiscard]] local_results run_locally(const session&, const campaign&, const local_run_options&,
                                        resume_file&);

}  // namespace partita::cli
