#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <partita/faults/plan.hpp>
#include <partita/schedules/search.hpp>
#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>

namespace partita {

struct explore_options {
    std::uint64_t seed = 0;
    std::uint64_t trials_max = 10'000;
    /// Commands in one workload; 0 = as many as the application says.
    std::size_t commands_max = 0;
    /// Told of the failing trial before anything is shrunk.
    std::function<void(const schedule&, const trial_report&)> found{};
    /// Every trial has these steps and deviations, and random faults in addition.
    std::optional<schedule> base{};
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
    bool interrupted = false;  ///< the runner was told to stop: this is what was there by then
    /// What all trials did: how many different behaviours, what became of commands and what faults
    /// did (see trial_tally), and in which trial something happened for the first time last.
    std::uint64_t behaviours = 0;
    std::uint64_t last_fresh = 0;
    std::array<std::uint64_t, 8> effects{};
    std::vector<std::array<std::uint64_t, 3>> commands;
    /// The longest time and the most clients of a trial, and the kinds of events of all.
    trial_tally most{};
    /// What two commands that overlapped violated without a fault, in an application that does not
    /// say that they may (application_builder::clients_most). It is no finding.
    std::optional<violation> overlap_violation{};
    std::uint64_t abandoned = 0;  ///< trials that reached a bound after a long wait was drawn
};

/// Guided random search: draws whole schedules, the workload by the application's model and the
/// faults by the plan (fault steps with work and time between them, and deviations at sites that
/// earlier trials met), runs them until one fails, and varies those that showed new behaviour. The
/// plan's tolerance counts the nodes that are faulty at once. Equal seeds, applications and plans
/// give equal outcomes, whatever the runner does in parallel. `reference` gives the parameters of
/// every trial; throws std::invalid_argument when the application does not know them,
/// or the plan changes overlays and they say that there is none.
[[nodiscard]] explore_outcome explore(const application&, const application_reference& reference,
                                      const fault_plan&, const explore_options&, runner&,
                                      const progress_function& = {});

/// The same with trials in this process.
[[nodiscard]] explore_outcome explore(const application&, const application_reference& reference,
                                      const fault_plan&, const explore_options&);

/// A random search gives some schedules a jittering latency and a seed of their own, which explain
/// nothing. This is the same failure without them where there is one, if need be with one message
/// late instead, if the plan has delays; else the schedule as it is. Runs at most two trials a
/// message.
[[nodiscard]] schedule steadied(const schedule& failing, runner&,
                                const fault_plan* within = nullptr);

/// For shrink_options::last_resort: the same without one command or one of the faults that last, in
/// many other worlds. It may matter only for what chance made of it, such as who was elected. None
/// of a few steps, which are understood as they are.
[[nodiscard]] std::vector<schedule> less_in_other_worlds(const schedule& failing);

/// For shrink_options::weaken: the steps of faults/weaken.hpp, with the messages that faults made
/// disappear taken from a trial of the schedule in this process. With a plan, no kind of fault
/// comes in that it does not allow. The application must outlive it.
[[nodiscard]] reduction_function weakenings(const application&,
                                            std::optional<fault_plan> within = {});

}  // namespace partita
