#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/run.hpp>

/// Keeps a counterexample failing when its program is edited but not fixed.
namespace partita {

/// For shrink_options::weaken: moves a fault that begins after a wait, at a timer or at an
/// acknowledgement to a nearby message or disk operation of its node, and then to one of the first
/// of these. Runs trials in this process.
[[nodiscard]] std::vector<schedule> with_anchored_faults(const application&, const schedule&,
                                                         const outcome&, workspace&);

/// Shrinking leaves each wait and duration at the edge of the window in which the trial fails. For
/// programs, this moves them to the middle. Returns other applications' results, and those that are
/// not minimal, unchanged.
[[nodiscard]] shrink_outcome centred_in_windows(const application&, shrink_outcome, runner&);

/// Describes the events that preceded each fault and wait of a trial, for search_neighbourhood().
/// Requires: the outcome has a full trace and its sites.
[[nodiscard]] std::string landmarks_of(const application&, const schedule&, const outcome&);

struct neighbourhood_options {
    /// The result of landmarks_of() for the stored failure. Ignored if empty or damaged.
    std::string landmarks{};
    /// Without a number, the work that trials do determines it: their events and system calls.
    std::optional<std::size_t> trials_max{};
    /// The number of searches that share that work.
    std::size_t shares = 1;
};

/// A schedule near the stored one.
struct nearby_schedule {
    partita::schedule schedule;
    std::vector<std::string> edits;
    trial_report report;
};

struct neighbourhood_outcome {
    std::optional<nearby_schedule> failing;  ///< fails as expected
    std::optional<nearby_schedule> fitting;  ///< the nearest that meets all its sites and holds
    std::size_t trials = 0;
    std::size_t neighbours = 0;  ///< the schedules among them that differ from the stored one
    std::size_t undecided = 0;   ///< neighbours that were inconclusive or failed in another way
    /// Neighbours that failed as expected, but with faults that overlap and did not before.
    std::size_t overlapping = 0;
};

/// Runs one trial, with a full trace and its sites.
using traced_trial = std::function<outcome(const schedule&)>;

/// Looks for a schedule near `stored` that fails as expected. Takes the faults and waits in their
/// order, moves each to the events that preceded it in the stored run, and then tries it at other
/// times and events of its node, with other durations, and with other world seeds. Commands, kinds
/// of fault and their nodes stay the same. For actors it leaves the sites to replay(). The result
/// depends only on the arguments.
[[nodiscard]] neighbourhood_outcome search_neighbourhood(const application&, const schedule& stored,
                                                         const violation& expected,
                                                         const traced_trial&,
                                                         const neighbourhood_options& = {});

}  // namespace partita
