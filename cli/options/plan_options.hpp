#pragma once

#include <optional>
#include <string>
#include <vector>

#include <engine/wording/json_report.hpp>
#include <partita/faults/plan.hpp>

#include <cli/options/trial_options.hpp>
#include <engine/searching/acting_faults.hpp>

namespace partita::cli {

/// Which faults a search may use, and how many.
struct plan_options {
    std::optional<std::string> kinds;
    std::optional<std::uint64_t> omissions;
    std::optional<std::uint64_t> crashes;
    std::optional<std::uint64_t> tolerance;
    bool membership = false;
    std::optional<std::string> only{};  ///< nodes, separated by commas
};
void declare(declaration&, plan_options&);

/// Says on standard error that the option has no effect, and why.
void warn_of_idle_option(const std::string& option, const std::string& reason);
/// Does so for each of these options that cannot apply to the subject.
void warn_of_idle_options(const trial_options&, const plan_options&, const subject&);

/// Builds the plan of a random search, by default with the faults that the subject declares, or
/// else with the usual kinds. A bound for a kind also allows that kind, and the largest bound on
/// crashes, kills or stops is the default for --tolerance. Removes kinds that cannot affect the
/// subject, or throws failure if --kinds names them.
[[nodiscard]] fault_plan random_plan_of(const plan_options&, const subject&);
/// Builds the plan of an exhaustive search, by default with the declared faults, or else with
/// omissions only; see has_default_program_faults(). Removes faults between steps, or throws
/// failure if --kinds names them. Faults that could repeat indefinitely get a default bound of two.
[[nodiscard]] fault_plan exhaustive_plan_of(const plan_options&, const subject&);
/// The kinds that the options or the subject's file name, other than through `usual` or `all`.
[[nodiscard]] std::vector<fault_kind> named_kinds(const plan_options&, const subject&);
/// The kinds that can mean something for the subject.
[[nodiscard]] std::vector<fault_kind> possible_kinds(const subject&);
/// Lines for `not tried`: the faults that the subject can have and the plan does not allow.
[[nodiscard]] std::vector<std::string> faults_left_off(const fault_plan&, const subject&);
/// Whether the plan of an exhaustive search has one of each fault that can harm a program over TCP,
/// because neither the options nor the cluster file name any.
[[nodiscard]] bool has_default_program_faults(const plan_options&, const subject&);
/// The maximum number of decisions per schedule under a plan.
[[nodiscard]] std::uint32_t decisions_most(const fault_plan&);
/// Returns the plan for the runner. With a single kind, the search applies the bound itself so that
/// it knows whether schedules were excluded.
[[nodiscard]] fault_plan plan_for_search(fault_plan);

/// The scope of a search apart from its faults. Every report includes it.
struct trial_frame {
    std::uint64_t nodes = 0;
    std::string commands;                         ///< per trial: `1 command`, `up to 5 commands`
    bool overlay = false;                         ///< an overlay sends membership messages
    bool membership = false;                      ///< faults may affect those messages
    std::vector<std::string> parameters{};        ///< those that are not the default: `latency=5ms`
    std::vector<std::string> fixed_deviations{};  ///< in every schedule, and not counted
    std::optional<std::string> property{};        ///< the only one that is checked
    trial_bounds limits{};
    std::optional<std::vector<std::string>> only{};  ///< the nodes that faults may affect
};
[[nodiscard]] trial_frame frame_of(const subject&, const plan_options&, std::string commands);
/// `3 nodes, 1 command`.
[[nodiscard]] std::string format_scope(const trial_frame&);
/// Lines for what all trials of a search share: parameters, deviations and property.
[[nodiscard]] std::vector<std::string> shared_settings(const trial_frame&);
/// `command_max=1m settle_max=30s ...`.
[[nodiscard]] std::string format_limits(const trial_bounds&);

struct limits_report : trial_bounds {
    duration command_max_ns = command_max;
    duration settle_max_ns = settle_max;
    duration repeats_max_ns = repeats_max;
};
PARTITA_PARTIAL_MESSAGE(limits_report, command_max_ns, settle_max_ns, repeats_max_ns, events_max,
                        pending_max, mailbox_max)

/// How long the faults of a search last where its plan names no sizes.
enum class fault_lengths : std::uint8_t {
    sizes,         ///< as in the table of faults
    stalls_drawn,  ///< the same, but those of stalls are drawn from a range
    all_drawn,     ///< those of the faults that a search of programs places are drawn too
};

struct kind_bounds {
    nullable<std::uint32_t> most;  ///< null if unbounded
    std::optional<std::vector<std::string>> sizes;
};
PARTITA_MESSAGE(kind_bounds, most, sizes)
[[nodiscard]] keyed<kind_bounds> bounds_by_kind(const fault_plan&, fault_lengths);

/// All bounds of a search.
struct bounds_report : trial_frame {
    const fault_plan& plan;
    fault_lengths lengths = fault_lengths::sizes;
    keyed<kind_bounds> kinds = bounds_by_kind(plan, lengths);
    nullable<std::uint32_t> tolerance{
        only_if(plan.tolerance != fault_plan::unbounded, plan.tolerance)};
    bool membership = !overlay || trial_frame::membership;
    limits_report limits{trial_frame::limits};
};
PARTITA_PARTIAL_MESSAGE(bounds_report, kinds, nodes, commands, tolerance, membership, parameters,
                        fixed_deviations, property, limits, only)

/// One line per fault kind, then one for the bound on faulty nodes, which ends in `qualifier`.
[[nodiscard]] std::vector<std::string> bound_lines(const fault_plan&,
                                                   const std::string& qualifier = "");
/// The same for a random search. `delay_reached` is set if it has raised the delay step by step.
[[nodiscard]] std::vector<std::string> random_bound_lines(const fault_plan&, fault_lengths,
                                                          std::optional<duration> delay_reached);

}  // namespace partita::cli
