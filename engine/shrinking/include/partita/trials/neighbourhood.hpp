#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/schedules/replay.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/shrinking.hpp>

/// Keeps a counterexample failing when its program is edited but not fixed.
namespace partita {

/// What was recorded of a trial that failed.
struct stored_failure {
    partita::schedule schedule;
    partita::violation violation;
    std::uint64_t trace_hash = 0;  ///< neighbours are tried only if the trace has changed
    std::string landmarks{};       ///< see landmarks_of(); ignored if empty or damaged
    /// The application::former_defaults that it may have been stored under.
    std::map<std::string, std::string> former_defaults{};
};

struct failure_replay_options {
    /// Without a number, a budget of work ends the search; see trial_report::work.
    std::optional<std::size_t> neighbours_max{};
    traced_trial traced{};  ///< empty: such trials run in this process
    /// The report of the stored schedule with its sites, if the caller has run it.
    std::optional<trial_report> first{};
    trial_lookahead* traced_ahead = nullptr;  ///< of the workers that `traced` uses; may be null
    /// Other bugs that are known. A trial that has one of them has only missed the stored failure.
    std::vector<violation> skipped{};
};

/// Whether a trial has ended at one of the `skipped` failures, and not at the stored one.
[[nodiscard]] bool has_skipped_failure(const trial_report&, const violation& stored,
                                       const std::vector<violation>& skipped);

struct failure_replay {
    replay_outcome result;
    assertion_counts assertions;  ///< of all its trials
    excuse_counts excuses{};      ///< the same
    /// The neighbours that were violated in another way than the stored one: one for each failure.
    std::vector<std::pair<schedule, trial_report>> other_failures{};
    std::optional<violation> inconclusive{};  ///< the reason of the first trial that was
};

/// Runs a stored failure again. If it no longer occurs, repairs the schedule with replay(), and
/// searches near it with search_nearby_stalls() and search_neighbourhood(), all within one budget.
/// A schedule that fails in another way is not stale. The result depends only on the arguments.
[[nodiscard]] failure_replay replay_failure(const application&, const stored_failure&, runner&,
                                            const failure_replay_options& = {});

// ---- its stages, and those of a shrink that prepare for it ----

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
    /// Without a number, the work that trials do determines it; see trial_report::work.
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
    /// Neighbours that violated the expected property with faults that overlap and did not before.
    std::size_t overlapping = 0;
    /// Fails in another way, and takes the place of the stored schedule: its faults follow the
    /// landmarks or meet their sites, and the stored ones no longer do.
    std::optional<nearby_schedule> failing_differently{};
};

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
