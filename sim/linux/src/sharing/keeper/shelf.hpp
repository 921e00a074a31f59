#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "../../../protocol/machine_records.hpp"

/// What a machine_keeper holds for all processes of a command, and what it discards first.
namespace partita::detail {

/// Identifies a snapshot or a file of exchanges by all inputs that lead to it. Never 0.
using shelf_key = std::uint64_t;

/// The keys on a shelf, in memory that all processes share. Most lookups find nothing, and need no
/// message to the keeper. Entries are only hints: it may have discarded the item in the meantime.
/// Zeroed memory is an empty index.
class shelf_index {
   public:
    struct usage {
        std::int64_t time = 0;  ///< of any monotonic clock
        bool is_of_setup = false;
    };

    /// Has no effect in the rare case that too many keys collide.
    void insert(shelf_key, usage);
    void erase(shelf_key);
    [[nodiscard]] bool contains(shelf_key key) const { return find(key) != nullptr; }
    /// An item that a set-up has needed stays one of a set-up.
    void touch(shelf_key, usage);
    [[nodiscard]] usage usage_of(shelf_key) const;

    /// Of all files that the keeper has discarded. Processes that have mapped them keep them alive.
    std::atomic<std::uint64_t> discarded_file_bytes;

   private:
    struct slot {
        std::atomic<shelf_key> key;
        std::atomic<std::int64_t> time;
        std::atomic<bool> is_of_setup;
    };
    static constexpr std::size_t buckets = 2048;
    static constexpr std::size_t slots_per_bucket = 8;

    /// The lowest bits of a key name its sort.
    [[nodiscard]] std::array<slot, slots_per_bucket>& bucket_of(shelf_key key) const {
        return slots_[(key >> 2U) % buckets];
    }
    [[nodiscard]] slot* find(shelf_key) const;

    mutable std::array<std::array<slot, slots_per_bucket>, buckets> slots_;
};

/// One budget of memory, divided. It covers what is kept between trials, not the running ones.
struct shelf_limits {
    struct part {
        std::size_t items_max = 0;
        std::uint64_t bytes_max = 0;
    };
    part setups;  ///< their snapshots and files
    part snapshots;
    part files;
    std::uint64_t process_bytes_max = 0;       ///< the records that one process keeps itself
    std::uint64_t setup_record_bytes_max = 0;  ///< the same, while it records a set-up

    /// Takes half of `memory_bytes` for `jobs` processes.
    [[nodiscard]] static shelf_limits within(std::uint64_t memory_bytes, std::size_t jobs);
};

struct shelf_item {
    bool is_snapshot = false;
    std::uint64_t bytes = 0;                     ///< without the next
    std::vector<protocol::frozen_file> files{};  ///< snapshots share them, so each counts once
};

/// Decides what to discard: in each part of the budget, what has not been used for longest. Only
/// another set-up displaces the items of a set-up.
class shelf {
   public:
    /// The index must outlive this.
    shelf(const shelf_index& index, const shelf_limits& limits) : index_(index), limits_(limits) {}

    /// Both remove the items that exceed the limits, and return their keys.
    [[nodiscard]] std::vector<shelf_key> add(shelf_key, shelf_item);
    /// Call when a new set-up has touched its items at this time. It stays even if it is too large,
    /// because the next trial would only repeat it.
    [[nodiscard]] std::vector<shelf_key> end_setup(std::int64_t time);

    void remove(shelf_key);

   private:
    /// The memory of some items.
    class total {
       public:
        void add(const shelf_item&);
        void remove(const shelf_item&);
        [[nodiscard]] bool is_within(shelf_limits::part limit) const {
            return items_ <= limit.items_max && bytes_ <= limit.bytes_max;
        }
        /// The files of `other` do not count here.
        const total* other = nullptr;

       private:
        struct counted_file {
            std::size_t users = 0;
            std::uint64_t bytes = 0;
        };
        std::map<std::uint64_t, counted_file> files_;  // by inode
        std::size_t items_ = 0;
        std::uint64_t bytes_ = 0;
    };
    struct entry {
        shelf_item item;
        total* part = nullptr;
    };

    void find_items_of_setups();
    [[nodiscard]] std::vector<shelf_key> make_room(total&, shelf_limits::part,
                                                   std::int64_t spared_from);

    const shelf_index& index_;
    shelf_limits limits_;
    std::map<shelf_key, entry> entries_;
    total setups_;
    total snapshots_;
    total files_;
};

}  // namespace partita::detail
