#pragma once

#include <functional>
#include <string>

#include <cli/campaign/campaign.hpp>
#include <cli/campaign/unit_outcome.hpp>
#include <cli/report/session.hpp>
#include <partita/corpus/campaign_results.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// The results of the shard's units. One that has not finished counts as not run, but keeps what it
/// has found and learned. Throws failure if units have read one file with different contents.
[[nodiscard]] campaign_results results_of(const campaign&, const campaign_shard&,
                                          const unit_progress&);

/// Runs the units of the shard that have not finished, each from its last checkpoint. The outcome
/// of a unit that was never stopped depends only on the campaign. Throws interrupted after a signal
/// (see interruptions).
void run_units(const session&, const campaign&, const campaign_shard&, const unit_progress&,
               const isolation_options&, const std::function<void(unit_outcome)>& on_outcome);

/// Returns the version, compiler and digest of this executable.
[[nodiscard]] std::string program_identity();

}  // namespace partita::cli
