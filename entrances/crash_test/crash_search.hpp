#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <engine/replaying/catalog.hpp>
#include <entrances/crash_test/crash_options.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/workers/isolation.hpp>

/// Tries the states of a crash test; see docs/programs/crash-test.md.
namespace partita::engine {

inline constexpr std::chrono::minutes usual_crash_budget{3};
/// How long a search goes on after its first failure, unless it keeps going.
inline constexpr std::chrono::seconds time_after_failure{20};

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

/// What only a crash test has to report.
struct crash_counts {
    trial_report undisturbed{};  ///< unless it holds, nothing else has been tried
    state_counts command{};
    state_counts disk_errors{};  ///< each error, and the states of a power loss after it
    state_counts recovery{};
    unlisted_states unlisted{};  ///< in any of these parts
    bool reads_input = false;    ///< the check, in some state
    bool changes_files = false;
    bool has_tried_all_kills = false;  ///< of the command
    crash_stop stop = crash_stop::none;
    std::uint64_t unlisted_failures = 0;  ///< further ones, which were not confirmed
    double listing_seconds = 0;
    double check_seconds = 0;

    /// Of all three parts.
    [[nodiscard]] state_counts all() const;
};

/// Why a search without a failure has no verdict.
[[nodiscard]] std::optional<violation> lack_of_states(const crash_counts&, const crash_options&);

/// Its bugs begin with the violations, and those with the simplest.
struct crash_search_result : search_result, crash_counts {};

/// search() with the states of a crash test as its source. Requires: the subject is crash_test().
[[nodiscard]] crash_search_result search_crash_states(const search_request&, const crash_options&);

/// A crash_source_maker.
[[nodiscard]] std::unique_ptr<trial_source> make_crash_source(const crash_options&);

/// A whole_test_function.
[[nodiscard]] std::optional<whole_test> run_whole_crash_test(const application&,
                                                             const counterexample&, const schedule&,
                                                             const isolation_options&);

}  // namespace partita::engine
