#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/faults/fault_row.hpp>

namespace partita {

/// What distinguishes the lines of a gap from those that a search tries.
enum class gap_subject : std::uint8_t {
    kind,           ///< all lines of a kind that the plan does not include
    kind_part,      ///< all lines with one verb of a kind
    size,           ///< the duration is none of the plan's sizes
    fixed_time,     ///< a message is late `by` a time, and the search waits for events
    events,         ///< a message waits for events, and the search has fixed times
    argument,       ///< the word after the keyword is none that the search offers
    at_disk,        ///< the site is a disk operation
    at_client,      ///< the site is a packet from or to a client of programs
    at_overlay,     ///< the site is an event of the overlay
    local_races,    ///< the races that `order` leaves to `local_order`
    other_node,     ///< the wait ends with an event of another node
    past_timer,     ///< the wait lasts beyond a timer of its node
    quiet,          ///< the wait lasts until no other event is pending
    quiet_in_step,  ///< `until quiet`, which also ends during a `wait` step
    same_site,      ///< two faults at one site, of which one usually hides the other
    steps,          ///< `fault` steps, which belong to the workload
    no_schedule,    ///< real systems can do it, but no line of a schedule can
};

/// Something that an exhaustive search does not try: one line under `not tried`. Every other line
/// that a schedule accepts must lead to an execution of the search; tests/faults/closure
/// checks that.
struct search_gap {
    gap_subject subject = gap_subject::kind;
    std::string text;
    std::string_view verb{};  ///< of the lines that it excludes; empty: all verbs of its kind
    fault_kind kind{};        ///< set by gaps_of(); not used by `same_site` and `steps`
};

/// Returns the gaps of a search with this plan, the kinds first. `applicable`: the kinds that the
/// application accepts.
[[nodiscard]] std::vector<search_gap> gaps_of(const fault_plan&,
                                              std::span<const fault_kind> applicable);

/// Returns the further gaps of a search whose nodes run an overlay.
[[nodiscard]] std::vector<search_gap> gaps_at_overlay(const fault_plan&);

/// One line for all kinds, then one for each other gap.
[[nodiscard]] std::vector<std::string> gap_lines(std::span<const search_gap>);

}  // namespace partita
