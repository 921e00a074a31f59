#pragma once

#include <functional>
#include <span>
#include <string>

#include <cli/campaign/campaign.hpp>
#include <cli/report/session.hpp>
#include <models/replaying/input_files.hpp>
#include <partita/corpus/campaign_results.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/messages.hpp>

namespace partita {

PARTITA_MESSAGE(provenance, strategy, seed, build, found_at)
PARTITA_MESSAGE(campaign_unit, number, command, trials, failing, inconclusive, digest, end, note,
                found, excuses)

}  // namespace partita

namespace partita::cli {

/// Reports print a counterexample in its own form, so only this type has a description.
struct sent_finding : counterexample {};
PARTITA_PARTIAL_MESSAGE(sent_finding, id, schedule, verdict, violation, trace_hash, signature,
                        provenance, status, inputs)

struct unit_outcome {
    campaign_unit unit{};
    std::vector<sent_finding> found{};
    input_files inputs{};  ///< that no earlier unit of its process has read
};
PARTITA_MESSAGE(unit_outcome, unit, found, inputs)

/// The results of a shard before any of its units.
[[nodiscard]] campaign_results empty_results(const campaign&, const campaign_shard&);

/// Requires: its number is greater than all others. Throws failure if units have read one file with
/// different contents.
void add_outcome(campaign_results&, unit_outcome);

/// Runs the units with these numbers. Throws as run_shard() does.
void run_units(const session&, const campaign&, std::span<const std::uint64_t> numbers,
               const isolation_options&, const std::function<void(unit_outcome)>& on_unit);

/// Runs one shard. The results depend only on the campaign and the shard. After a signal (see
/// interruptions), discards them and throws interrupted. Throws failure if a file that the
/// programs read changes in the meantime.
[[nodiscard]] campaign_results run_shard(const session&, const campaign&, const campaign_shard&,
                                         const isolation_options&);

/// Returns the version, compiler and digest of this executable.
[[nodiscard]] std::string program_identity();

}  // namespace partita::cli
