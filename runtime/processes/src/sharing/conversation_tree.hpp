#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "machine/guest_process.hpp"

namespace partita::detail {

/// The records that the simulator sends at once, and all that the guest kernel answers until it
/// waits again.
struct exchange {
    std::size_t input_end = 0;  ///< in strand::bytes; it begins where the previous one ends
    std::size_t output_end = 0;
    std::chrono::nanoseconds cost{0};  ///< in real time
    bool can_freeze = false;           ///< after it
};

/// The exchanges that followed the first input in which a conversation differed from earlier ones.
struct strand {
    struct kept_snapshot {
        std::unique_ptr<guest_snapshot> snapshot;  ///< null: the node cannot be forked there
        std::uint64_t last_use = 0;
    };
    /// How many exchanges precede a branch, and a hash of its first input.
    using branch_key = std::pair<std::size_t, std::size_t>;

    strand* parent = nullptr;
    branch_key key;  ///< in its parent
    std::string bytes;
    std::vector<exchange> exchanges;
    std::map<branch_key, std::unique_ptr<strand>> branches;
    std::map<std::size_t, kept_snapshot> snapshots;  ///< by the number of exchanges before them
    std::uint64_t last_use = 0;

    [[nodiscard]] std::string_view input(std::size_t index) const;
    [[nodiscard]] std::string_view output(std::size_t index) const;
};

/// The state of a node after the first `length` exchanges of a strand.
struct tree_position {
    strand* place = nullptr;
    std::size_t length = 0;
};

/// The conversations of the nodes in earlier trials. A guest kernel's answers are a function of
/// what it has received, so a trial needs a real process only from its first new input on.
class conversation_tree {
   public:
    /// Nothing is discarded between open() and the matching close().
    [[nodiscard]] tree_position open();
    void close();

    /// Moves past the next exchange if an earlier conversation had this input there.
    [[nodiscard]] bool follow(tree_position&, std::string_view input);
    /// Adds an exchange and moves past it. Returns false if there is no room.
    [[nodiscard]] bool extend(tree_position&, std::string_view input, std::string_view output,
                              const exchange& details);
    /// Returns a process in that state, and leaves snapshots along the way. Returns null if the
    /// programs do not repeat their answers.
    [[nodiscard]] std::unique_ptr<guest_process> revive(const tree_position&);

   private:
    /// Replaces the process with a fork, if it can be forked and there is room.
    void keep_snapshot(const tree_position&, std::unique_ptr<guest_process>&);
    [[nodiscard]] bool are_snapshots_within(std::size_t percent) const;
    void discard_snapshots(const std::vector<strand*>&);
    void discard_strands(std::vector<strand*>);
    void forget(const strand::kept_snapshot&);

    strand root_;
    std::uint64_t clock_ = 0;  // counts conversations
    std::size_t open_ = 0;
    std::size_t record_bytes_ = 0;
    std::size_t snapshots_ = 0;
    std::size_t snapshot_bytes_ = 0;
};

}  // namespace partita::detail
