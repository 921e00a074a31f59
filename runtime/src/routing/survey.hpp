#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <partita/runtime/describe.hpp>
#include <partita/runtime/ids.hpp>

namespace partita::detail {

class live_node;

/// Floods the overlay. Of concurrent surveys, the one with the greatest `number` spreads.
struct way_survey {
    std::uint64_t number = 0;
    std::uint64_t check = 0;  ///< see checked()
};
PARTITA_MESSAGE(way_survey, number, check)
/// To a parent: these nodes are below the sender.
struct way_report {
    std::uint64_t number = 0;
    std::vector<node_id> nodes;
};
PARTITA_MESSAGE(way_report, number, nodes)

/// A spanning tree that leads from any node to any other. One flood builds it, in which each node
/// takes the first sender as its parent, and then reports itself and the nodes below it. The way to
/// a node goes up until an ancestor knows it. The tree is not maintained: a node that finds no way
/// starts the next survey, once the last one has had its time. So the number of floods depends on
/// neither the senders nor the destinations, and an idle overlay sends nothing.
class survey {
   public:
    explicit survey(live_node& home) : home_(home) {}

    /// The next node on the way, which may no longer be a neighbour.
    [[nodiscard]] std::optional<node_id> way_to(node_id) const;
    /// Starts a survey, unless the last one is recent.
    void renew();
    /// The time that a survey gets. It grows while they follow each other closely.
    [[nodiscard]] duration patience() const { return patience_; }

    void hear(node_id sender, const way_survey&);
    void hear(node_id sender, const way_report&);
    void tick();
    [[nodiscard]] std::optional<time_point> next_due() const { return report_due_; }

   private:
    void adopt(node_id parent, std::uint64_t number);

    live_node& home_;
    std::uint64_t number_ = 0;
    node_id parent_;                    // null at the root
    std::map<node_id, node_id> below_;  // the child that leads to each
    std::vector<node_id> unreported_;
    std::optional<time_point> report_due_;
    time_point last_news_;
    duration patience_{};
};

}  // namespace partita::detail
