#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/trial.hpp>
#include <partita/trials/application.hpp>

/// An *experiment* answers a question about a trial by running *variants* of it, which differ from
/// it in one respect.
namespace partita::detail {

/// The variants that leave out a part of the harness set this parameter of a cluster.
inline constexpr std::string_view side_trial_parameter = "side-trial";
inline constexpr std::string_view no_restart_value = "no-restart";
inline constexpr std::string_view no_clients_value = "no-clients";
/// A number of calls follows it.
inline constexpr std::string_view interruption_prefix = "stop-tests-at-";

enum class variant : std::uint8_t {
    own_workload,  ///< without the faults
    /// The first trial of a search, which a worker has usually run already, and then own_workload.
    any_workload,
    without_restart,     ///< of the servers that have met a disk error
    without_clients,     ///< only the generated workload runs
    interrupted_tests,   ///< without a fault, but the tests are killed at each of the `places`
    synced_first_files,  ///< at the end of the set-up
    stall_elsewhere,     ///< with `stall` at each of the `places`
};

struct experiment_subject {
    const application& app;
    const schedule& input;
    std::vector<std::string> places{};  ///< numbers of calls, or labels of sites
    duration stall{0};
};

enum class experiment_answer : std::uint8_t { no, undecided, yes };

/// Returns `yes` as soon as `ask` does for a schedule of the variant, and `no` if it does for all.
[[nodiscard]] experiment_answer ask_variants(
    variant, const experiment_subject&,
    const std::function<experiment_answer(const schedule&)>& ask);

/// The experiment that an excuse must win.
struct excuse_experiment {
    excuse id;
    variant change;
    /// Whether a trial of the variant supports the excuse.
    experiment_answer (*supports)(const trial_report&, const granted_excuse&);
    /// The answer for a trial that equals its variant, and so has no fault to blame.
    experiment_answer without_change;
};

/// Requires: the excuse has an experiment that the report of a trial decides.
[[nodiscard]] const excuse_experiment& experiment_for(excuse);

/// The same workload without any fault, and without the steps of an operator.
[[nodiscard]] schedule undisturbed_workload_of(const application&, schedule);

}  // namespace partita::detail
