#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <partita/runtime/delivery.hpp>

#include <partita/runtime/detail/delivery_stamp.hpp>

namespace partita::detail {

/// One node's view of the causal messages in flight: the SENT matrix of Raynal, Schiper and Toueg,
/// minus entries known to have arrived. A node modifies its own row; others adopt the newest
/// version.
///
/// Entries that are never updated remain, at most one per pair of nodes.
class causal_order {
   public:
    causal_order(node_id self, std::uint64_t incarnation) : self_(self) {
        rows_[self].incarnation = incarnation;
        rows_[self].version = 1;
    }

    /// The messages that a message sent now must not overtake.
    [[nodiscard]] std::vector<causal_row> past() const;
    /// Adds to the past of a message to `peer` what this node has since sent to other nodes.
    void add_later_sends(std::vector<causal_row>& past, node_id peer) const;
    /// Records the last outstanding causal message to this incarnation of `peer`; 0 = none.
    void outstanding(node_id peer, std::uint64_t incarnation, std::uint64_t sequence);
    /// Called when a message with this past is delivered here.
    void learn(const std::vector<causal_row>& past);
    /// A message with this past was delivered to `peer`, so its dependencies there were too.
    void reached(node_id peer, std::uint64_t incarnation, const std::vector<causal_row>& past);
    void node_started(node_id, std::uint64_t incarnation);
    /// Moves this node, and the messages it has sent, to a new incarnation.
    void live_on(std::uint64_t incarnation) { rows_[self_].incarnation = incarnation; }

   private:
    struct sent {
        std::uint64_t incarnation = 0;
        std::uint64_t sequence = 0;
        bool operator==(const sent&) const = default;
    };
    struct row {
        std::uint64_t incarnation = 0;
        std::uint64_t version = 0;
        bool announced = false;
        std::map<node_id, sent> entries;
    };
    void merge(const causal_row&);
    [[nodiscard]] bool is_relevant(const causal_entry&) const;

    node_id self_;
    std::map<node_id, row> rows_;
    std::map<node_id, std::uint64_t> incarnations_;  // latest known incarnations
};

}  // namespace partita::detail
