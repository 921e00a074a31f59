#pragma once

#include <map>
#include <vector>

#include <partita/faults/message_waits.hpp>

namespace partita {

/// Tracks which nodes a nemesis has crashed or paused, and when they return.
class node_faults {
   public:
    node_faults(const nemesis_environment& environment, message_waits& waits)
        : environment_(environment), waits_(waits) {}

    void crash(node_id);
    void restart(node_id);
    void restart_at_once(node_id);
    void restart_when_quiet(node_id id) { returning_.push_back(id); }
    /// Requires: any_returns_when_quiet().
    void restart_oldest();
    void restart_all();
    [[nodiscard]] bool is_crashed(node_id) const;
    [[nodiscard]] bool returns_when_quiet(node_id) const;
    [[nodiscard]] bool any_returns_when_quiet() const { return !returning_.empty(); }
    /// Numbers the end of a program like a crash, so that only the latest of them sets the restart.
    void count_crash(node_id id) { last_crashes_.insert_or_assign(id, ++crash_count_); }
    /// Crashes of all nodes are numbered from 1.
    [[nodiscard]] std::uint64_t crash_count() const { return crash_count_; }
    [[nodiscard]] std::uint64_t last_crash(node_id id) { return last_crashes_[id]; }

    void pause(node_id);
    void resume(node_id);
    void stall(node_id, duration);
    [[nodiscard]] bool any_stalled() const { return !stalls_.empty(); }
    /// Returns the remaining pause of a node that paused at a site. The message at that site and
    /// those sent by the current handler are held for this long.
    [[nodiscard]] duration stalled_for(node_id) const;

   private:
    const nemesis_environment& environment_;
    message_waits& waits_;
    std::vector<node_id> crashed_;
    std::vector<node_id> returning_;  // restart when quiescent
    std::map<node_id, std::uint64_t> last_crashes_;
    std::uint64_t crash_count_ = 0;
    std::vector<std::pair<node_id, time_point>> stalls_;  // nodes paused at a site, until when
};

}  // namespace partita
