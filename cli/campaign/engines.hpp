#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/campaign_results.hpp>

/// Determines the shard of this process. An engine is a job launcher that starts many processes and
/// passes each its index in the environment.
namespace partita::cli {

/// The value of an environment variable, or nothing.
using environment_function = std::function<std::optional<std::string>(const char* name)>;

struct engine_shard {
    campaign_shard shard;
    std::string engine;  ///< for example `Slurm array`
};

/// Returns the shard assigned by the innermost engine, or nullopt without an engine. PARTITA_SHARDS
/// must be set if the engine provides no count. Throws failure for invalid values.
[[nodiscard]] std::optional<engine_shard> shard_of_engine(const environment_function&);

/// `Kubernetes Indexed Job (JOB_COMPLETION_INDEX)` and so on.
[[nodiscard]] std::vector<std::string> engine_names();

/// Parses a flag value such as `3/8`. Throws failure.
[[nodiscard]] campaign_shard parse_shard(const std::string& flag, const std::string& value);

}  // namespace partita::cli
