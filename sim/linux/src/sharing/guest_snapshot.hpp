#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "keeper/machine_keeper.hpp"
#include "machine/guest_process.hpp"

namespace partita::detail {

/// A fork costs about this many times the call itself, as it later copies pages and frees them.
inline constexpr int fork_cost_factor = 6;

/// A real process, and what a snapshot of it would save.
struct running_machine {
    std::unique_ptr<guest_process> process;
    std::chrono::nanoseconds saving{0};     ///< the cost of its exchanges since the last snapshot
    std::chrono::nanoseconds fork_cost{0};  ///< of that snapshot

    [[nodiscard]] bool is_worth_snapshot() const;
};

/// A node that has stopped, and belongs to a keeper. Any number of processes can fork it at once.
class guest_snapshot {
   public:
    /// Puts the machine on the shelf, and replaces it with a fork. Otherwise returns the obstacle,
    /// and leaves it as it was. Requires: the machine has a keeper, and exchange::can_freeze.
    [[nodiscard]] static protocol::fork_obstacle take(running_machine&, shelf_key,
                                                      bool is_of_setup);
    /// Nothing if the keeper has no such snapshot.
    [[nodiscard]] static std::optional<guest_snapshot> borrow(std::shared_ptr<machine_keeper>,
                                                              shelf_key);

    /// The fork waits for the answer to the snapshot's last record. It has no process if the keeper
    /// has discarded the snapshot, or if that has no room for another fork.
    [[nodiscard]] running_machine fork();

   private:
    guest_snapshot() = default;

    std::shared_ptr<machine_keeper> keeper_;
    owned_descriptor socket_;
    int group_ = 0;
    // Known after the first fork.
    std::vector<int> processes_;
    std::uint64_t bytes_ = 0;  // of real memory, without that of its files
    std::chrono::nanoseconds fork_time_ = std::chrono::nanoseconds::max();
};

}  // namespace partita::detail
