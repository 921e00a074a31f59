#include "tree_memory.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

namespace partita::detail {
namespace {

// The limits of what is not pinned.
constexpr std::size_t record_bytes_max = 192 << 20;
constexpr std::size_t snapshots_max = 256;
constexpr std::size_t snapshot_bytes_max = std::size_t{1} << 30;

// Shares of limits, in percent. Room is made between trials, so that a trial finds some.
constexpr std::size_t whole = 100;
constexpr std::size_t high_mark = 85;
constexpr std::size_t low_mark = 70;

// Counted apart, so that set-ups which occur once do not displace those in use.
constexpr std::ptrdiff_t repeated_setups_max = 8;
constexpr std::ptrdiff_t single_setups_max = 4;
constexpr std::size_t displaced_setups_max = 64;

/// Branches precede their parents. The root is left out.
std::vector<strand*> strands_below(strand& root) {
    std::vector<strand*> all{&root};
    for (std::size_t index = 0; index < all.size(); ++index) {
        for (const auto& [key, branch] : all[index]->branches) all.push_back(branch.get());
    }
    std::ranges::reverse(all);
    all.pop_back();
    return all;
}

std::size_t distinct_block_bytes(std::vector<const std::string*> blocks) {
    std::ranges::sort(blocks);
    blocks.erase(std::unique(blocks.begin(), blocks.end()), blocks.end());
    std::size_t bytes = 0;
    for (const std::string* const each : blocks) bytes += block_pool::bytes_of(*each);
    return bytes;
}

/// The records and snapshots of all set-ups, unless there is only one.
std::size_t setup_bytes_max() {
    constexpr long least = 1L << 30;
    constexpr long most = 8L << 30;
    // With a worker on each processor, half of the memory remains.
    static const long share = sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) / 2 /
                              std::max(sysconf(_SC_NPROCESSORS_CONF), 1L);
    return static_cast<std::size_t>(std::clamp(share, least, most));
}

}  // namespace

// A set-up that writes a gigabyte must fit on any computer.
std::size_t setup_record_bytes_max() {
    return std::clamp(setup_bytes_max(), std::size_t{2} << 30, std::size_t{4} << 30);
}

void snapshot_total::add(const guest_snapshot& snapshot) {
    ++count_;
    bytes_ += snapshot.bytes();
    for (const protocol::frozen_file& each : snapshot.files()) {
        if (each.bytes == 0) continue;
        counted_file& file = files_[each.inode];
        if (file.users++ != 0) continue;
        file.bytes = each.bytes;
        bytes_ += file.bytes;
    }
}

void snapshot_total::remove(const guest_snapshot& snapshot) {
    --count_;
    bytes_ -= snapshot.bytes();
    for (const protocol::frozen_file& each : snapshot.files()) {
        if (each.bytes == 0) continue;
        const auto file = files_.find(each.inode);
        if (--file->second.users != 0) continue;
        bytes_ -= file->second.bytes;
        files_.erase(file);
    }
}

// The chain of a large set-up is too long for recursive destructors.
tree_memory::~tree_memory() {
    for (strand* const each : strands_below(root_)) each->branches.clear();
}

bool tree_memory::has_room_for_records(std::size_t bytes, bool is_of_setup) const {
    return record_bytes() + bytes <=
           (is_of_setup ? setup_record_bytes_max() : pinned_record_bytes_ + record_bytes_max);
}

bool tree_memory::has_room_for_snapshot() const { return are_snapshots_within(whole); }

bool tree_memory::are_records_within(std::size_t percent) const {
    return record_bytes() < pinned_record_bytes_ + record_bytes_max / whole * percent;
}

bool tree_memory::are_snapshots_within(std::size_t percent) const {
    return snapshots_.count() < pinned_snapshots_.count() + snapshots_max * percent / whole &&
           snapshots_.bytes() < pinned_snapshots_.bytes() + snapshot_bytes_max / whole * percent;
}

// ---- set-ups ----

bool tree_memory::pin_setup(std::uint64_t digest, std::vector<tree_position> ends) {
    if (const auto it = std::ranges::find(setups_, ends, &pinned_setup::ends);
        it != setups_.end()) {
        it->is_repeated = true;
        std::rotate(it, it + 1, setups_.end());
        return false;
    }
    const bool was_displaced = std::erase(displaced_, digest) != 0;
    setups_.push_back({digest, std::move(ends), was_displaced});
    update_pins();
    return was_displaced;
}

