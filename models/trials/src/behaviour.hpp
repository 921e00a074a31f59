#pragma once

#include <partita/runtime/ports.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/digest_table.hpp>

#include <array>
#include <vector>

namespace partita::detail {

/// The most recent events of one node.
struct node_events {
    std::uint64_t label = 0;              ///< of the last event that reached the node
    event_kind last = event_kind::spawn;  ///< last event that separates crash points
    event_kind before_last = event_kind::spawn;
    /// The last event_id of each kind in `waited_for`, in the same order.
    std::array<std::uint64_t, 3> latest{};
};

/// Records coverage for the guided search. For each delivered message or timer, it counts the
/// combination with the node's previous event and the event that the sender was handling. Trials
/// thus differ by the relative order of events, not by their times. Also counts the effects of
/// faults.
class behaviour_meter final : public observer {
   public:
    /// Forwards every event to `next`, which may be null.
    explicit behaviour_meter(observer* next) : next_(next) {}

    event_id record(const trace_event&) override;
    void report(trial_tally& tally);

   private:
    void count(const trace_event&, node_events&);
    void record_shape(const trace_event&, std::uint64_t label, node_events&);

    observer* next_;
    trial_tally tally_;
    std::uint32_t clients_ = 0;             // commands in progress
    digest_table<std::uint32_t> counts_;    // of shapes
    std::vector<std::uint64_t> shapes_;     // each once
    digest_table<node_events> nodes_;       // by the bits of the node
    std::vector<std::uint64_t> causes_{0};  // by event_id, from 1: what its node was handling
};

}  // namespace partita::detail
