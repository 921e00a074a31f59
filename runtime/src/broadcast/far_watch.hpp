#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <partita/runtime/ids.hpp>

namespace partita::detail {

/// Schedules periodic liveness probes for watched nodes that have no direct connection.
class far_watch {
   public:
    /// Starts probing. Set `at_once` after a disconnect, which may or may not be a failure.
    void watch(node_id, time_point now, bool at_once);
    void forget(node_id peer) { watched_.erase(peer); }
    /// Records a reply. Returns false if the node has restarted.
    [[nodiscard]] bool answered(node_id, std::uint64_t incarnation, time_point now);

    struct question {
        node_id who;
        int unanswered = 0;  ///< earlier probes; the node is lost at answers_max
    };
    static constexpr int answers_max = 3;
    /// Returns the probes that are due.
    [[nodiscard]] std::vector<question> tick(time_point now);
    [[nodiscard]] std::optional<time_point> next_due() const;

   private:
    struct entry {
        time_point due;
        int unanswered = 0;
        std::uint64_t life = 0;  // 0: not known yet
    };
    std::map<node_id, entry> watched_;
};

}  // namespace partita::detail
