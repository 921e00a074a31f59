#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "guest_snapshot.hpp"
#include "strand.hpp"

namespace partita::detail {

class conversation;

/// The conversations of the nodes in earlier trials. A guest kernel's answers are a function of
/// what it has received, so a trial needs a real process only from its first new input on.
///
/// The tree of a process is only a cache. All snapshots, and the exchanges that took some time, are
/// on the shelf of its keeper, from which the tree gets what other processes have recorded.
class conversation_tree {
   public:
    explicit conversation_tree(std::shared_ptr<machine_keeper> keeper)
        : keeper_(std::move(keeper)), discarded_file_bytes_(keeper_->discarded_file_bytes()) {}
    conversation_tree(const conversation_tree&) = delete;
    conversation_tree& operator=(const conversation_tree&) = delete;
    ~conversation_tree() { clear(); }

    /// Nothing is discarded between open() and the matching close().
    [[nodiscard]] tree_position open(conversation&);
    void close(conversation& ended) { std::erase(open_, &ended); }
    [[nodiscard]] const std::vector<conversation*>& open_conversations() const { return open_; }
    [[nodiscard]] const std::shared_ptr<machine_keeper>& keeper() const { return keeper_; }

    // ---- exchanges ----

    [[nodiscard]] block_pool& blocks() { return blocks_; }
    [[nodiscard]] bool has_room_for_records(std::size_t bytes, bool is_of_setup) const;
    /// Moves past the next exchange if an earlier conversation had this input there.
    [[nodiscard]] bool follow(tree_position&, const record_span& input);
    /// Adds an exchange and moves past it. The caller checks that there is room.
    void extend(tree_position&, const record_span& input, const record_span& output,
                const exchange& details);
    /// Lets other processes follow the exchanges up to there.
    void shelve(const tree_position&, bool is_of_setup);

    // ---- machines ----

    /// Returns a machine in that state, and leaves snapshots along the way. It has no process if
    /// the programs do not repeat their answers.
    [[nodiscard]] running_machine revive(const tree_position&);
    /// Whether it has a snapshot, or keep_snapshot() has met an obstacle there.
    [[nodiscard]] bool has_tried_snapshot(const tree_position&) const;
    /// Replaces the process with a fork, unless the position has a snapshot or there is an
    /// obstacle. Requires: exchange::can_freeze, and a process unless has_tried_snapshot().
    protocol::fork_obstacle keep_snapshot(const tree_position&, running_machine&, bool is_of_setup);

    /// Protects what a set-up needs up to these positions, one for each machine. `has_run`: it has
    /// needed a real process. Returns whether this process has seen it end before.
    bool end_setup(std::span<const tree_position> ends, bool has_run);

   private:
    [[nodiscard]] std::size_t record_bytes() const { return strand_bytes_ + blocks_.bytes(); }
    void clear();
    strand& add_branch(const tree_position&, std::uint64_t digest, std::unique_ptr<strand>);
    [[nodiscard]] std::unique_ptr<strand> read_from_shelf(std::uint64_t digest) const;
    /// Without a process if the position has no snapshot that can be forked now.
    [[nodiscard]] running_machine fork_at(const tree_position&);

    std::shared_ptr<machine_keeper> keeper_;
    block_pool blocks_;
    strand root_;
    std::size_t strand_bytes_ = 0;
    std::size_t setup_bytes_ = 0;         // the part of record_bytes() that has no limit
    std::uint64_t discarded_file_bytes_;  // by the keeper, when this tree was last empty
    bool has_copy_of_shelf_ = false;      // it has large blocks that are in a file now
    std::map<shelf_key, guest_snapshot> snapshots_;
    std::map<shelf_key, protocol::fork_obstacle> obstacles_;
    std::set<std::uint64_t> ended_setups_;  // digests
    std::vector<conversation*> open_;
};

}  // namespace partita::detail
