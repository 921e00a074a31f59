// When ext4 makes a change durable, and when it is only expected to.

#include <algorithm>
#include <chrono>
#include <iterator>

#include "durable_disk.hpp"

namespace partita {
namespace {

/// The default of ext4's mount option `commit`, and of the sysctl vm.dirty_expire_centisecs.
constexpr duration commit_interval = std::chrono::seconds(5);
constexpr duration dirty_expiry = std::chrono::seconds(30);

template <typename Value>
void add_to_latest(std::vector<Value>& latest, const Value& value) {
    constexpr std::size_t count_max = 16;
    if (latest.size() == count_max) latest.erase(latest.begin());
    latest.push_back(value);
}

byte_range blocks_of(byte_range range) {
    return range.end == whole_file.end ? byte_range{block_at(range.begin).begin, range.end}
                                       : widened(range, ext4_block_bytes);
}

}  // namespace

// ---- calls that are no changes -----------------------------------------------------------------

void durable_disk::record_close(const change_header& header, inode_number file) {
    stored_inode& stored = inodes_.at(file);
    if (std::exchange(stored.was_emptied, false) && !stored.queue.empty())
        append(
            write_barrier{.header = header, .file = file, .last = header.number, .is_flush = true});
}

void durable_disk::record_preallocation(inode_number file, std::uint64_t end) {
    stored_inode& stored = inodes_.at(file);
    stored.is_preallocated = true;
    if (end != 0) add_to_latest(stored.size_stops, end);
}

/// Before ext4 makes a hole in data that it has not written yet, it records a size up to its end.
void durable_disk::record_hole(const content_change& punch) {
    stored_inode& stored = inodes_.at(punch.file);
    add_to_latest(stored.size_stops, punch.range.end);
    stored.zeroed_by = punch.header.number;
}

bool durable_disk::is_zeroed_in_journal(inode_number file, byte_range range) const {
    const stored_inode& stored = inodes_.at(file);
    if (!journal_.contains(stored.zeroed_by) || !stored.state.content.has_data(range)) return false;
    return std::any_of(journal_.begin(), journal_.upper_bound(stored.zeroed_by), [&](auto& it) {
        const auto* const change = std::get_if<content_change>(&it.second);
        return change != nullptr && change->file == file &&
               change->effect == content_change::kind::punch &&
               !is_empty(overlap(change->range, range)) &&
               (change->keeps_blocks || is_empty(overlap(freed_by(*change), range)));
    });
}

/// A direct write records its own end, which need not be that of a block.
void durable_disk::record_direct(inode_number file, byte_range range) {
    stored_inode& stored = inodes_.at(file);
    if (stored.queue.empty() || stored.queue.back().range.end != range.end) return;
    stored.queue.back().is_direct = true;
    if (range.end % ext4_block_bytes != 0) add_to_latest(stored.size_stops, range.end);
}

void durable_disk::start_writeback(inode_number file, byte_range range) {
    stored_inode& stored = inodes_.at(file);
    const change_number last = last_write_in(file, range, all_changes);
    if (last == 0) return;
    stored.started_by = std::max(stored.started_by, last);
    add_to_latest(stored.starts, {blocks_of(range), last});
}

/// The data is in the device's cache, and its blocks and the new size are in the running
/// transaction. A commit flushes that cache.
void durable_disk::await_writeback(const change_header& header, inode_number file,
                                   byte_range range) {
    if (rules_ != volume_rules::ext4) return;
    const stored_inode& stored = inodes_.at(file);
    write_barrier barrier{
        .header = header, .file = file, .last = last_write_in(file, range, stored.started_by)};
    if (barrier.last == 0) return;
    for (const started_range& each : stored.starts) {
        const byte_range blocks = overlap(each.blocks, blocks_of(range));
        if (is_empty(blocks)) continue;
        barrier.awaited = blocks;
        barrier.last_awaited = each.last;
    }
    unflushed_.emplace(header.number, barrier);
    append(barrier);
}

// ---- commits -----------------------------------------------------------------------------------

/// Makes the journal durable up to `last`, and the changes of times that follow directly.
void durable_disk::commit(change_number last) {
    while (!journal_.empty()) {
        const auto& [number, entry] = *journal_.begin();
        const bool is_of_times =
            std::holds_alternative<attribute_change>(entry) && header_of(entry).ordinal == 0;
        if (number > last && !is_of_times) return;
        retire(number, true);
    }
}

void durable_disk::expect_commit(change_number last) {
    for (auto it = journal_.upper_bound(expected_commit_);
         it != journal_.end() && it->first <= last; ++it) {
        expect_writes_of(it->second);
        expected_commit_ = it->first;
    }
}

durable_disk::expectation durable_disk::expectation_of(const journal_entry& entry) const {
    if (rules_ != volume_rules::ext4) return {};
    if (const auto* const name = std::get_if<name_change>(&entry))
        return name->replaces ? expectation{name->inode, name->header.number} : expectation{};
    if (const auto* const barrier = std::get_if<write_barrier>(&entry))
        return {barrier->file, barrier->last};
    if (const auto* const content = std::get_if<content_change>(&entry)) {
        return {content->file, content->header.number,
                content->effect == content_change::kind::grow};
    }
    return {};
}

void durable_disk::expect_writes_of(const journal_entry& entry) {
    const auto [file, last, is_of_sizes] = expectation_of(entry);
    if (file == 0) return;
    stored_inode& stored = inodes_.at(file);
    change_number& mark = is_of_sizes ? stored.sized_by : stored.expected_by;
    mark = std::max(mark, last);
}

/// A change that removes data does not wait for the earlier writes, but none of them can bring that
/// data back.
void durable_disk::apply(const content_change& change) {
    const inode_number file = change.file;
    const change_number number = change.header.number;
    state_of(file).touch(change.header);
    if (change.effect == content_change::kind::grow) {
        if (change.size > change.old_size) extend(file, change.size);
        if (on_stored) on_stored(number, {});
        return;
    }
    const bool is_punch = change.effect == content_change::kind::punch;
    const byte_range removed =
        is_punch ? freed_by(change) : byte_range{change.size, whole_file.end};
    content_of(file).erase(removed);
    if (!is_punch) {
        content_of(file).resize(change.size);
        rework(file, number, [&](content_change& write) {
            write.size = std::min(write.size, change.size);
            return write.size <= units_of(write.range).begin;
        });
    }
    supersede(file, removed, number, false);
    if (on_stored) on_stored(number, is_punch ? change.range : removed);
}

void durable_disk::apply(const write_barrier& barrier) {
    if (barrier.is_flush) begin_flush(barrier.file, barrier.header);
    if (barrier.last_awaited != 0) write_back(barrier.file, barrier.awaited, barrier.last_awaited);
}

/// `auto_da_alloc`: a file that replaces another, or is closed after a truncation to nothing,
/// begins its writeback if a block of it has no place yet. That puts the size into the journal at
/// once. The blocks read as zeros until they are written and a later commit says so.
void durable_disk::begin_flush(inode_number file, const change_header& header) {
    const stored_inode& stored = inodes_.at(file);
    if (stored.is_preallocated) return;
    std::uint64_t size = 0;
    for (const content_change& write : stored.queue) {
        if (write.header.number > header.number) break;
        if (write.header.number > stored.started_by && has_new_block(write, whole_file))
            size = std::max(size, end_of(write));
    }
    if (size == 0) return;
    inodes_.at(file).started_by = header.number;
    extend(file, size);
    flushes_[header.number] = {file, header.made_at};
}

// ---- syncs -------------------------------------------------------------------------------------

/// The sync of a directory only commits (`ext4_force_commit`). If an earlier commit has left
/// nothing to commit, the device's cache is not flushed, so its last overwrites are only expected.
void durable_disk::sync_directory_ext4(change_number last) {
    std::vector<write_barrier> barriers;  // at the end of the journal, the latest first
    for (auto it = std::make_reverse_iterator(journal_.upper_bound(last)); it != journal_.rend();
         ++it) {
        const auto* const barrier = std::get_if<write_barrier>(&it->second);
        if (barrier == nullptr || barrier->is_flush) {
            commit(it->first);
            break;
        }
        barriers.push_back(*barrier);
    }
    for (const write_barrier& each : barriers) {
        const change_number certain = last_write_with_commit(each);
        if (certain == last_write_in(each.file, each.awaited, each.last_awaited) && certain != 0)
            return commit(each.header.number);
        if (certain != 0) write_back(each.file, each.awaited, certain);
        expect_writes_of(each);
        // An append to a block that has its place puts the size into the journal before the data.
        for (const content_change& write : inodes_.at(each.file).queue) {
            if (write.header.number <= each.last_awaited)
                extend(each.file, recorded_size(write, each.awaited));
        }
    }
}

/// The latest of the awaited writes that changes the journal when it completes, or 0. Such a write
/// is the first to a new block, or is direct and extends the file.
change_number durable_disk::last_write_with_commit(const write_barrier& barrier) const {
    const stored_inode& stored = inodes_.at(barrier.file);
    std::set<std::uint64_t> written_blocks;
    change_number latest = 0;
    for (const content_change& write : stored.queue) {
        if (write.header.number > barrier.last_awaited) break;
        if (is_empty(overlap(units_of(write.range), barrier.awaited))) continue;
        if (adds_block(write, barrier.awaited, written_blocks) ||
            (write.is_direct && write.size > write.old_size))
            latest = write.header.number;
    }
    return latest;
}

/// The sync waits for the transaction that has the file's last change. That is usually the running
/// one, which has all other changes too. But a commit and a writeback can have come at any time
/// before, so those others are only expected.
void durable_disk::sync_ext4(inode_number file, bool is_data_only, byte_range range,
                             change_number last) {
    stored_inode& stored = inodes_.at(file);
    // fdatasync does not wait for a link, a rename or attributes, such as the time of a write.
    const change_number awaited =
        is_data_only ? std::max(stored.created_by, stored.resized_by) : stored.journalled_by;
    const change_number usually_awaited = std::max(awaited, stored.linked_by);
    bool expects_commit = usually_awaited > expected_commit_ && journal_.contains(usually_awaited);
    if (journal_.contains(awaited)) commit(std::min(awaited, last));
    write_durably(file, range, std::min(stored.expected_by, last));
    for (auto write = stored.queue.rbegin(); !expects_commit && write != stored.queue.rend() &&
                                             write->header.number > stored.expected_by;
         ++write)
        expects_commit = !is_data_only || !is_in_place(*write);
    stored.expected_by = std::max(stored.expected_by, last);
    write_durably(file, range, last);
    if (expects_commit) expect_commit(last);
    flush_device(last);
}

/// A new block or size needs a commit, which cannot leave out the earlier changes. Only the first
/// write to a block does, because a writeback can have given the block its place since.
void durable_disk::write_durably(inode_number file, byte_range range, change_number last) {
    const stored_inode& stored = inodes_.at(file);
    std::set<std::uint64_t> written_blocks;
    change_number needed = 0;
    for (const content_change& write : stored.queue) {
        if (write.header.number > last) break;
        if (is_in_place(write, range) || recorded_size(write, range) == 0) continue;
        const bool is_first = adds_block(write, range, written_blocks);
        if (is_first || write.size > write.old_size || journal_.contains(stored.resized_by))
            needed = write.header.number;
    }
    if (needed != 0) commit(needed);
    if (range.begin == whole_file.begin && range.end == whole_file.end)
        return write_back(file, last);
    write_back(file, range, last);
}

/// A sync flushes the device's cache even without a commit (`ext4_sync_file`). That is enough for
/// the overwrites in that cache, of any file.
void durable_disk::flush_device(change_number last) {
    for (; !unflushed_.empty() && unflushed_.begin()->first <= last;
         unflushed_.erase(unflushed_.begin())) {
        const write_barrier& barrier = unflushed_.begin()->second;
        stored_inode& stored = inodes_.at(barrier.file);
        change_number flushed = 0;
        bool are_all_in_place = true;
        for (const content_change& write : stored.queue) {
            const change_number number = write.header.number;
            if (number > barrier.last || !is_in_place(write, barrier.awaited)) break;
            flushed = std::min(number, barrier.last_awaited);
            are_all_in_place = are_all_in_place && is_in_place(write);
            if (are_all_in_place) stored.expected_by = std::max(stored.expected_by, number);
        }
        if (flushed != 0) write_back(barrier.file, barrier.awaited, flushed);
    }
}

// ---- timers ------------------------------------------------------------------------------------

void durable_disk::age(time_point now) {
    if (rules_ != volume_rules::ext4) return;
    if (!trusts_timers_) {
        expect_commit(last_due_entry(now));
        for (const auto& [oldest, file] : dirty_) {
            stored_inode& stored = inodes_.at(file);
            if (now - stored.queue.front().header.made_at < dirty_expiry) break;
            stored.expected_by = std::max(stored.expected_by, last_due_write(file, now));
        }
        return;
    }
    while (is_commit_due(now)) commit(journal_.begin()->first);
    for (; is_flush_due(now); flushes_.erase(flushes_.begin()))
        write_back(flushes_.begin()->second.file, flushes_.begin()->first);
    while (is_writeback_due(now)) {
        const auto [number, file] = *dirty_.begin();
        write_back(file, number);
    }
}

bool durable_disk::ages_by(time_point now) const {
    if (rules_ != volume_rules::ext4) return false;
    if (!trusts_timers_) {
        const auto is_due = [&](const auto& it) { return last_due_write(it.second, now) != 0; };
        return last_due_entry(now) != 0 ||
               (is_writeback_due(now) && std::ranges::any_of(dirty_, is_due));
    }
    for (const auto& [last, flush] : flushes_) {
        if (now - flush.time < commit_interval) break;
        const auto file = inodes_.find(flush.file);
        if (file != inodes_.end() && last_write_in(flush.file, whole_file, last) != 0) return true;
    }
    return is_commit_due(now) || is_writeback_due(now);
}

change_number durable_disk::last_due_entry(time_point now) const {
    change_number last = 0;
    for (auto it = journal_.upper_bound(expected_commit_);
         it != journal_.end() && now - header_of(it->second).made_at >= commit_interval; ++it)
        last = it->first;
    return last;
}

change_number durable_disk::last_due_write(inode_number file, time_point now) const {
    const stored_inode& stored = inodes_.at(file);
    for (auto it = stored.queue.rbegin();
         it != stored.queue.rend() && it->header.number > stored.expected_by; ++it) {
        if (now - it->header.made_at >= dirty_expiry) return it->header.number;
    }
    return 0;
}

bool durable_disk::is_commit_due(time_point now) const {
    return !journal_.empty() &&
           now - header_of(journal_.begin()->second).made_at >= commit_interval;
}

bool durable_disk::is_flush_due(time_point now) const {
    return !flushes_.empty() && now - flushes_.begin()->second.time >= commit_interval;
}

bool durable_disk::is_writeback_due(time_point now) const {
    return !dirty_.empty() &&
           now - inodes_.at(dirty_.begin()->second).queue.front().header.made_at >= dirty_expiry;
}

// ---- writes ------------------------------------------------------------------------------------

/// The latest unsynced write up to `last` that has a block in the range, or 0.
change_number durable_disk::last_write_in(inode_number file, byte_range range,
                                          change_number last) const {
    const std::list<content_change>& queue = inodes_.at(file).queue;
    const auto write = std::find_if(queue.rbegin(), queue.rend(), [&](const content_change& it) {
        const byte_range blocks = units_of(it.range);
        return it.header.number <= last && blocks.begin < range.end && range.begin < blocks.end;
    });
    return write == queue.rend() ? 0 : write->header.number;
}

/// Whether this part of a write can reach the disk without the journal: it needs no new block and
/// no new size.
bool durable_disk::is_in_place(const content_change& write, byte_range range) const {
    const stored_inode& file = inodes_.at(write.file);
    const byte_range blocks = overlap(units_of(write.range), range);
    if (is_empty(blocks)) return true;
    return !journal_.contains(file.resized_by) &&
           std::min(blocks.end, write.size) <= file.state.content.size() &&
           !has_new_block(write, blocks);
}

/// The size that writing this part back records, or 0. ext4 records the end of a block when it
/// gives that block its place, and the end of an append to a block that has one, but nothing for
/// other writes.
std::uint64_t durable_disk::recorded_size(const content_change& write, byte_range range) const {
    const byte_range part = overlap(units_of(write.range), range);
    if (is_empty(part)) return 0;
    const std::uint64_t end = std::min(part.end, write.is_direct ? write.range.end : write.size);
    const bool appends =
        write.size > write.old_size && part.begin < write.size && write.size <= part.end;
    if (rules_ != volume_rules::ext4 || appends || write.is_direct) return end;
    for (std::uint64_t offset = end; offset > part.begin; offset = block_at(offset - 1).begin) {
        if (!content_of(write.file).has_data(block_at(offset - 1))) return offset;
    }
    return 0;
}

/// Whether this part of the write has a block that is neither on the disk nor among `written`, to
/// which it adds its own.
bool durable_disk::adds_block(const content_change& write, byte_range range,
                              std::set<std::uint64_t>& written) const {
    const byte_range blocks = overlap(units_of(write.range), range);
    bool has_added = false;
    for (std::uint64_t offset = blocks.begin; offset < blocks.end; offset += ext4_block_bytes) {
        if (!content_of(write.file).has_data(block_at(offset)) && written.insert(offset).second)
            has_added = true;
    }
    return has_added;
}

bool durable_disk::has_new_block(const content_change& write, byte_range range) const {
    const byte_range blocks =
        overlap(units_of(write.range), {range.begin, std::min(range.end, write.size)});
    for (std::uint64_t offset = blocks.begin; offset < blocks.end; offset += ext4_block_bytes) {
        if (!content_of(write.file).has_data(block_at(offset))) return true;
    }
    return false;
}

}  // namespace partita
