#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "strand.hpp"

namespace partita::detail {

/// The records of all set-ups of a worker.
[[nodiscard]] std::size_t setup_record_bytes_max();

/// The number and the memory of some snapshots. A file that several of them have counts once.
class snapshot_total {
   public:
    void add(const guest_snapshot&);
    void remove(const guest_snapshot&);
    [[nodiscard]] std::size_t count() const { return count_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

   private:
    struct counted_file {
        std::size_t users = 0;
        std::size_t bytes = 0;
    };
    std::map<std::uint64_t, counted_file> files_;  // by inode
    std::size_t count_ = 0;
    std::size_t bytes_ = 0;
};

/// Owns the strands of a conversation_tree, and bounds their memory. What recent set-ups need is
/// *pinned* and has limits of its own, so that only another set-up can displace it.
class tree_memory {
   public:
    tree_memory() = default;
    tree_memory(const tree_memory&) = delete;
    tree_memory& operator=(const tree_memory&) = delete;
    ~tree_memory();

    [[nodiscard]] strand& root() { return root_; }
    [[nodiscard]] block_pool& blocks() { return blocks_; }

    [[nodiscard]] bool has_room_for_records(std::size_t bytes, bool is_of_setup) const;
    [[nodiscard]] bool has_room_for_snapshot() const;
    void add_records(std::size_t bytes) { strand_bytes_ += bytes; }
    void add_snapshot(const guest_snapshot& snapshot) { snapshots_.add(snapshot); }

    /// Pins all up to these positions, one for each machine. `digest` identifies the set-up.
    /// Returns whether it had been displaced by others.
    [[nodiscard]] bool pin_setup(std::uint64_t digest, std::vector<tree_position> ends);
    /// Discards what has not been used for the longest time. Invalidates positions.
    void make_room();

   private:
    struct pinned_setup {
        std::uint64_t digest = 0;
        std::vector<tree_position> ends;
        bool is_repeated = false;  ///< more than one trial has had it
    };

    [[nodiscard]] std::size_t record_bytes() const { return strand_bytes_ + blocks_.bytes(); }
    [[nodiscard]] bool are_records_within(std::size_t percent) const;
    [[nodiscard]] bool are_snapshots_within(std::size_t percent) const;
    void update_pins();
    void displace(std::vector<pinned_setup>::const_iterator);
    void unpin_setups();
    void discard_snapshots();
    void discard_strands();
    void discard(const strand& leaf);

    block_pool blocks_;
    strand root_;
    std::vector<pinned_setup> setups_;     // the most recent is last
    std::deque<std::uint64_t> displaced_;  // digests
    std::size_t strand_bytes_ = 0;
    std::size_t pinned_record_bytes_ = 0;  // of strands and blocks
    snapshot_total snapshots_;             // including the pinned ones
    snapshot_total pinned_snapshots_;
};

}  // namespace partita::detail
