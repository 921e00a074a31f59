#pragma once

#include <vector>

#include <partita/applications/planted_bug.hpp>
#include <partita/runtime/strategy_row.hpp>

// The planted bugs of views(). Each is a faulty strategy, selected as the overlay of the same name.
// Its schedule passes with the correct strategy.
namespace partita::membership {

/// HyParView assumes TCP, so messages may be delayed but not lost.
inline constexpr planted_bug hyparview_bugs[] = {
    {"H1", "hyparview-one-way-join", "a joiner accepted at the end of a walk is not notified",
     "n0-computer/iroh-gossip#56",
     "app membership nodes=5 overlay=hyparview-one-way-join:active=3\n"},
    {"H2", "hyparview-late-answer", "a failure is detected only on an established link",
     "b-erdem/hyparview 0.2.0: a late answer puts a dead node back",
     "app membership nodes=7 overlay=hyparview-late-answer\n"
     "fault crash n5\n"},
    {"H3", "hyparview-stale-parting", "a delayed disconnect closes a newer link",
     "Partisan prevents this with link epochs",
     "app membership nodes=8 overlay=hyparview-stale-parting:active=3 seed=68\n"
     "n5 leave\n"
     "wait 8ms\n"
     "fault crash n5\n"
     "fault restart n5\n"
     "delay n5 -> n7 on partita parting #1 by 18ms\n"},
    {"H4", "hyparview-first-contact", "a node with a neighbour ignores further contacts",
     "lasp-lang/partisan#75: nodes that start together make islands",
     "app membership nodes=7 overlay=hyparview-first-contact seed=16791\n"},
    {"H7", "hyparview-tests-when-sending",
     "a node that has left blocks its slot until a shuffle is sent to it",
     "Leitao, Pereira, Rodrigues, DSN 2007, section 5: whether the failure detector is that slow",
     "app membership nodes=7 overlay=hyparview-tests-when-sending:shuffle_every=30s\n"
     "fault crash n3\n"},
};

/// X-BOT, among nodes in two places.
inline constexpr planted_bug xbot_bugs[] = {
    {"H5", "xbot-one-sided", "a replaced neighbour is not notified",
     "Partisan, partisan_hyparview_peer_service_manager: the new state is dropped",
     "app membership nodes=12 overlay=xbot-one-sided:active=4 seed=4\n"},
    {"H6", "xbot-no-far-link",
     "the farthest neighbour may be exchanged, too; no search for islands",
     "Leitao, Marques, Pereira, Rodrigues, SRDS 2009: some links are left unbiased",
     "app membership nodes=12 overlay=xbot-no-far-link:active=4 seed=2\n"
     "wait 100s\n"},
};

/// Cyclon and SCAMP.
inline constexpr planted_bug gossip_bugs[] = {
    {"H9", "scamp-fair-coin", "a subscription is kept with a fixed probability, for any view size",
     "Partisan, partisan_scamp_v1_membership_strategy: 0.4 for 1 / (1 + view)",
     "app membership nodes=200 overlay=scamp-fair-coin:copies=0\n"},
    {"H11", "scamp-miscounted-leave", "an index is a 1-based quotient instead of a remainder",
     "Partisan, partisan_scamp_v2_membership_strategy: the index of a leaving node's replacement",
     "app membership nodes=8 overlay=scamp-miscounted-leave\n"
     "n1 leave\n"},
    {"H12", "scamp-impatient", "a node considers itself isolated after 100 ms of silence",
     "Partisan, partisan_scamp_v1_membership_strategy: mixes microseconds and milliseconds",
     "app membership nodes=8 overlay=scamp-impatient:copies=0\n"},
    {"H13", "cyclon-youngest-first", "a shuffle goes to the youngest entry, not to the oldest",
     "Voulgaris, Gavidia, van Steen, JNSM 2005, section 3.2: so that the dead are found",
     "app membership nodes=8 seed=34 "
     "overlay=cyclon-youngest-first:view=5,shuffle=3,connected=3,every=5s\n"
     "fault crash n3\n"},
};

/// Returns the faulty strategies and the correct ones that they derive from.
[[nodiscard]] std::vector<overlay_row> variants();

}  // namespace partita::membership
