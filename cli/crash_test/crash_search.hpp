#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <partita/applications/crash_test.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/workers/isolation.hpp>

/// Tries the states of a crash test; see docs/crash-test.md.
namespace partita::cli {

/// How long a search goes on after its first failure, unless the user has set a budget.
inline constexpr std::chrono::seconds time_after_failure{20};

struct crash_search_options {
    schedule base;  ///< of crash_test(), without faults
    isolation_options isolation;
    std::chrono::nanoseconds budget{0};
    bool ends_soon_after_failure = false;
    bool stops_at_first = false;
    std::uint64_t trials_max = UINT64_MAX;
    std::uint64_t states_per_point_max = 0;
    bool crashes_recovery = false;
    bool has_disk_errors = false;
    std::string progress;
};

/// Why a search has ended before it had tried all that it could list.
enum class crash_stop : std::uint8_t { none, budget, after_failure, first_failure, trials, signal };

/// The distinct states of one part of a search. A later part has only those that are new.
struct state_counts {
    std::uint64_t listed = 0;
    std::uint64_t tried = 0;
    std::uint64_t failing = 0;
    std::uint64_t kills = 0;  ///< of the listed ones, those that need no power loss
    std::uint64_t points = 0;
    std::uint64_t cut_points = 0;  ///< see state_listing
    std::uint64_t cut_kills = 0;
    double unlisted_max = 0;
    bool is_listing_cut = false;  ///< by a crash_stop

    void add(const state_counts&);
};

/// The states that fail in one way, and the simplest of them.
struct crash_failure {
    partita::schedule schedule;
    trial_report report;  ///< of that schedule
    std::uint64_t states = 0;
    bool has_power_loss = false;
    bool has_kill = false;
    bool has_disk_error = false;
};

struct crash_search_result {
    trial_report undisturbed;  ///< unless it holds, nothing else has been tried
    std::optional<nondeterminism> leak{};
    state_counts command{};
    state_counts disk_errors{};  ///< each error, and the states of a power loss after it
    state_counts recovery{};
    unlisted_states unlisted{};  ///< in any of these parts
    bool reads_input = false;    ///< the check, in some state
    bool changes_files = false;
    bool has_tried_all_kills = false;  ///< of the command
    crash_stop stop = crash_stop::none;
    std::vector<crash_failure> failures{};  ///< violations first
    std::uint64_t unlisted_failures = 0;    ///< further ones, which were not confirmed
    double seconds = 0;
    double listing_seconds = 0;
    double check_seconds = 0;
};

[[nodiscard]] crash_search_result search_crash_states(const application&,
                                                      const crash_search_options&);

}  // namespace partita::cli
