#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include <partita/schedules/trial.hpp>

/// The violations that Partita itself reports, as values.
///
/// A corpus stores a violation as two texts, its property and its kind, and users choose both for
/// their own properties. So one table maps the pairs that Partita reserves to a value, and all
/// rules decide from that value.
namespace partita {

/// The kind of an inconclusive trial in which all operations of the clients have failed.
inline constexpr std::string_view no_success_kind = "no operation of a client succeeded";
/// The kind of one whose generated workload could not have failed its check.
inline constexpr std::string_view untested_store_kind = "store not tested";
/// The kind of a trial whose tests keep failing after its faults.
inline constexpr std::string_view failed_rerun_kind = "test does not pass again";
/// The kind of one that needs what this computer forbids, such as a breakpoint.
inline constexpr std::string_view unsupported_computer_kind = "unsupported computer";
/// The kind of one that exits with goroutines that can never continue.
inline constexpr std::string_view goroutine_leak_kind = "goroutine leak";

enum class violation_kind : std::uint8_t {
    other,  ///< of a property that no rule treats in its own way, such as the user's

    // Bad input, which only a trial can show.
    bad_schedule,
    bad_argument,
    bad_output,  ///< of a client or an adapter

    // The trial has no verdict.
    bound,
    no_success,
    untested_store,
    idle_workload,  ///< the clients fail without any fault
    setup,
    gap,

    // Failures.
    hang,
    broken_process,  ///< a signal, an exit or an exception in the process of the trial
    deadlock,
    program_failed,  ///< the exit of a single program
    client_failed,
    server_failed,
    no_recovery,
    unexpected_result,
    goroutine_leak,
};

[[nodiscard]] violation_kind kind_of(const violation&);

[[nodiscard]] bool is_one_of(violation_kind kind, std::same_as<violation_kind> auto... kinds) {
    return ((kind == kinds) || ...);
}

/// Whether the trial has a violation of one of these kinds.
[[nodiscard]] bool has_kind(const trial_report& report,
                            std::same_as<violation_kind> auto... kinds) {
    return report.violation && is_one_of(kind_of(*report.violation), kinds...);
}

/// Whether the trial has ended at a bound, or has done too little.
[[nodiscard]] bool is_at_bound(const violation&);

/// The reason of an inconclusive result. `kind` is a short fixed phrase.
[[nodiscard]] violation bound_violation(std::string kind, std::string explanation);

}  // namespace partita
