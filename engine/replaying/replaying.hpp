#pragma once

#include <optional>
#include <string>

#include <partita/schedules/replay.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/messages.hpp>

#include <engine/replaying/catalog.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {

/// A stored schedule, run again.
struct replayed {
    std::optional<application> app;         ///< empty if the program lacks the application
    std::optional<std::string> property{};  ///< the only one that `app` checks, if any
    replay_outcome outcome;
    std::string note;                    ///< see note_on_steps()
    bool fails_differently = false;      ///< it fails with a different violation
    std::vector<std::string> notices{};  ///< see stored_schedule
    excuse_counts excuses{};
    std::uint64_t whole_trials = 0;  ///< of catalog::run_whole_test, if that has run
    bool holds_on_base = false;      ///< so a change has made it inconclusive

    /// Whether it is not stale and has any violation.
    [[nodiscard]] bool reproduces() const {
        return outcome.fit != replay_fit::stale && outcome.report.verdict == verdict::violated;
    }
    [[nodiscard]] bool is_stale() const { return outcome.fit == replay_fit::stale; }
};

/// Returns a replay that has not run yet. Its application checks only `property`, or without one
/// all properties, and that of a counterexample first.
[[nodiscard]] replayed prepare_replay(const application&, const stored_schedule&,
                                      const std::optional<std::string>& property = {});

/// The same, with the property that the user had selected. Otherwise runs a counterexample to find
/// out which properties show it as it was stored; `outcome` then has that trial.
/// Requires: resolve() has succeeded.
[[nodiscard]] replayed begin_replay(const stored_schedule&, const isolation_options&);

/// Compares the result with the counterexample, if there is one: it may fail differently, or be
/// stale because it could not have failed. `assertions` are those of all trials of the replay.
void judge_replay(const catalog&, const stored_schedule&, const assertion_counts& assertions,
                  const isolation_options&, replayed&);

/// Replays a schedule against all properties, or the one that the user had selected. If it names
/// something the program lacks, a counterexample is stale; for any other file this throws failure.
/// If the trace of a counterexample has changed and it no longer fails, searches its neighbourhood,
/// by default within a budget of work, and applies the rules of fixes.hpp.
[[nodiscard]] replayed replay_stored(const catalog&, stored_schedule, const isolation_options&,
                                     std::optional<std::size_t> neighbours_max = {});

/// The same without the rules of fixes.hpp, so only the stored failure counts.
[[nodiscard]] replayed replay_alone(const catalog&, stored_schedule, const isolation_options&);

/// Like replay_stored() for a counterexample, but goes on after a trial with one of the `skipped`
/// failures. The result is stale or inconclusive if no trial gets past them.
[[nodiscard]] replayed replay_skipping(const catalog&, stored_schedule, const isolation_options&,
                                       std::optional<std::size_t> neighbours_max,
                                       std::vector<violation> skipped);

/// Whether an edit has only changed the words of a failure, as by renaming a file or a variable:
/// the stored one no longer occurs nearby. Requires: its very schedule now causes `present`.
[[nodiscard]] bool is_reworded(const catalog&, stored_schedule, const violation& present,
                               const isolation_options&);

/// The status that a replay gives a counterexample.
[[nodiscard]] counterexample_status status_of(const replayed&);

}  // namespace partita::engine
