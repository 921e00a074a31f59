#pragma once

#include <partita/runtime/ports.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/digest_table.hpp>

#include <array>
#include <vector>

namespace partita::detail {

/// What happened at one node last.
struct events_of_node {
    std::uint64_t label = 0;              ///< of what reached the node last
    event_kind last = event_kind::spawn;  ///< between which events it can crash
    event_kind before_last = event_kind::spawn;
    /// The last event_id of each of `waited_for`, as the number of its place there.
    std::array<std::uint64_t, 3> latest{};
};

/// Listens to a trial and takes down what a guided search learns from: for every message and timer
/// that reached an actor, what had reached the node before it, and what had reached the sender when
/// it sent, and about how often. So trials are told apart by how happenings stand to each other,
/// not by when they were. Also counts what faults did.
class behaviour_meter final : public observer {
   public:
    /// `next` is told of every event, too; it may be null.
    explicit behaviour_meter(observer* next) : next_(next) {}

    event_id record(const trace_event&) override;
    void report(trial_tally& into);

   private:
    void count(const trace_event&, events_of_node&);
    void reached(const trace_event&, std::uint64_t label, events_of_node&);

    observer* next_;
    trial_tally tally_;
    std::uint32_t clients_ = 0;             // at work
    digest_table<std::uint32_t> counts_;    // of shapes
    std::vector<std::uint64_t> shapes_;     // each once
    digest_table<events_of_node> nodes_;    // by the bits of the node
    std::vector<std::uint64_t> causes_{0};  // by event_id, from 1: what its node was handling
};

}  // namespace partita::detail
