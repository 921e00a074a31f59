#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <vector>

#include <engine/replaying/input_files.hpp>
#include <partita/corpus/campaign_results.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/resume_file.hpp>

namespace partita {

PARTITA_MESSAGE(provenance, strategy, seed, build, found_at)
PARTITA_MESSAGE(campaign_unit, number, command, trials, failing, inconclusive, digest, end, note,
                found, excuses)
PARTITA_MESSAGE(remembered_trial, schedule, sign, extensions, is_spent)
PARTITA_MESSAGE(search_memory, trials, tried_points, signs, origins)

}  // namespace partita

/// What a unit of work sends to its campaign, and what a file of progress keeps of it.
namespace partita::cli {

/// Reports print a counterexample in its own form, so only this type has a description.
struct sent_finding : counterexample {};
PARTITA_PARTIAL_MESSAGE(sent_finding, id, schedule, verdict, violation, trace_hash, signature,
                        provenance, status, inputs)

struct unit_outcome {
    campaign_unit unit{};
    std::vector<sent_finding> found{};
    engine::input_files inputs{};  ///< that no earlier outcome of its process has
    search_memories learned{};     ///< only the changes since the start of the campaign
    bool is_checkpoint = false;    ///< the unit goes on, and a later outcome replaces this one
};
PARTITA_MESSAGE(unit_outcome, unit, found, inputs, learned, is_checkpoint)

/// Adds and counts those that the outcome does not have yet.
void add_failures(unit_outcome&, const std::vector<sent_finding>&);

/// The outcome of a unit that was stopped after the checkpoint `first`, and has then run `rest`.
[[nodiscard]] unit_outcome resumed_outcome(const unit_outcome& first, unit_outcome rest);

/// The newest outcome of each unit that has begun. It is also in a file, for the next command.
class unit_progress {
   public:
    /// Reads the file, which must outlive this. All of it is void if a unit has read a file that
    /// has changed since. Their paths are relative to `directory`.
    unit_progress(engine::resume_file&, const std::filesystem::path& directory);

    /// If the file cannot be written, the unit only runs again.
    void add(unit_outcome);

    [[nodiscard]] bool is_finished(std::uint64_t number) const;
    /// Null if there is none.
    [[nodiscard]] const unit_outcome* outcome_of(std::uint64_t number) const;

   private:
    void replace(unit_outcome);

    engine::resume_file& file_;
    std::map<std::uint64_t, unit_outcome> outcomes_;
};

}  // namespace partita::cli
