#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/runner.hpp>

namespace partita {

/// One of several searches that together are one. The schedules with two decisions are dealt out in
/// the order in which the whole search comes to them, and each takes with it all that grow from it;
/// those with fewer are counted in the first part. Sums over all parts are the numbers of the whole
/// search, but for `executions`: two parts may come to one trace.
struct search_part {
    std::uint32_t index = 0;
    std::uint32_t count = 1;  ///< Requires: index < count.
};

/// Bounds of an exhaustive search. Every one that cuts something off is told in the certificate.
struct exhaust_options {
    /// The most decisions in one schedule (`--omissions K` and the like, summed).
    std::uint32_t decisions_max = UINT32_MAX;
    /// The most trials; reaching it leaves the certificate incomplete.
    std::uint64_t trials_max = UINT64_MAX;
    /// Stop at the first failing trial, which is one with the fewest decisions.
    bool stop_at_first = false;
    /// `static` only: do not run a subset that equals one already run because the sites in which
    /// they differ are never met. Counts stay those of the full powerset.
    /// Requires: a decision that the undisturbed run offers is offered whenever its site is met,
    /// whatever was decided before it (no bound of the fault plan that earlier decisions use up).
    bool reduce = false;
    /// The minimal failing sets that `minimal_failing` holds; the rest is counted all the same.
    std::size_t failing_kept_max = 1'000'000;
    /// `dynamic` only.
    search_part part{};
    /// `dynamic` only: names of nodes that are alike. Of schedules that differ only in these names
    /// one is tried.
    std::vector<std::string> alike{};
};

/// Where a search stands; handed to the progress function now and then.
struct progress {
    std::uint64_t trials = 0;
    std::optional<std::uint64_t> trials_total;  ///< when the search knows it
    std::uint64_t failing = 0;
    std::uint32_t decisions = 0;  ///< in the schedules being tried now
    /// As in certificate; both 0 where a search does not go by the number of deviations.
    std::uint32_t deviations_completed = 0;
    std::uint64_t deviations_next = 0;
    std::uint64_t deviations_next_tried = 0;  ///< of these
};
using progress_function = std::function<void(const progress&)>;

/// A failing trial as a search found it: decisions on top of the schedule that it varies. The
/// report comes without offers and sites.
struct failing_trial {
    decision_set decisions;
    trial_report report;
};
using failing_function = std::function<void(const failing_trial&)>;

/// What an exhaustive search can vouch for. The four numbers stand side by side, never one alone:
/// `schedules` asked about, distinct `executions` (trials with distinct traces), `failing`
/// schedules (static) or executions (dynamic), and `minimal` failing (no proper subset of their
/// decisions fails; failure is not upward closed, so supersets are never pruned for it).
///
/// `trials` were run; `passed` and `failed` of them held and were violated. A reduced static search
/// runs fewer trials than there are schedules: `failing`, `inconclusive` and the counts by
/// decisions are still those of the schedules, and `pruned` says how many needed no trial of their
/// own.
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
    std::uint64_t symmetric = 0;     ///< schedules that alike nodes make equal to another
    std::uint64_t commuting = 0;     ///< waits that make no difference to the actor
    std::uint64_t unobservable = 0;  ///< faults without an observable effect
    std::uint64_t uncontested = 0;   ///< waits; see trial_report::contested
    std::string asymmetry;           ///< the nodes are not alike: the search stopped
    std::uint64_t lost = 0;  ///< trials that ended their process: nothing was tried beyond them
    /// static, dynamic: every schedule with at most this many deviations was tried.
    std::uint32_t deviations_completed = 0;
    std::uint64_t deviations_next = 0;             ///< an estimate of those with one more
    std::chrono::nanoseconds virtual_time_max{0};  ///< of one trial
    std::uint32_t overlapping_max = 0;             ///< see trial_report
    std::vector<decision> tried;  ///< each decision that a trial took, in order of the first one
    std::uint64_t digest = 0;     ///< of the traces of all trials, in order: equal in every build
    /// In how many trials that happened which ought to happen sometimes; see trial_report.
    std::array<std::uint64_t, 64> occurred{};
    std::vector<std::uint64_t> by_decisions;  ///< executions (dynamic) or schedules (static)
    std::vector<std::uint64_t> failing_by_decisions;  ///< as long as by_decisions, as is the next
    std::vector<std::uint64_t> minimal_by_decisions;
    bool complete = true;                        ///< false: a bound cut something off
    bool stopped = false;                        ///< before everything within the bounds was tried
    std::string bound;                           ///< which one, in words
    std::vector<failing_trial> minimal_failing;  ///< fewest decisions first, then search order
};

/// Varies a schedule by every subset of the decisions that the schedule itself offers (Partisan's
/// powerset), fewest first, then in the order of the sites met. Of a site's alternatives a subset
/// holds one or none. Throws std::logic_error when `reduce` finds its requirement broken.
[[nodiscard]] certificate exhaust_static(runner&, const schedule& base, const exhaust_options& = {},
                                         const progress_function& = {},
                                         const failing_function& = {});

/// Branches on each decision actually offered: every distinct execution once, fewest decisions
/// first. Throws std::logic_error when a trial does not meet a decision that was offered to it: the
/// application is then not a function of its schedule.
[[nodiscard]] certificate exhaust_dynamic(runner&, const schedule& base,
                                          const exhaust_options& = {},
                                          const progress_function& = {},
                                          const failing_function& = {});

/// Random walks through the schedules of exhaust_dynamic, for spaces that nobody could exhaust: at
/// most `trials_max` trials, none of them twice, and in `bound` an estimate of how many schedules
/// there are. Never complete unless there is one only. Requires: trials_max is not UINT64_MAX.
[[nodiscard]] certificate exhaust_sampled(runner&, const schedule& base, const exhaust_options&,
                                          const progress_function& = {},
                                          const failing_function& = {});

}  // namespace partita
