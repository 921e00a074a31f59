#include "durable_disk.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>

namespace partita {
namespace {

/// The default of ext4's mount option `commit`, and of the sysctl vm.dirty_expire_centisecs.
constexpr duration commit_interval = std::chrono::seconds(5);
constexpr duration dirty_expiry = std::chrono::seconds(30);

constexpr change_number all_changes = UINT64_MAX;

/// The inodes that a change in the journal needs. Some may be 0.
using inode_list = std::array<inode_number, 4>;
inode_list inodes_of(const name_change& change) {
    return {change.inode, change.exchanged, change.from.directory, change.to.directory};
}
inode_list inodes_of(const content_change& change) { return {change.file}; }
inode_list inodes_of(const attribute_change& change) { return {change.inode}; }
inode_list inodes_of(const write_barrier& barrier) { return {barrier.file}; }

template <typename... Changes>
const change_header& header_of(const std::variant<Changes...>& entry) {
    return std::visit([](const auto& it) -> const change_header& { return it.header; }, entry);
}

bool moves_directory(const name_change& change) {
    return change.is_of_directory && change.from.directory != 0 && change.to.directory != 0 &&
           change.from.directory != change.to.directory;
}

/// Calls `visit` with the offset of each sector of a write, and whether it is kept.
template <typename Visitor>
void for_each_sector(const content_change& write, const durable_disk::kept_sectors& is_kept,
                     const Visitor& visit) {
    std::uint64_t sector = 1;
    for (std::uint64_t offset = unit_start(write.range.begin, sector_bytes);
         offset < write.range.end; offset += sector_bytes)
        visit(offset, is_kept(sector++));
}

byte_range block_at(std::uint64_t offset) {
    const std::uint64_t begin = unit_start(offset, ext4_block_bytes);
    return {begin, begin + ext4_block_bytes};
}

}  // namespace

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

std::map<change_number, const content_change*> durable_disk::unsynced_changes() const {
    std::map<change_number, const content_change*> changes;
    for (const auto& [number, entry] : journal_) {
        if (header_of(entry).ordinal != 0)
            changes.emplace_hint(changes.end(), number, std::get_if<content_change>(&entry));
    }
    for (const inode_number file : dirty_files()) {
        for (const content_change& each : inodes_.at(file).queue)
            changes.emplace(each.header.number, &each);
    }
    return changes;
}

// ---- new changes -------------------------------------------------------------------------------

void durable_disk::record(content_change change) {
    stored_inode& file = inodes_.at(change.file);
    if (rules_ == volume_rules::ext4 && change.effect != content_change::kind::write) {
        file.resized_by = change.header.number;
        if (change.size == 0) file.was_emptied = true;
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
    if (change.from.directory == 0) inodes_.at(change.inode).linked_by = change.header.number;
    append(std::move(change));
}

/// Such a change has no site that could keep it, so it is durable as early as the order allows.
void durable_disk::record(attribute_change change) {
    if (rules_ == volume_rules::posix || journal_.empty()) return apply(change);
    append(std::move(change));
}

/// ext4's `auto_da_alloc`: closing a file that was truncated to nothing starts its writeback.
void durable_disk::record_close(const change_header& header, inode_number file) {
    stored_inode& stored = inodes_.at(file);
    if (std::exchange(stored.was_emptied, false) && !stored.queue.empty())
        append(write_barrier{header, file, header.number});
}

void durable_disk::start_writeback(inode_number file, byte_range range) {
    change_number& started = inodes_.at(file).started_by;
    started = std::max(started, last_write_in(file, range, all_changes));
}

/// The data is in the device's cache, and its blocks and the new size are in the running
/// transaction. A commit flushes that cache.
void durable_disk::await_writeback(const change_header& header, inode_number file,
                                   byte_range range) {
    if (rules_ != volume_rules::ext4) return;
    const write_barrier barrier{header, file,
                                last_write_in(file, range, inodes_.at(file).started_by)};
    if (barrier.last == 0) return;
    unflushed_.emplace(header.number, barrier);
    append(barrier);
}

// ---- the journal -------------------------------------------------------------------------------

void durable_disk::append(journal_entry entry) {
    const change_number number = header_of(entry).number;
    for (const inode_number each : std::visit([](auto& it) { return inodes_of(it); }, entry)) {
        if (each == 0) continue;
        stored_inode& stored = inodes_.at(each);
        ++stored.references;
        stored.journalled_by = number;
    }
    journal_.emplace_hint(journal_.end(), number, std::move(entry));
}

/// Removes a change from the journal.
void durable_disk::retire(change_number number, bool is_durable) {
    const journal_entry entry = std::move(journal_.at(number));
    journal_.erase(number);
    unflushed_.erase(number);
    if (is_durable) std::visit([this](const auto& it) { this->apply(it); }, entry);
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
    // ext4's `auto_da_alloc`: a file that replaces another is written back before the rename.
    if (rules_ == volume_rules::ext4 && change.replaces)
        write_back(change.inode, change.header.number);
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

/// Under ext4, a change that removes data must not overtake a write that would bring it back.
void durable_disk::apply(const content_change& change) {
    if (change.effect != content_change::kind::grow) write_back(change.file, change.header.number);
    store(change);
}

// ---- the queues of files -----------------------------------------------------------------------

/// Removes changes from the front of the queue for as long as `consume` returns true.
template <typename Consumer>
void durable_disk::drain(inode_number file, const Consumer& consume) {
    const auto it = inodes_.find(file);
    if (it == inodes_.end() || it->second.queue.empty()) return;
    std::list<content_change>& queue = it->second.queue;
    dirty_.erase(queue.front().header.number);
    while (!queue.empty() && consume(queue.front())) queue.pop_front();
    if (!queue.empty()) dirty_.emplace(queue.front().header.number, file);
}

void durable_disk::write_back(inode_number file, change_number last) {
    drain(file, [&](const content_change& change) {
        if (change.header.number > last) return false;
        store(change);
        return true;
    });
}

void durable_disk::store(const content_change& change) {
    if (change.effect == content_change::kind::write)
        return store_range(change, units_of(change.range));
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
    const std::uint64_t data_end = std::min(range.end, write.size);
    if (range.begin >= data_end) return;
    if (on_stored) on_stored(write.header.number, range);
    inode_state& file = state_of(write.file);
    file.touch(write.header);
    file.content.assign({range.begin, data_end}, write.extents);
    file.content.erase({data_end, range.end});
}

// ---- syncs -------------------------------------------------------------------------------------

void durable_disk::age(time_point now) {
    if (rules_ != volume_rules::ext4) return;
    while (is_commit_due(now)) commit(journal_.begin()->first);
    while (is_writeback_due(now)) {
        const auto [number, file] = *dirty_.begin();
        write_back(file, number);
    }
}

bool durable_disk::ages_by(time_point now) const {
    return rules_ == volume_rules::ext4 && (is_commit_due(now) || is_writeback_due(now));
}

bool durable_disk::is_commit_due(time_point now) const {
    return !journal_.empty() &&
           now - header_of(journal_.begin()->second).made_at >= commit_interval;
}

bool durable_disk::is_writeback_due(time_point now) const {
    return !dirty_.empty() &&
           now - inodes_.at(dirty_.begin()->second).queue.front().header.made_at >= dirty_expiry;
}

void durable_disk::sync(inode_number inode, bool is_data_only, change_number last) {
    if (inode == 0 || state_of(inode).description.is_directory) {
        if (rules_ == volume_rules::ext4) return commit(last);
        for (const change_number each : with_prerequisites(changes_in(inode, last)))
            retire(each, true);
        return;
    }
    if (rules_ == volume_rules::ext4) {
        // fdatasync does not wait for a rename or for attributes, such as the time of a write.
        const stored_inode& file = inodes_.at(inode);
        const change_number awaited =
            is_data_only ? std::max(file.linked_by, file.resized_by) : file.journalled_by;
        const auto needs_journal = [&](const content_change& write) {
            return !is_data_only || !is_in_place(write);
        };
        if (journal_.contains(awaited) || std::ranges::any_of(file.queue, needs_journal))
            commit(last);
        flush_device(last);
    }
    write_back(inode, last);
}

void durable_disk::sync_all(change_number last) {
    commit(last);
    for (const inode_number file : dirty_files()) write_back(file, last);
}

// ---- losses ------------------------------------------------------------------------------------

void durable_disk::fail_sync(inode_number inode, change_number last, const keeper& keep) {
    if (inode == 0) return;
    // Later changes of a directory's own name depend on the earlier ones, so those stay.
    change_set names = changes_in(inode, last);
    std::erase_if(names, [this](change_number it) {
        return std::get<name_change>(journal_.at(it)).is_of_directory;
    });
    lose({inode}, names, last, keep);
}

void durable_disk::fail_sync_all(change_number last, const keeper& keep) {
    lose(dirty_files(), {}, last, keep);
}

std::map<inode_number, inode_state> durable_disk::crash(std::span<const inode_number> roots,
                                                        const keeper& keep) {
    change_set metadata;
    for (const auto& [number, entry] : journal_) metadata.insert(metadata.end(), number);
    lose(dirty_files(), metadata, all_changes, keep);

    std::map<inode_number, stored_inode> old = std::exchange(inodes_, {});
    journal_.clear();
    unflushed_.clear();
    std::map<inode_number, inode_state> survivors;
    std::vector<inode_number> reached(roots.begin(), roots.end());
    for (std::size_t index = 0; index < reached.size(); ++index) {
        const inode_number inode = reached[index];
        if (!inodes_.contains(inode)) {
            add(inode, std::move(old.at(inode).state));
            survivors.emplace(inode, state_of(inode));
            for (const auto& [name, child] : state_of(inode).entries) reached.push_back(child);
        }
        ++inodes_.at(inode).references;
    }
    return survivors;
}

/// Empties the queues of `files` up to `last`. Only what is kept of them and of `metadata` becomes
/// durable, together with what that implies.
void durable_disk::lose(const std::vector<inode_number>& files, const change_set& metadata,
                        change_number last, const keeper& keep) {
    const kept_changes selection = ask(files, metadata, last, keep);
    if (rules_ == volume_rules::posix) {
        keep_posix(files, metadata, selection);
    } else if (last == all_changes && keeps_everything(selection)) {
        sync_all(last);  // includes the changes that have no site
    } else {
        keep_ext4(files, selection);
    }
    for (const inode_number file : files)
        drain(file, [last](const content_change& it) { return it.header.number <= last; });
}

durable_disk::kept_changes durable_disk::ask(const std::vector<inode_number>& files,
                                             const change_set& metadata, change_number last,
                                             const keeper& keep) const {
    std::vector<std::pair<const change_header*, byte_range>> changes;
    for (const change_number each : metadata)
        changes.emplace_back(&header_of(journal_.at(each)), byte_range{});
    for (const inode_number file : files) {
        for (const content_change& each : inodes_.at(file).queue) {
            const bool is_write = each.effect == content_change::kind::write;
            changes.emplace_back(&each.header, is_write ? each.range : byte_range{});
        }
    }
    std::ranges::sort(changes, {}, [](const auto& it) { return it.first->number; });
    kept_changes selection;
    for (const auto& [header, range] : changes) {
        if (header->number > last || header->ordinal == 0) continue;
        kept_sectors sectors = keep(*header, range);
        if (sectors) selection.emplace_hint(selection.end(), header->number, std::move(sectors));
    }
    return selection;
}

// ---- ext4 --------------------------------------------------------------------------------------

/// Makes the journal durable up to `last`, and the changes of attributes that follow directly.
void durable_disk::commit(change_number last) {
    while (!journal_.empty()) {
        const auto& [number, entry] = *journal_.begin();
        if (number > last && !std::holds_alternative<attribute_change>(entry)) return;
        retire(number, true);
    }
}

/// A sync flushes the device's cache even without a commit (`ext4_sync_file`). That is enough for
/// the overwrites in that cache, of any file.
void durable_disk::flush_device(change_number last) {
    for (; !unflushed_.empty() && unflushed_.begin()->first <= last;
         unflushed_.erase(unflushed_.begin())) {
        const write_barrier& barrier = unflushed_.begin()->second;
        drain(barrier.file, [&](const content_change& write) {
            if (write.header.number > barrier.last || !is_in_place(write)) return false;
            store(write);
            return true;
        });
    }
}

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

/// Whether a write can reach the disk without the journal: it needs no new block and no new size.
bool durable_disk::is_in_place(const content_change& write) const {
    const stored_inode& file = inodes_.at(write.file);
    const byte_range blocks = units_of(write.range);
    if (journal_.contains(file.resized_by) ||
        std::min(blocks.end, write.size) > file.state.content.size())
        return false;
    for (std::uint64_t offset = blocks.begin; offset < blocks.end; offset += ext4_block_bytes) {
        if (!file.state.content.has_data(block_at(offset))) return false;
    }
    return true;
}

bool durable_disk::keeps_everything(const kept_changes& selection) const {
    for (const auto& [number, entry] : journal_) {
        if (header_of(entry).ordinal != 0 && !selection.contains(number)) return false;
    }
    bool is_whole = true;
    for (const auto& [number, file] : dirty_) {
        for (const content_change& write : inodes_.at(file).queue) {
            const auto it = selection.find(write.header.number);
            if (it == selection.end()) return false;
            for_each_sector(write, it->second,
                            [&](std::uint64_t, bool is_kept) { is_whole = is_whole && is_kept; });
        }
    }
    return is_whole;
}

void durable_disk::keep_ext4(const std::vector<inode_number>& files,
                             const kept_changes& selection) {
    change_number committed = 0;
    for (const auto& [number, sectors] : selection) {
        if (journal_.contains(number)) committed = number;
    }
    for (const inode_number file : files) {
        for (const content_change& write : inodes_.at(file).queue) {
            if (selection.contains(write.header.number) && !is_in_place(write))
                committed = std::max(committed, write.header.number);
        }
    }
    commit(committed);
    for (const inode_number file : files) {
        if (inodes_.contains(file)) keep_blocks(file, selection);
    }
}

/// Only a block that is already on the disk can be torn; a new one appears when all of it has been
/// written. Writeback extends a file in ascending order, so a new size covers all earlier appends.
void durable_disk::keep_blocks(inode_number file, const kept_changes& selection) {
    const std::list<content_change>& queue = inodes_.at(file).queue;
    const sparse_content& content = content_of(file);
    const std::uint64_t old_size = content.size();

    // For each write, newest first: how far it or a later kept write extends the file.
    std::vector<std::uint64_t> new_ends;
    new_ends.reserve(queue.size());
    for (auto write = queue.rbegin(); write != queue.rend(); ++write) {
        std::uint64_t end = new_ends.empty() ? 0 : new_ends.back();
        if (const auto it = selection.find(write->header.number); it != selection.end()) {
            for_each_sector(*write, it->second, [&](std::uint64_t offset, bool is_kept) {
                if (is_kept && std::min(offset + sector_bytes, write->size) > old_size)
                    end = std::max(end, block_at(offset).end);
            });
        }
        new_ends.push_back(end);
    }
    for (const content_change& write : queue) {
        const byte_range blocks = units_of(write.range);
        const byte_range appended{std::max(blocks.begin, block_at(old_size).begin),
                                  std::min(blocks.end, new_ends.back())};
        new_ends.pop_back();
        store_range(write, appended);
        const auto it = selection.find(write.header.number);
        if (it == selection.end()) continue;
        for_each_sector(write, it->second, [&](std::uint64_t offset, bool is_kept) {
            if (!is_kept || (offset >= appended.begin && offset < appended.end)) return;
            const bool is_new = !content.has_data(block_at(offset));
            store_range(write,
                        is_new ? block_at(offset) : byte_range{offset, offset + sector_bytes});
        });
    }
}

// ---- POSIX -------------------------------------------------------------------------------------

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

void durable_disk::keep_posix(const std::vector<inode_number>& files, const change_set& names,
                              const kept_changes& selection) {
    for (const inode_number file : files) {
        for (const content_change& change : inodes_.at(file).queue) {
            const auto it = selection.find(change.header.number);
            if (it == selection.end()) continue;
            if (change.effect != content_change::kind::write) {
                store(change);
                continue;
            }
            for_each_sector(change, it->second, [&](std::uint64_t offset, bool is_kept) {
                if (is_kept) store_range(change, {offset, offset + sector_bytes});
            });
        }
    }
    change_set of_directories;
    for (const change_number each : names) {
        if (selection.contains(each) && std::get<name_change>(journal_.at(each)).is_of_directory)
            of_directories.insert(each);
    }
    const change_set implied = with_prerequisites(std::move(of_directories));
    for (const change_number each : names)
        retire(each, selection.contains(each) || implied.contains(each));
}

}  // namespace partita
