#pragma once

#include <map>
#include <set>
#include <vector>

#include "cluster_control.hpp"

namespace partita::detail {

/// Follows the first starts of the servers during the set-up, and applies their `after` lines.
class start_order {
   public:
    /// Both must outlive this.
    start_order(live_trial& trial, const cluster_layout& cluster);

    [[nodiscard]] bool has_waiting() const { return !waiting_.empty(); }
    /// Whether a server that waits can start now.
    [[nodiscard]] bool is_due();
    /// Starts those.
    void start_due();

   private:
    [[nodiscard]] bool can_start(const cluster_host&) const;

    live_trial& trial_;
    note_cursor notes_;
    std::vector<const cluster_host*> waiting_;
    std::set<std::pair<node_id, dependency::state>> reached_;
};

}  // namespace partita::detail
