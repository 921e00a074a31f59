#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "search_space.hpp"

namespace partita::detail {

/// When a fault begins, relative to the previous one.
enum class gap_sort : std::uint8_t { during, at_end, soon_after, after_rest, count };
enum class victim_sort : std::uint8_t { any, same, other, count };
/// When clients work, relative to a fault.
enum class burst_sort : std::uint8_t { before_begin, after_begin, before_end, after_end, count };

/// Faults mask each other, so each trial has its own weights, many of which are 0 (swarm testing,
/// Groce et al., ISSTA 2012).
struct trial_odds {
    using weights = std::vector<std::uint64_t>;

    weights forms;    ///< of search_space::forms; empty if none has a step
    weights outages;  ///< the same; empty unless only a bare majority runs in this trial
    weights commands;
    weights gaps;
    weights lengths;
    weights victims;
    weights bursts;
    duration scale{0};          ///< meant to outlast the timeouts
    std::size_t doublings = 0;  ///< of the least scale
    std::int64_t round_calls = 1;
    std::int64_t rounds_max = 1;        ///< that it can afford with those calls
    std::int64_t rounds_per_admin = 0;  ///< 0: none
    work_burst calls;                   ///< what all bursts have in common
    bool reads_back = false;            ///< after each round
    /// Rounds go on as soon as a call succeeds, instead of after a time that should suffice.
    bool is_paced = false;
    std::int64_t rounds_per_verify = 0;  ///< 0: none
    bool has_ambushes = false;
    std::int64_t rounds_per_busy_round = 1;
    bool has_plain_noise = false;  ///< every other message of some types is lost or late
    bool has_groups = false;
    bool strands_work = false;  ///< in nodes that have just been cut off or frozen
    bool keeps_object = false;  ///< most commands have one first argument
};

/// The space must outlive the result. A race needs calls that overlap, on few keys.
[[nodiscard]] rc::Gen<std::shared_ptr<const trial_odds>> odds_in(const search_space&,
                                                                 bool is_for_races = false);
/// The same for outages of the greatest scale, with a few small updates and no aim.
[[nodiscard]] rc::Gen<std::shared_ptr<const trial_odds>> plain_odds_in(const search_space&);
/// Whether plain trials are short and noisy instead, because replicas can lose any of their
/// messages, and a trial has only a few commands.
[[nodiscard]] bool has_plain_noise(const search_space&);

[[nodiscard]] rc::Gen<duration> fault_length(const trial_odds&, fault_kind);

}  // namespace partita::detail
