#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/search.hpp>
#include <partita/schedules/search_memory.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/trials/stalls.hpp>

namespace partita {

struct explore_outcome;

/// A trial that a search has just learned from. It is valid only during the call that gets it.
struct searched_trial {
    std::uint64_t number;  ///< from 1
    std::string_view shape;
    std::uint64_t drawn_after;  ///< this many trials had been learned from
    bool is_spare;              ///< always false
    const partita::schedule& schedule;
    const trial_report& report;
};

struct explore_options {
    std::uint64_t seed = 0;
    std::uint64_t trials_max = 10'000;
    /// Maximum commands per workload; 0: application::commands_most.
    std::size_t commands_max = 0;
    /// Called with the failing trial before it is shrunk.
    std::function<void(const schedule&, const trial_report&)> found{};
    /// Every trial has these steps and deviations, and random faults in addition.
    std::optional<schedule> base{};
    /// Called after each trial. If it returns true, the search ends.
    std::function<bool()> is_over{};
    /// Called for each failure. If it returns true, the search ignores the failure.
    std::function<bool(const schedule&, const trial_report&)> is_known{};
    /// Called for each other failure, while the runner is idle. If it returns true, the search
    /// ignores the failure and continues.
    std::function<bool(const schedule&, const trial_report&)> keeps_going{};
    /// Whether `base` ends in the application's usual workload, so that the user has chosen only
    /// the steps before it. If the clients are programs, the search then treats that workload as it
    /// does without `base`.
    bool has_usual_workload = false;
    /// If set, the search continues after `trials_max` trials, until it is saturated or has done
    /// this much work: trial_report::work, and a fixed amount for each trial.
    std::optional<std::uint64_t> work_max{};
    /// Whether faults reach every first start, in spite of declared_faults::spared_starts, and the
    /// `setup:` commands. Their failures then end the search like any other.
    bool judges_first_start = false;
    /// Whether the search ends once many trials have all been the same, without a fault.
    bool ends_if_idle = false;
    /// What earlier searches with this application, base and plan have learned. With it, even if it
    /// is empty, the outcome has what is known after this one.
    std::optional<search_memory> memory{};
    /// Searches that start from one memory divide its untried points in this way.
    search_part part{};
    /// Called after each trial. If it returns true, `on_checkpoint` gets the outcome so far.
    std::function<bool()> is_checkpoint_due{};
    std::function<void(const explore_outcome&)> on_checkpoint{};
    std::function<void(const searched_trial&)> on_trial{};
    /// The share of the trials of programs that end with an examination. Nothing: the usual one.
    std::optional<std::uint64_t> examined_percent{};
    /// Whether the trials are those of the floor: plain randomness, which a search should beat.
    bool is_floor = false;
    /// Those of search_parts() that are switched off, to measure what each gains.
    std::vector<std::string> parts_off{};
};

/// What the trials of one shape of schedule have cost and shown.
struct shape_counts {
    std::string name;
    std::uint64_t trials = 0;
    std::uint64_t work = 0;   ///< see trial_report::work
    std::uint64_t fresh = 0;  ///< trials that showed a new behaviour
    std::uint64_t finds = 0;  ///< trials that violated a property
};

/// The values of point_counts::sites for the calls that existing tests cause.
inline constexpr std::string_view call_sites = "calls";
inline constexpr std::string_view call_pair_sites = "pairs of calls";

/// The fault points of one fault and one sort of site: `reset: 11 of 14 requests`.
struct point_counts {
    std::string fault;                     ///< `power loss`
    std::string sites;                     ///< in the plural: `kinds of disk operation`
    std::uint64_t tried = 0;               ///< classes at which the fault has acted
    std::uint64_t total = 0;               ///< classes that any trial has shown
    std::vector<std::string> not_reached;  ///< the names of the others
};

struct explore_outcome {
    std::uint64_t trials = 0;      ///< until the first failure, or all
    std::uint64_t executions = 0;  ///< distinct traces among them
    std::uint64_t digest = 0;      ///< of all traces, in order: equal in every build
    std::uint64_t inconclusive = 0;
    /// The first of these, with the reason as its violation.
    std::optional<std::pair<schedule, trial_report>> first_inconclusive;
    /// For each occurrence that the application declares, in how many of the trials it happened.
    std::vector<std::uint64_t> occurred;
    std::optional<schedule> found;       ///< the failing schedule; shrink() makes it smaller
    std::optional<trial_report> report;  ///< of `found`
    bool interrupted = false;            ///< the runner was stopped, so the results are partial
    /// Totals over all trials: distinct behaviours, the last trial that showed a new one, effects
    /// of faults and outcomes of commands (see trial_tally).
    std::uint64_t behaviours = 0;
    std::uint64_t last_fresh = 0;
    std::array<std::uint64_t, trial_tally::effect_count> effects{};
    std::vector<std::array<std::uint64_t, 3>> commands;
    /// The maximum time and clients of any trial, and the union of their event kinds.
    trial_tally most{};
    bool has_other_worlds = false;      ///< a trial had another seed or latency than the first
    std::uint64_t without_success = 0;  ///< trials whose faults let no operation succeed
    std::uint64_t abandoned = 0;        ///< trials that reached a bound after a long wait was drawn
    std::vector<function_outcomes> operations{};  ///< totals of trial_tally::operations
    std::optional<stall_coverages> stalls{};      ///< if the plan allows them
    std::uint64_t work = 0;
    std::vector<shape_counts> shapes{};   ///< those that were drawn
    std::string found_by{};               ///< the shape of the first failure that was not ignored
    std::vector<std::string> left_out{};  ///< faults that the plan allows, and why none was drawn
    assertion_counts assertions{};
    /// False if the clients are programs, so that a workload needs no commands.
    bool draws_commands = true;
    /// Whether the lengths of faults were drawn from a range where the plan names no sizes.
    bool draws_lengths = false;
    /// The trials in which a fault met a running workload; see trial_tally::has_met_workload.
    std::uint64_t disturbed = 0;
    /// The kinds of the plan of which a fault has acted, in the order of the table.
    std::vector<fault_kind> acting_kinds{};
    /// The kinds for which `left_out` has the reason.
    std::vector<fault_kind> left_out_kinds{};
    /// Whether steps start the clients, so that a trial may have no workload at all.
    bool starts_clients = false;
    std::vector<std::uint64_t> later_effects{};  ///< see effect_in()
    std::vector<point_counts> inventory{};
    /// Whether all fault points have been tried, and the later trials have shown nothing new.
    bool is_saturated = false;
    /// The failures that may need a first start, one for each symptom. They would hide all others,
    /// so the search goes on. Without explore_options::keeps_going, the first becomes `found`.
    std::vector<std::pair<schedule, trial_report>> first_start_failures{};
    std::string unshared{};  ///< the first trial_tally::unshared that is not empty
    /// Those of `left_out` that make a search without a failure less than the user expects.
    std::vector<std::string> shortfalls{};
    bool is_idle = false;  ///< see explore_options::ends_if_idle
    /// Whether the first survey was dropped even without breakpoints, so that no stall was drawn.
    bool lacks_survey = false;
    excuse_counts excuses{};
    std::optional<search_memory> memory{};  ///< see explore_options::memory
    /// The tried points of `inventory` that only earlier searches have tried.
    std::uint64_t earlier_points = 0;
    std::uint32_t growth_max = 1;  ///< how many times longer than usual a trial was drawn
    duration longest_outage{0};    ///< see trial_tally
    std::vector<function_outcomes> operated{};  ///< totals of trial_tally::operated
    std::uint64_t examined = 0;                 ///< the trials that had an examination
    std::uint64_t setup_work = 0;               ///< totals of the members of trial_tally
    std::uint64_t client_work = 0;
    /// The first of each kind of reason that `first_inconclusive` does not have.
    std::vector<std::pair<schedule, trial_report>> other_inconclusive{};

    void add_inconclusive(const schedule&, const trial_report&);
    void add_shortfall(const std::string& text) {
        left_out.push_back(text);
        shortfalls.push_back(text);
    }
};

/// The names for explore_options::parts_off.
[[nodiscard]] std::vector<std::string> search_parts();

/// Always true: every search reads explore_options::memory.
[[nodiscard]] bool can_continue_searches(const application&);

/// The random search of docs/common/searches.md. It runs schedules until one fails. Workloads
/// follow the application's model, and faults follow the plan. The plan's tolerance limits
/// simultaneously faulty nodes. The outcome is determined by seed, application and plan, regardless
/// of parallelism. `reference` holds the parameters of every trial. Throws std::invalid_argument if
/// they are invalid, or if the plan changes overlays and there is none.
[[nodiscard]] explore_outcome explore(const application&, const application_reference& reference,
                                      const fault_plan&, const explore_options&, runner&,
                                      const progress_function& = {});

/// The same with trials in this process.
[[nodiscard]] explore_outcome explore(const application&, const application_reference& reference,
                                      const fault_plan&, const explore_options&);

}  // namespace partita
