#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/campaign_results.hpp>

/// Which shard a process is to do, as the engine that started it says: whatever starts many
/// processes, and tells each its number in its environment.
namespace partita::cli {

/// The value of an environment variable, or nothing.
using environment_function = std::function<std::optional<std::string>(const char* name)>;

struct engine_shard {
    campaign_shard shard;
    std::string engine;  ///< `Slurm array`: whose word it is
};

/// According to the innermost engine. Some tell a process its number and not how many there
/// are: then PARTITA_SHARDS must. Nothing where there is no engine; throws failure when it says
/// something that is no shard.
[[nodiscard]] std::optional<engine_shard> shard_of_engine(const environment_function&);

/// `Kubernetes Indexed Job (JOB_COMPLETION_INDEX)` and so on.
[[nodiscard]] std::vector<std::string> known_engines();

/// Reads the value of that flag, `3/8`. Throws failure.
[[nodiscard]] campaign_shard parse_shard(const std::string& flag, const std::string& value);

}  // namespace partita::cli
