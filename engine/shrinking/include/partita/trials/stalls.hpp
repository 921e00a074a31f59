#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/application.hpp>

/// What searches know about the stalls of threads.
namespace partita {

/// A search of stalls varies these parameters of programs, unless they are set.
inline constexpr std::string_view processors_parameter = "processor-count";
inline constexpr std::string_view start_parameter = "start-bytes";
/// Its value is the number of a stall in the trial; see application::runtime_stacks_in.
inline constexpr std::string_view dump_parameter = "dump-stall";
/// The default of the first two.
inline constexpr std::string_view automatic_value = "auto";

/// The lengths of the stalls that a random search draws, unless its plan names sizes.
inline constexpr duration drawn_stall_min = std::chrono::microseconds(200);
inline constexpr duration drawn_stall_max = std::chrono::milliseconds(7'500);

/// For one place_kind: the places that trials reached while a program had several threads, and
/// those of them at which a thread stalled.
struct stall_coverage {
    std::uint64_t reached = 0;
    std::uint64_t used = 0;
};
using stall_coverages = std::array<stall_coverage, place_kinds>;

/// The delays on the loopback interface count too.
[[nodiscard]] std::size_t stall_count(const schedule&);

struct nearby_stalls {
    std::optional<schedule> failing;  ///< fails as expected
    trial_report report{};            ///< of `failing`
    std::size_t trials = 0;
    std::size_t undecided = 0;  ///< were inconclusive or failed in another way
    /// Whether the programs still reach each function or call at which the schedule stalls.
    bool has_places = false;
};

struct nearby_stall_options {
    std::size_t places_max = SIZE_MAX;  ///< a schedule may stall at several visits of each
    /// Without a number, the work that trials do determines it.
    std::optional<std::size_t> trials_max{};
    std::uint64_t seed = 0;
    bool keeps_world_seed = false;
};

/// Replaces the stalls of a schedule by others, mostly in the same functions and calls, and varies
/// the world's seed, until a trial fails as expected. The result depends only on the arguments.
[[nodiscard]] nearby_stalls search_nearby_stalls(const schedule&, const violation& expected,
                                                 runner&, const nearby_stall_options& = {});

}  // namespace partita
