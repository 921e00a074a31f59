#include "shelf.hpp"

#include <algorithm>
#include <utility>

namespace partita::detail {

// ---- the index ----

shelf_index::slot* shelf_index::find(shelf_key key) const {
    for (slot& each : bucket_of(key)) {
        if (each.key.load(std::memory_order_relaxed) == key) return &each;
    }
    return nullptr;
}

void shelf_index::insert(shelf_key key, usage first) {
    if (contains(key)) return touch(key, first);
    for (slot& each : bucket_of(key)) {
        shelf_key unused = 0;
        if (!each.key.compare_exchange_strong(unused, key)) continue;
        each.time = first.time;
        each.is_of_setup = first.is_of_setup;
        return;
    }
}

void shelf_index::erase(shelf_key key) {
    // Two processes may have inserted it at once.
    while (slot* const match = find(key)) match->key = 0;
}

void shelf_index::touch(shelf_key key, usage latest) {
    slot* const match = find(key);
    if (match == nullptr) return;
    match->time = latest.time;
    if (latest.is_of_setup) match->is_of_setup = true;
}

shelf_index::usage shelf_index::usage_of(shelf_key key) const {
    const slot* const match = find(key);
    return match == nullptr ? usage{} : usage{match->time, match->is_of_setup};
}

// ---- the limits ----

shelf_limits shelf_limits::within(std::uint64_t memory_bytes, std::size_t jobs) {
    constexpr std::uint64_t mebibyte = 1 << 20;
    // Each snapshot is at least one process, and each item takes a descriptor of the keeper.
    constexpr std::size_t setup_items_max = 384;
    constexpr std::size_t snapshots_min = 256;
    constexpr std::size_t snapshots_per_job = 8;
    constexpr std::size_t files_max = 2048;
    // More would seldom be used again.
    constexpr std::uint64_t snapshot_bytes_per_job = 768 * mebibyte;
    constexpr std::uint64_t file_bytes_per_job = 192 * mebibyte;
    constexpr std::uint64_t own_bytes_max = 64 * mebibyte;
    // An extent of a simulated file has 32 bits for its place in a block.
    constexpr std::uint64_t block_bytes_max = 3072 * mebibyte;
    const std::uint64_t sixteenth = memory_bytes / 2 / 16;
    return {.setups = {setup_items_max, 8 * sixteenth},
            .snapshots = {snapshots_min + snapshots_per_job * jobs,
                          std::min(5 * sixteenth, snapshot_bytes_per_job * (jobs + 1))},
            .files = {files_max, std::min(sixteenth, file_bytes_per_job * jobs)},
            .process_bytes_max = std::min(2 * sixteenth / jobs, own_bytes_max),
            // Its machines have these bytes too, and for a moment so has the file for the shelf.
            .setup_record_bytes_max = std::min(memory_bytes / 3, block_bytes_max)};
}

// ---- the shelf ----

void shelf::total::add(const shelf_item& item) {
    ++items_;
    bytes_ += item.bytes;
    for (const protocol::frozen_file& each : item.files) {
        counted_file& file = files_[each.inode];
        if (file.users++ != 0) continue;
        file.bytes = other != nullptr && other->files_.contains(each.inode) ? 0 : each.bytes;
        bytes_ += file.bytes;
    }
}

void shelf::total::remove(const shelf_item& item) {
    --items_;
    bytes_ -= item.bytes;
    for (const protocol::frozen_file& each : item.files) {
        const auto file = files_.find(each.inode);
        if (--file->second.users != 0) continue;
        bytes_ -= file->second.bytes;
        files_.erase(file);
    }
}

std::vector<shelf_key> shelf::add(shelf_key key, shelf_item item) {
    snapshots_.other = &setups_;
    const bool is_of_setup = index_.usage_of(key).is_of_setup;
    total& part = is_of_setup ? setups_ : item.is_snapshot ? snapshots_ : files_;
    part.add(item);
    entries_.emplace(key, entry{std::move(item), &part});
    if (is_of_setup) return {};
    return make_room(part, &part == &files_ ? limits_.files : limits_.snapshots, INT64_MAX);
}

std::vector<shelf_key> shelf::end_setup(std::int64_t time) {
    return make_room(setups_, limits_.setups, time);
}

void shelf::remove(shelf_key key) {
    const auto match = entries_.find(key);
    if (match == entries_.end()) return;
    match->second.part->remove(match->second.item);
    entries_.erase(match);
}

/// A process learns only at the end of a set-up which items belong to it.
void shelf::find_items_of_setups() {
    for (auto& [key, each] : entries_) {
        if (each.part == &setups_ || !index_.usage_of(key).is_of_setup) continue;
        std::exchange(each.part, &setups_)->remove(each.item);
        setups_.add(each.item);
    }
}

std::vector<shelf_key> shelf::make_room(total& part, shelf_limits::part limit,
                                        std::int64_t spared_from) {
    if (&part != &setups_ && part.is_within(limit)) return {};
    find_items_of_setups();
    std::multimap<std::int64_t, shelf_key> by_use;
    for (const auto& [key, each] : entries_) {
        if (each.part == &part) by_use.emplace(index_.usage_of(key).time, key);
    }
    // A part that is full gets some more room, so that the next items need no such search.
    constexpr std::size_t parts_per_margin = 8;
    if (!part.is_within(limit)) {
        limit.items_max -= limit.items_max / parts_per_margin;
        limit.bytes_max -= limit.bytes_max / parts_per_margin;
    }
    std::vector<shelf_key> discarded;
    for (const auto& [time, key] : by_use) {
        if (time >= spared_from || part.is_within(limit)) break;
        remove(key);
        discarded.push_back(key);
    }
    return discarded;
}

}  // namespace partita::detail
