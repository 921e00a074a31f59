#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/runner.hpp>

namespace partita {

/// How well a stored schedule still fits the program.
/// - exact: every deviation met its site. The report shows whether the trial still fails, and
///   `trace_changed` whether the run is another.
/// - repaired: a site was missed or the failure moved to neighbouring ordinals. After the listed
///   edits, all deviations meet their sites and the trial fails in the same way.
/// - stale: no repair works, or the schedule uses names that the program no longer has.
enum class replay_fit { exact, repaired, stale };
[[nodiscard]] std::string_view to_text(replay_fit);

struct replay_outcome {
    replay_fit fit = replay_fit::exact;
    schedule replayed;  ///< the stored schedule, or its repair
    /// One line per change; if stale, what could not be repaired. Empty if exact.
    std::vector<std::string> edits;
    trial_report report;  ///< of `replayed`
    std::size_t trials = 0;
    /// Neighbouring schedules (see replay) that were tried without reproducing the failure.
    std::size_t neighbours = 0;
    /// Those of them that were inconclusive or failed in another way, if known.
    std::size_t undecided = 0;
    /// The stored schedule gives another trace than replay_options::trace_hash.
    bool trace_changed = false;
    /// Neighbours that fail as stored, but only because faults overlap that did not before.
    std::size_t overlapping = 0;
    /// Unless `report` is violated: the first neighbour that was violated in another way.
    std::optional<partita::violation> nearby_violation{};
    std::optional<schedule> nearby_failing{};
};

struct replay_options {
    std::size_t trials_max = 1'000;
    /// The part of `trials_max` available for neighbouring schedules.
    std::size_t neighbours_max = 100;
    /// Trace hash of the stored failure; 0 if unknown. Neighbours are tried only if it has changed.
    std::uint64_t trace_hash = 0;
};

/// Runs a stored schedule and checks all its sites. A repair must reproduce `expected` if it is
/// set, and otherwise keep at least one deviation. For a missing site, tries in order:
/// 1. the nearest existing ordinal that has no other deviation;
/// 2. removing the deviation;
/// 3. with `expected`, replacing an obsolete name (such as a message type) in all deviations.
///
/// If all sites are met but the failure does not occur, an earlier message may have been added or
/// removed. Then tries neighbouring schedules, with slightly different ordinals in sites and
/// arguments. Prefers the repair with the fewest edits, then the one tried first.
[[nodiscard]] replay_outcome replay(const schedule&, const std::optional<violation>& expected,
                                    runner&, const replay_options& = {});

}  // namespace partita
