// What the rules of ext4 and of POSIX share, and the syncs of POSIX.

#include "durable_disk.hpp"

#include <algorithm>
#include <array>
#include <iterator>

namespace partita {
namespace {

/// The inodes that a change in the journal needs. Some may be 0.
using inode_list = std::array<inode_number, 4>;
inode_list inodes_of(const name_change& change) {
    return {change.inode, change.exchanged, change.from.directory, change.to.directory};
}
inode_list inodes_of(const content_change& change) { return {change.file}; }
inode_list inodes_of(const attribute_change& change) { return {change.inode}; }
inode_list inodes_of(const write_barrier& barrier) { return {barrier.file}; }

bool moves_directory(const name_change& change) {
    return change.is_of_directory && change.from.directory != 0 && change.to.directory != 0 &&
           change.from.directory != change.to.directory;
}

}  // namespace

const change_header& durable_disk::header_of(const journal_entry& entry) {
    return std::visit([](const auto& it) -> const change_header& { return it.header; }, entry);
}

// ---- inodes ------------------------------------------------------------------------------------

void durable_disk::follow(volume_rules rules) {
    if (rules == rules_) return;
    sync_all(all_changes);
    rules_ = rules;
}

byte_range durable_disk::units_of(byte_range written) const {
    if (written.begin == written.end) return written;
    return widened(written, rules_ == volume_rules::ext4 ? ext4_block_bytes : sector_bytes);
}

void durable_disk::add(inode_number inode, inode_state state) {
    inodes_.emplace(inode, stored_inode{.state = std::move(state)});
}

/// Frees an inode as soon as no crash can bring it back.
void durable_disk::drop_reference(inode_number inode) {
    if (inodes_.at(inode).references > 1) {
        --inodes_.at(inode).references;
        return;
    }
    std::vector<inode_number> dropped{inode};
    while (!dropped.empty()) {
        const auto it = inodes_.find(dropped.back());
        dropped.pop_back();
        stored_inode& stored = it->second;
        if (--stored.references > 0) continue;
        for (const auto& [name, child] : stored.state.entries) dropped.push_back(child);
        if (!stored.queue.empty()) dirty_.erase(stored.queue.front().header.number);
        inodes_.erase(it);
    }
}

/// Inode 0 removes the entry.
void durable_disk::set_entry(const entry_name& entry, inode_number inode) {
    directory_entries& entries = state_of(entry.directory).entries;
    const inode_number old = std::exchange(entries[entry.name], inode);
    if (inode == 0) {
        entries.erase(entry.name);
    } else {
        ++inodes_.at(inode).references;
    }
    if (old != 0) drop_reference(old);
}

std::vector<inode_number> durable_disk::dirty_files() const {
    std::vector<inode_number> files;
    files.reserve(dirty_.size());
    for (const auto& [number, file] : dirty_) files.push_back(file);
    return files;
}

std::vector<durable_disk::open_change> durable_disk::open_changes() const {
    std::map<inode_number, change_number> expected_by;  // if all of the journal is kept
    for (const auto& [number, entry] : journal_) {
        const expectation implied = expectation_of(entry);
        expected_by[implied.file] = std::max(expected_by[implied.file], implied.last);
    }
    std::vector<open_change> changes;
    for (const auto& [number, entry] : journal_) {
        if (header_of(entry).ordinal == 0) continue;
        const bool is_attribute = std::holds_alternative<attribute_change>(entry);
        changes.push_back({.number = number,
                           .content = std::get_if<content_change>(&entry),
                           .is_in_journal = true,
                           .is_side_effect = is_attribute,
                           .may_be_expected = is_attribute || number <= expected_commit_});
    }
    for (const inode_number file : dirty_files()) {
        const stored_inode& stored = inodes_.at(file);
        const change_number last =
            std::max({stored.expected_by, stored.sized_by, expected_by[file]});
        for (const content_change& each : stored.queue) {
            const change_number number = each.header.number;
            changes.push_back({.number = number,
                               .content = &each,
                               .is_side_effect = each.header.verb == disk_verb::clear,
                               .may_be_expected = number <= last});
        }
    }
    std::ranges::sort(changes, {}, &open_change::number);
    return changes;
}

/// Writeback records the end of the last block that it has passed on, or else the size of the file.
std::vector<std::uint64_t> durable_disk::sizes_within(const content_change& write) const {
    const stored_inode& file = inodes_.at(write.file);
    const byte_range added{write.old_size, write.size};
    if (write.effect != content_change::kind::write || is_empty(added)) return {};
    std::set<std::uint64_t> sizes(file.size_stops.begin(), file.size_stops.end());
    for (const content_change& each : file.queue) {
        const byte_range blocks = overlap(widened(each.range, ext4_block_bytes), added);
        for (std::uint64_t end = block_at(blocks.begin).end; end <= blocks.end;
             end += ext4_block_bytes)
            sizes.insert(end);
    }
    sizes.insert(write.size);
    return {sizes.upper_bound(added.begin), sizes.upper_bound(added.end)};
}

// ---- new changes -------------------------------------------------------------------------------

void durable_disk::record(content_change change) {
    stored_inode& file = inodes_.at(change.file);
    if (change.effect != content_change::kind::write) file.resized_by = change.header.number;
    if (rules_ == volume_rules::ext4 && change.effect != content_change::kind::write) {
        if (change.size == 0) file.was_emptied = true;
        if (change.effect == content_change::kind::punch) record_hole(change);
        return append(std::move(change));
    }
    if (file.queue.empty()) dirty_.emplace(change.header.number, change.file);
    file.queue.push_back(std::move(change));
}

void durable_disk::record(name_change change) {
    if (rules_ == volume_rules::posix) {
        for (const entry_name* const each : {&change.from, &change.to}) {
            if (each->directory != 0)
                by_entry_.emplace(each->directory, each->name, change.header.number);
        }
        if (moves_directory(change)) moves_.insert(change.header.number);
    }
    if (change.creates) inodes_.at(change.inode).created_by = change.header.number;
    if (change.from.directory == 0) inodes_.at(change.inode).linked_by = change.header.number;
    append(std::move(change));
}

/// A change of times alone has no site, so it is durable as early as the order allows.
void durable_disk::record(attribute_change change) {
    if (rules_ == volume_rules::posix || (journal_.empty() && change.header.ordinal == 0))
        return apply(change);
    append(std::move(change));
}

// ---- the journal -------------------------------------------------------------------------------

void durable_disk::append(journal_entry entry) {
    const change_number number = header_of(entry).number;
    for (const inode_number each : std::visit([](auto& it) { return inodes_of(it); }, entry)) {
        if (each == 0) continue;
        stored_inode& stored = inodes_.at(each);
        ++stored.references;
        if (!std::holds_alternative<write_barrier>(entry)) stored.journalled_by = number;
    }
    journal_.emplace_hint(journal_.end(), number, std::move(entry));
}

/// Removes a change from the journal.
void durable_disk::retire(change_number number, bool is_durable) {
    const journal_entry entry = std::move(journal_.at(number));
    journal_.erase(number);
    unflushed_.erase(number);
    if (is_durable) {
        expect_writes_of(entry);
        std::visit([this](const auto& it) { this->apply(it); }, entry);
    }
    if (const auto* const change = std::get_if<name_change>(&entry)) {
        by_entry_.erase({change->from.directory, change->from.name, number});
        by_entry_.erase({change->to.directory, change->to.name, number});
        moves_.erase(number);
    }
    for (const inode_number each : std::visit([](auto& it) { return inodes_of(it); }, entry)) {
        if (each != 0) drop_reference(each);
    }
}

void durable_disk::apply(const name_change& change) {
    if (on_stored) on_stored(change.header.number, {});
    if (rules_ == volume_rules::ext4 && change.replaces) begin_flush(change.inode, change.header);
    if (change.from.directory != 0) {
        inode_state& directory = state_of(change.from.directory);
        directory.touch(change.header);
        // If earlier changes were lost, the name may refer to another file.
        const auto entry = directory.entries.find(change.from.name);
        if (change.exchanged != 0 ||
            (entry != directory.entries.end() && entry->second == change.inode))
            set_entry(change.from, change.exchanged);
    }
    if (change.to.directory != 0) {
        state_of(change.to.directory).touch(change.header);
        set_entry(change.to, change.inode);
    }
    state_of(change.inode).description.attributes.change_time = change.header.time;
}

// ---- the queues of files -----------------------------------------------------------------------

void durable_disk::rework(inode_number file, change_number last,
                          const std::function<bool(content_change&)>& visit) {
    const auto entry = inodes_.find(file);
    if (entry == inodes_.end() || entry->second.queue.empty()) return;
    std::list<content_change>& queue = entry->second.queue;
    dirty_.erase(queue.front().header.number);
    for (auto it = queue.begin(); it != queue.end() && it->header.number <= last;)
        it = visit(*it) ? queue.erase(it) : std::next(it);
    if (!queue.empty()) dirty_.emplace(queue.front().header.number, file);
}

void durable_disk::write_back(inode_number file, change_number last) {
    rework(file, last, [this](const content_change& change) {
        store(change);
        return true;
    });
}

/// Requires: the range has whole units, and the queue has only writes up to `last`.
void durable_disk::write_back(inode_number file, byte_range range, change_number last) {
    std::uint64_t size = content_of(file).size();
    for (const content_change& write : inodes_.at(file).queue) {
        if (write.header.number > last) break;
        size = std::max(size, recorded_size(write, range));
    }
    supersede(file, overlap(range, {0, size}), last, true);
}

/// From now on, the writes up to `last` have no effect in the range.
void durable_disk::supersede(inode_number file, byte_range range, change_number last,
                             bool stores_first) {
    // Each call passes all writes that earlier calls have left, so their number needs a bound. The
    // oldest ones become durable instead, if they are expected and need no commit.
    constexpr std::size_t remaining_max = 1'024;
    std::size_t remaining = 0;
    rework(file, last, [&](content_change& write) {
        const byte_range units = units_of(write.range);
        const byte_range part = overlap(units, range);
        if (!write.open_parts(part).empty()) {
            if (stores_first) store_range(write, part);
            write.settled.push_back(part);
        }
        const bool is_done = end_of(write) <= content_of(file).size() &&
                             write.open_parts({units.begin, end_of(write)}).empty();
        remaining += is_done ? 0 : 1;
        return is_done;
    });
    if (remaining <= remaining_max) return;
    const stored_inode& stored = inodes_.at(file);
    const change_number oldest_last =
        std::next(stored.queue.begin(), static_cast<std::ptrdiff_t>(remaining - remaining_max / 2))
            ->header.number;
    const auto needs_no_commit = [&](const content_change& it) {
        return it.header.number > oldest_last || is_committed_before(it.header.number) ||
               is_in_place(it);
    };
    if (oldest_last <= stored.expected_by && std::ranges::all_of(stored.queue, needs_no_commit))
        write_back(file, oldest_last);
}

void durable_disk::store(const content_change& change) {
    if (change.effect == content_change::kind::write) {
        store_range(change, units_of(change.range));
        if (!change.settled.empty()) extend(change.file, end_of(change));
        return;
    }
    inode_state& file = state_of(change.file);
    file.touch(change.header);
    const bool is_punch = change.effect == content_change::kind::punch;
    const bool removes_data = is_punch || change.size < file.content.size();
    if (!is_punch) file.content.resize(change.size);
    if (!removes_data) {
        if (on_stored) on_stored(change.header.number, {});
        return;
    }
    // Clearing a part of a sector writes all of it. In the last sector of the file, that includes
    // bytes that an earlier, lost write has appended.
    const byte_range sectors = widened(change.range, sector_bytes);
    if (on_stored)
        on_stored(change.header.number, {sectors.begin, is_punch ? sectors.end : UINT64_MAX});
    const std::uint64_t size = file.content.size();
    const std::uint64_t last_sector_end = widened({0, size}, sector_bytes).end;
    const std::uint64_t data_end = std::max(size, std::min(last_sector_end, change.size));
    if (sectors.begin < data_end)
        file.content.assign({sectors.begin, std::min(sectors.end, data_end)}, change.extents);
}

/// Gives whole sectors the content that they had after a write.
void durable_disk::store_range(const content_change& write, byte_range range) {
    const auto store_part = [&](byte_range part) {
        const std::uint64_t data_end = std::min(part.end, write.size);
        if (part.begin >= data_end) return;
        if (on_stored) on_stored(write.header.number, part);
        inode_state& file = state_of(write.file);
        file.touch(write.header);
        file.content.assign({part.begin, data_end}, write.extents);
        file.content.erase({data_end, part.end});
    };
    if (write.settled.empty()) return store_part(range);
    std::ranges::for_each(write.open_parts(range), store_part);
}

void durable_disk::extend(inode_number file, std::uint64_t size) {
    if (size > content_of(file).size()) content_of(file).resize(size);
}

std::uint64_t durable_disk::end_of(const content_change& write) const {
    return std::min(units_of(write.range).end, write.size);
}

// ---- syncs -------------------------------------------------------------------------------------

void durable_disk::sync(inode_number inode, bool is_data_only, byte_range range,
                        change_number last) {
    if (inode == 0 || state_of(inode).description.is_directory) {
        if (rules_ == volume_rules::ext4) return sync_directory_ext4(last);
        for (const change_number each : with_prerequisites(changes_in(inode, last)))
            retire(each, true);
        return;
    }
    if (range.end != whole_file.end) range = units_of(range);
    if (rules_ == volume_rules::ext4) return sync_ext4(inode, is_data_only, range, last);
    sync_posix(inode, range, last);
}

void durable_disk::sync_all(change_number last) {
    commit(last);
    for (const inode_number file : dirty_files()) write_back(file, last);
}

// ---- POSIX -------------------------------------------------------------------------------------

void durable_disk::sync_posix(inode_number file, byte_range range, change_number last) {
    stored_inode& stored = inodes_.at(file);
    if (range.begin == whole_file.begin && range.end == whole_file.end)
        return write_back(file, last);
    // The data is found only with the sizes before it.
    write_back(file, std::min(stored.resized_by, last));
    stored.expected_by = std::max(stored.expected_by, last);
    write_back(file, range, last);
}

durable_disk::change_set durable_disk::changes_in(inode_number directory,
                                                  change_number last) const {
    change_set changes;
    for (auto it = by_entry_.lower_bound({directory, {}, 0});
         it != by_entry_.end() && std::get<0>(*it) == directory; ++it) {
        const auto& [parent, name, number] = *it;
        if (number <= last) changes.insert(number);
    }
    return changes;
}

/// Adds the earlier changes of the same entries, which would otherwise undo these later or give a
/// directory two names. Directories also change their parents in order, which rules out cycles.
durable_disk::change_set durable_disk::with_prerequisites(change_set changes) const {
    // Prerequisites are older, so one pass from the newest change finds them all.
    for (auto it = changes.end(); it != changes.begin();) {
        const change_number number = *--it;
        const auto& change = std::get<name_change>(journal_.at(number));
        for (const entry_name* const entry : {&change.from, &change.to}) {
            const auto own = by_entry_.find({entry->directory, entry->name, number});
            if (own == by_entry_.end() || own == by_entry_.begin()) continue;
            const auto& [directory, name, previous] = *std::prev(own);
            if (directory == entry->directory && name == entry->name) changes.insert(previous);
        }
        const auto move = moves_.find(number);
        if (move != moves_.end() && move != moves_.begin()) changes.insert(*std::prev(move));
    }
    return changes;
}

}  // namespace partita
