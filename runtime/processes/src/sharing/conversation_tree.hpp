#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "tree_memory.hpp"

namespace partita::detail {

class conversation;

/// A real process, and what a snapshot of it would save.
struct running_machine {
    std::unique_ptr<guest_process> process;
    std::chrono::nanoseconds saving{0};     ///< the cost of its exchanges since the last snapshot
    std::chrono::nanoseconds fork_cost{0};  ///< of that snapshot

    [[nodiscard]] bool is_worth_snapshot() const;
};

/// Ignores the data in blocks.
[[nodiscard]] std::size_t hash_of_input(const record_span&);

/// The conversations of the nodes in earlier trials. A guest kernel's answers are a function of
/// what it has received, so a trial needs a real process only from its first new input on.
class conversation_tree {
   public:
    /// Nothing is discarded between open() and the matching close().
    [[nodiscard]] tree_position open(conversation&);
    void close(conversation& ended) { std::erase(open_, &ended); }
    [[nodiscard]] const std::vector<conversation*>& open_conversations() const { return open_; }
    [[nodiscard]] tree_memory& memory() { return memory_; }

    /// Moves past the next exchange if an earlier conversation had this input there.
    [[nodiscard]] bool follow(tree_position&, const record_span& input);
    /// Adds an exchange and moves past it. The caller checks that there is room.
    void extend(tree_position&, const record_span& input, const record_span& output,
                const exchange& details);
    /// Returns a machine in that state, and leaves snapshots along the way. It has no process if
    /// the programs do not repeat their answers.
    [[nodiscard]] running_machine revive(const tree_position&);
    /// Replaces the process with a fork, if it can be forked and the position has no snapshot.
    /// The caller checks that there is room. Requires: exchange::can_freeze.
    strand::kept_snapshot& keep_snapshot(const tree_position&, running_machine&);

   private:
    tree_memory memory_;
    std::uint64_t clock_ = 0;  // counts conversations
    std::vector<conversation*> open_;
};

}  // namespace partita::detail
