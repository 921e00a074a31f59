#pragma once

#include <string>

#include <cli/campaign/campaign.hpp>
#include <cli/report/session.hpp>
#include <partita/corpus/campaign_results.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// Runs one shard. The results depend only on the campaign and the shard. After a signal (see
/// interruptions), discards them and throws interrupted. Throws failure if a file that the
/// programs read changes in the meantime.
[[nodiscard]] campaign_results run_shard(const session&, const campaign&, const campaign_shard&,
                                         const isolation_options&);

/// Returns the version, compiler and digest of this executable.
[[nodiscard]] std::string program_identity();

}  // namespace partita::cli
