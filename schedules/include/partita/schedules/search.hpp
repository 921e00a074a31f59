#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/schedules/runner.hpp>

namespace partita {

/// One shard of a search. Schedules with two decisions are distributed in search order, each with
/// all its extensions; those with fewer count in the first part. The counts of all parts add up to
/// those of the whole search, except `executions`: two parts may produce the same trace. A part
/// cannot know which nodes are contested in other parts, so it tries waits at all nodes.
struct search_part {
    std::uint32_t index = 0;
    std::uint32_t count = 1;  ///< Requires: index < count.
};

/// Bounds of an exhaustive search. The certificate reports each bound that takes effect.
struct exhaust_options {
    /// The maximum number of decisions per schedule, over all kinds (`--omissions K` etc.).
    std::uint32_t decisions_max = UINT32_MAX;
    /// The maximum number of trials; reaching it leaves the certificate incomplete.
    std::uint64_t trials_max = UINT64_MAX;
    /// Stop at the first failing trial, which is one with the fewest decisions.
    bool stop_at_first = false;
    /// `static` only: do not run a subset that equals one already run because the sites in which
    /// they differ are never met. Counts stay those of the full powerset.
    /// Requires: a decision that the undisturbed run offers is offered whenever its site is met,
    /// regardless of earlier decisions (they must not use up a bound of the fault plan).
    bool reduce = false;
    /// The maximum size of `minimal_failing`. Further sets are only counted.
    std::size_t failing_kept_max = 1'000'000;
    /// `dynamic` only.
    search_part part{};
    /// `dynamic` only: symmetric nodes. Only one of the schedules that differ by a permutation of
    /// these names is tried.
    std::vector<std::string> alike{};
    /// With `part`: runs the trials that decide which failures are minimal in the whole search.
    /// Null: the runner of the search does.
    runner* minimality_runner = nullptr;
};
/// Further names in exhaust_options::alike are ignored; these have 720 permutations.
inline constexpr std::size_t alike_max = 6;

/// A trial did not meet a decision that an earlier trial had offered. Either the application is not
/// a function of its schedule, or the search has a defect.
struct decision_missed : trial_diverged {
    decision_missed(const std::string& text, decision_set set)
        : trial_diverged(text), decisions(std::move(set)) {}
    decision_set decisions;  ///< of the trial; the earlier one had all but the last
};

/// The state of a search, passed periodically to the progress function.
struct progress {
    std::uint64_t trials = 0;
    std::optional<std::uint64_t> trials_total;  ///< when the search knows it
    std::uint64_t failing = 0;
    std::uint32_t decisions = 0;  ///< in the schedules being tried now
    /// As in certificate; both 0 if the search is not ordered by number of deviations.
    std::uint32_t deviations_completed = 0;
    std::uint64_t deviations_next = 0;
    std::uint64_t deviations_next_tried = 0;  ///< of these
    /// In a random search of programs: the operations of their clients, and the faults that acted.
    std::uint64_t operations = 0;
    std::uint64_t faults = 0;
    std::uint64_t shrink_trials = 0;  ///< of the failure that is being shrunk; 0 if none is
};
using progress_function = std::function<void(const progress&)>;

/// A failing trial, as decisions added to the base schedule. The report has no offers or sites.
struct failing_trial {
    decision_set decisions;
    trial_report report;
};
using failing_function = std::function<void(const failing_trial&)>;

/// The result of an exhaustive search. Four numbers are always reported together:
/// `schedules` considered, distinct `executions` (trials with distinct traces), `failing`
/// schedules (static) or executions (dynamic), and `minimal` failing (no proper subset of their
/// decisions fails; failure is not upward closed, so supersets are never pruned for it).
///
/// `trials` counts the runs, including `passed` and `failed`. A reduced static search runs fewer
/// trials than schedules: `failing`, `inconclusive` and the counts by decisions still refer to
/// schedules, and `pruned` counts those that needed no trial.
struct certificate {
    std::uint64_t schedules = 0;  ///< dynamic: those run; UINT64_MAX: that many or more
    std::uint64_t trials = 0;
    std::uint64_t executions = 0;
    std::uint64_t failing = 0;
    std::uint64_t minimal = 0;
    std::uint64_t inconclusive = 0;
    std::uint64_t passed = 0;
    std::uint64_t failed = 0;
    std::uint64_t pruned = 0;
    std::uint64_t vain = 0;  ///< see trial_report::vain; these trials are in no other count
    // Left out, with all schedules that extend them.
    std::uint64_t symmetric = 0;     ///< schedules equal to another by node symmetry
    std::uint64_t commuting = 0;     ///< waits that make no difference to the actor
    std::uint64_t unobservable = 0;  ///< faults without an observable effect
    std::uint64_t uncontested = 0;   ///< waits; see trial_report::contested
    std::string asymmetry;           ///< set if a symmetry violation stopped the search
    std::uint64_t lost = 0;          ///< trials that ended their process and were not extended
    /// static, dynamic: every schedule with at most this many deviations was tried.
    std::uint32_t deviations_completed = 0;
    std::uint64_t deviations_next = 0;             ///< an estimate of those with one more
    std::chrono::nanoseconds virtual_time_max{0};  ///< of one trial
    std::uint32_t overlapping_max = 0;             ///< see trial_report
    std::vector<decision> tried;                   ///< all decisions taken, in order of first use
    std::uint64_t digest = 0;  ///< of the traces of all trials, in order: equal in every build
    /// The number of trials in which each `sometimes` condition occurred; see trial_report.
    std::array<std::uint64_t, 64> occurred{};
    std::vector<std::uint64_t> by_decisions;  ///< executions (dynamic) or schedules (static)
    std::vector<std::uint64_t> failing_by_decisions;  ///< as long as by_decisions
    std::vector<std::uint64_t> minimal_by_decisions;  ///< likewise
    bool complete = true;                             ///< false: a bound cut something off
    bool stopped = false;                         ///< before everything within the bounds was tried
    std::string bound;                            ///< describes that bound
    std::vector<failing_trial> minimal_failing;   ///< fewest decisions first, then search order
    std::optional<violation> first_inconclusive;  ///< the reason of the first such trial
    bool has_drawn = false;                       ///< in any trial; see trial_report
};

/// Tries every subset of the decisions that `base` offers (Partisan's powerset), smallest first,
/// then in site order. A subset has at most one alternative per site. Throws trial_diverged if
/// the requirement of `reduce` is violated.
[[nodiscard]] certificate exhaust_static(runner&, const schedule& base, const exhaust_options& = {},
                                         const progress_function& = {},
                                         const failing_function& = {});

/// Branches on each decision actually offered: every distinct execution once, fewest decisions
/// first. Throws decision_missed.
[[nodiscard]] certificate exhaust_dynamic(runner&, const schedule& base,
                                          const exhaust_options& = {},
                                          const progress_function& = {},
                                          const failing_function& = {});

/// Random walks through the schedules of exhaust_dynamic, for spaces too large to exhaust. Runs at
/// most `trials_max` distinct trials and estimates the number of schedules in `bound`. Complete
/// only if there is a single schedule. Requires: trials_max is not UINT64_MAX.
[[nodiscard]] certificate exhaust_sampled(runner&, const schedule& base, const exhaust_options&,
                                          const progress_function& = {},
                                          const failing_function& = {});

}  // namespace partita