void tree_memory::update_pins() {
    for (strand* const each : strands_below(root_)) {
        each->is_pinned = false;
        for (auto& [length, entry] : each->snapshots) entry.is_pinned = false;
    }
    pinned_snapshots_ = {};
    pinned_record_bytes_ = 0;
    std::vector<const std::string*> blocks;
    const auto pin = [&](const tree_position& end) {
        for (auto& [length, entry] : end.place->snapshots) {
            if (length > end.length || !entry.is_of_setup || entry.is_pinned) continue;
            entry.is_pinned = true;
            if (entry.snapshot) pinned_snapshots_.add(*entry.snapshot);
        }
        if (std::exchange(end.place->is_pinned, true)) return;
        pinned_record_bytes_ += end.place->memory_bytes();
        for (const block_part& each : end.place->records.parts) blocks.push_back(each.block.get());
    };
    for (const pinned_setup& setup : setups_) {
        for (tree_position each : setup.ends) {
            for (; each.place != &root_; each = each.in_parent()) pin(each);
        }
    }
    pinned_record_bytes_ += distinct_block_bytes(std::move(blocks));
}

void tree_memory::displace(std::vector<pinned_setup>::const_iterator setup) {
    displaced_.push_back(setup->digest);
    if (displaced_.size() > displaced_setups_max) displaced_.pop_front();
    setups_.erase(setup);
    update_pins();
}

void tree_memory::unpin_setups() {
    for (const bool is_repeated : {false, true}) {
        while (std::ranges::count(setups_, is_repeated, &pinned_setup::is_repeated) >
               (is_repeated ? repeated_setups_max : single_setups_max)) {
            displace(std::ranges::find(setups_, is_repeated, &pinned_setup::is_repeated));
        }
    }
    // The last one stays, because the next trial would record it again.
    while (setups_.size() > 1 &&
           (pinned_record_bytes_ + pinned_snapshots_.bytes() > setup_bytes_max() ||
            pinned_record_bytes_ > setup_record_bytes_max() / whole * high_mark)) {
        displace(std::ranges::min_element(setups_.begin(), setups_.end() - 1, {},
                                          &pinned_setup::is_repeated));
    }
}

// ---- making room ----

void tree_memory::make_room() {
    unpin_setups();
    if (!are_snapshots_within(high_mark)) discard_snapshots();
    if (!are_records_within(high_mark)) discard_strands();
}

void tree_memory::discard_snapshots() {
    std::multimap<std::uint64_t, tree_position> by_use;
    for (strand* const each : strands_below(root_)) {
        for (const auto& [length, entry] : each->snapshots) {
            if (entry.snapshot && !entry.is_pinned)
                by_use.emplace(entry.last_use, tree_position{each, length});
        }
    }
    for (const auto& [last_use, position] : by_use) {
        if (are_snapshots_within(low_mark)) return;
        snapshots_.remove(*position.place->snapshots.at(position.length).snapshot);
        position.place->snapshots.erase(position.length);
    }
}

void tree_memory::discard_strands() {
    // A strand counts as used when a branch is, and so still follows its branches after the sort.
    std::vector<strand*> strands = strands_below(root_);
    for (const strand* const each : strands)
        each->parent->last_use = std::max(each->parent->last_use, each->last_use);
    std::ranges::stable_sort(strands, {}, &strand::last_use);
    for (const strand* const each : strands) {
        if (are_records_within(low_mark)) return;
        if (!each->is_pinned) discard(*each);
    }
}

void tree_memory::discard(const strand& leaf) {
    strand_bytes_ -= leaf.memory_bytes();
    for (const auto& [length, entry] : leaf.snapshots) {
        if (entry.snapshot) snapshots_.remove(*entry.snapshot);
    }
    auto& siblings = leaf.parent->branches;
    siblings.erase(std::find_if(siblings.lower_bound(leaf.key), siblings.end(),
                                [&](const auto& it) { return it.second.get() == &leaf; }));
}

}  // namespace partita::detail
