// What a power loss or a failed sync leaves of the changes that are not durable.

#include <algorithm>
#include <iterator>

#include "durable_disk.hpp"

namespace partita {
namespace {

using fate_map = std::map<change_number, durable_disk::fate>;

/// Calls `visit` with the offset of each sector of the range, and whether it is kept.
template <typename Visitor>
void for_each_sector(byte_range range, const durable_disk::kept_sectors& is_kept,
                     const Visitor& visit) {
    std::uint64_t sector = 1;
    for (std::uint64_t offset = unit_start(range.begin, sector_bytes); offset < range.end;
         offset += sector_bytes)
        visit(offset, is_kept(sector++));
}

/// Null unless the change is kept, as a whole or in part.
const durable_disk::kept_sectors* kept_of(const fate_map& selection, change_number number) {
    const auto it = selection.find(number);
    return it != selection.end() && it->second.sectors ? &it->second.sectors : nullptr;
}

bool is_withheld(const fate_map& selection, change_number number) {
    const auto it = selection.find(number);
    return it != selection.end() && it->second.is_withheld;
}

}  // namespace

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
    flushes_.clear();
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

void durable_disk::store_expected() {
    commit_at_loss(expected_commit_, {});
    store_expected(dirty_files(), {});
}

/// Empties the queues of `files` up to `last`. Only what is expected or kept of them and of
/// `metadata` becomes durable, together with what that implies.
void durable_disk::lose(const std::vector<inode_number>& files, const change_set& metadata,
                        change_number last, const keeper& keep) {
    const fates selection = ask(files, metadata, last, keep);
    change_number expected = expected_commit_;
    for (const auto& [number, answer] : selection) {
        if (answer.is_withheld && journal_.contains(number))
            expected = std::min(expected, number - 1);
    }
    if (rules_ == volume_rules::ext4)
        commit_at_loss(before_withheld_barriers(expected, selection), selection);
    store_expected(files, selection);
    if (rules_ == volume_rules::posix) {
        keep_posix(files, metadata, selection);
    } else if (last == all_changes && keeps_everything(selection)) {
        sync_all(last);  // includes the changes that have no site
    } else {
        keep_ext4(files, selection);
    }
    keep_sizes_and_data(files, selection);
    for (const inode_number file : files)
        rework(file, last, [](const content_change&) { return true; });
}

durable_disk::fates durable_disk::ask(const std::vector<inode_number>& files,
                                      const change_set& metadata, change_number last,
                                      const keeper& keep) const {
    std::map<change_number, unsynced_change> changes;
    for (const change_number each : metadata) {
        changes.emplace_hint(changes.end(), each,
                             unsynced_change{.header = header_of(journal_.at(each)),
                                             .is_expected = each <= expected_commit_});
    }
    for (const inode_number file : files) {
        const stored_inode& stored = inodes_.at(file);
        for (const content_change& each : stored.queue) {
            const bool is_write = each.effect == content_change::kind::write;
            changes.emplace(each.header.number,
                            unsynced_change{each.header, is_write ? each.range : byte_range{},
                                            each.header.number <= stored.expected_by});
        }
    }
    fates selection;
    for (const auto& [number, change] : changes) {
        if (number > last || change.header.ordinal == 0) continue;
        fate answer = keep(change);
        if (answer.sectors || answer.data || answer.size || answer.is_withheld)
            selection.emplace_hint(selection.end(), number, std::move(answer));
    }
    return selection;
}

// ---- what is expected --------------------------------------------------------------------------

/// A barrier has no site, but it cannot be in a commit that lacks one of its writes. Returns where
/// a commit up to `last` ends without the barriers at its end that have a withheld write.
change_number durable_disk::before_withheld_barriers(change_number last,
                                                     const fates& selection) const {
    change_number end = last;
    for (auto it = std::make_reverse_iterator(journal_.upper_bound(last));
         it != journal_.rend() && header_of(it->second).ordinal == 0; ++it) {
        const auto* const barrier = std::get_if<write_barrier>(&it->second);
        if (barrier == nullptr) continue;
        const auto is_lost = [&](const content_change& write) {
            return write.header.number <= barrier->last &&
                   is_withheld(selection, write.header.number);
        };
        if (std::ranges::any_of(inodes_.at(barrier->file).queue, is_lost)) end = it->first - 1;
    }
    return end;
}

/// A change of attributes survives if all earlier changes in the journal do, unless it is withheld.
void durable_disk::commit_at_loss(change_number last, const fates& selection) {
    if (rules_ != volume_rules::ext4) return;
    commit(last);
    while (!journal_.empty() &&
           std::holds_alternative<attribute_change>(journal_.begin()->second) &&
           !is_withheld(selection, journal_.begin()->first))
        commit(journal_.begin()->first);
}

void durable_disk::store_expected(const std::vector<inode_number>& files, const fates& selection) {
    for (const inode_number file : files) {
        if (!inodes_.contains(file)) continue;
        const change_number expected_by = inodes_.at(file).expected_by;
        rework(file, std::max(expected_by, inodes_.at(file).sized_by), [&](content_change& write) {
            const change_number number = write.header.number;
            if (is_withheld(selection, number)) return false;
            if (!is_committed_before(number) && !is_in_place(write)) return false;
            if (number > expected_by) {
                extend(file, end_of(write));
                return false;
            }
            store(write);
            return true;
        });
    }
}

/// Whether a commit up to this change would add no name, size or attribute.
bool durable_disk::is_committed_before(change_number number) const {
    if (rules_ != volume_rules::ext4) return true;
    for (const auto& [earlier, entry] : journal_) {
        if (earlier > number) break;
        if (header_of(entry).ordinal != 0) return false;
    }
    return true;
}

// ---- what is kept ------------------------------------------------------------------------------

bool durable_disk::keeps_everything(const fates& selection) const {
    for (const auto& [number, entry] : journal_) {
        const bool is_lost =
            std::holds_alternative<attribute_change>(entry)
                ? is_withheld(selection, number)
                : header_of(entry).ordinal != 0 && kept_of(selection, number) == nullptr;
        if (is_lost) return false;
    }
    bool is_whole = true;
    for (const auto& [number, file] : dirty_) {
        for (const content_change& write : inodes_.at(file).queue) {
            const kept_sectors* const sectors = kept_of(selection, write.header.number);
            // The kept hole or truncation brings its zeros.
            if (write.header.verb == disk_verb::clear &&
                !is_withheld(selection, write.header.number))
                continue;
            if (sectors == nullptr) return false;
            for_each_sector(write.range, *sectors,
                            [&](std::uint64_t, bool is_kept) { is_whole = is_whole && is_kept; });
        }
    }
    return is_whole;
}

void durable_disk::keep_ext4(const std::vector<inode_number>& files, const fates& selection) {
    change_number committed = 0;
    for (const auto& [number, answer] : selection) {
        if (journal_.contains(number) ? answer.sectors != nullptr : answer.size.has_value())
            committed = number;
    }
    for (const inode_number file : files) {
        if (!inodes_.contains(file)) continue;
        for (const content_change& write : inodes_.at(file).queue) {
            if (kept_of(selection, write.header.number) != nullptr && !is_in_place(write))
                committed = std::max(committed, write.header.number);
        }
    }
    commit_at_loss(committed, selection);
    store_expected(files, selection);
    for (const inode_number file : files) {
        if (inodes_.contains(file)) keep_blocks(file, selection);
    }
}

/// Only a block that is already on the disk can be torn; a new one appears when all of it has been
/// written. Writeback extends a file in ascending order, so a new size covers all earlier appends.
void durable_disk::keep_blocks(inode_number file, const fates& selection) {
    const std::list<content_change>& queue = inodes_.at(file).queue;
    const sparse_content& content = content_of(file);
    const std::uint64_t old_size = content.size();

    // For each write, newest first: how far it or a later kept write extends the file.
    std::vector<std::uint64_t> new_ends;
    new_ends.reserve(queue.size());
    for (auto write = queue.rbegin(); write != queue.rend(); ++write) {
        std::uint64_t end = new_ends.empty() ? 0 : new_ends.back();
        if (const kept_sectors* const sectors = kept_of(selection, write->header.number)) {
            for_each_sector(write->range, *sectors, [&](std::uint64_t offset, bool is_kept) {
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
        const kept_sectors* const sectors = kept_of(selection, write.header.number);
        if (sectors == nullptr) continue;
        for_each_sector(write.range, *sectors, [&](std::uint64_t offset, bool is_kept) {
            if (!is_kept || (offset >= appended.begin && offset < appended.end)) return;
            const bool is_new = !content.has_data(block_at(offset));
            store_range(write,
                        is_new ? block_at(offset) : byte_range{offset, offset + sector_bytes});
        });
    }
}

void durable_disk::keep_posix(const std::vector<inode_number>& files, const change_set& names,
                              const fates& selection) {
    for (const inode_number file : files) {
        for (const content_change& change : inodes_.at(file).queue) {
            const kept_sectors* const sectors = kept_of(selection, change.header.number);
            if (sectors == nullptr) continue;
            if (change.effect != content_change::kind::write) {
                store(change);
                continue;
            }
            for_each_sector(change.range, *sectors, [&](std::uint64_t offset, bool is_kept) {
                if (is_kept) store_range(change, {offset, offset + sector_bytes});
            });
        }
    }
    change_set of_directories;
    for (const change_number each : names) {
        if (kept_of(selection, each) != nullptr &&
            std::get<name_change>(journal_.at(each)).is_of_directory)
            of_directories.insert(each);
    }
    const change_set implied = with_prerequisites(std::move(of_directories));
    for (const change_number each : names)
        retire(each, kept_of(selection, each) != nullptr || implied.contains(each));
}

// ---- sizes without data, and data without sizes ------------------------------------------------

void durable_disk::keep_sizes_and_data(const std::vector<inode_number>& files,
                                       const fates& selection) {
    const auto has_either = [](const auto& it) { return it.second.data || it.second.size; };
    if (std::ranges::none_of(selection, has_either)) return;
    std::map<change_number, const content_change*> changes;
    for (const auto& [number, entry] : journal_) {
        if (const auto* const content = std::get_if<content_change>(&entry))
            changes.emplace(number, content);
    }
    for (const inode_number file : files) {
        if (!inodes_.contains(file)) continue;
        for (const content_change& each : inodes_.at(file).queue)
            changes.emplace(each.header.number, &each);
    }
    for (const auto& [number, answer] : selection) {
        const auto change = changes.find(number);
        if (answer.size && change != changes.end() &&
            change->second->effect == content_change::kind::write)
            extend(change->second->file, std::min(*answer.size, change->second->size));
    }
    std::map<inode_number, std::vector<byte_range>> freed;  // by changes that are lost
    for (const auto& [number, change] : changes) {
        std::vector<byte_range>& ranges = freed[change->file];
        if (rules_ == volume_rules::ext4 && !is_empty(freed_by(*change)) && !change->keeps_blocks)
            ranges.push_back(freed_by(*change));
        if (const auto it = selection.find(number); it != selection.end() && it->second.data &&
                                                    change->effect == content_change::kind::write)
            keep_data(*change, it->second.data, ranges);
    }
}

/// Without a commit, ext4 can only overwrite blocks that the file has on the disk. A block that was
/// freed and written again has another place. A new block appears as a whole.
void durable_disk::keep_data(const content_change& write, const kept_sectors& sectors,
                             std::span<const byte_range> freed) {
    sparse_content& content = content_of(write.file);
    const bool may_add_blocks = is_committed_before(write.header.number);
    for_each_sector(write.range, sectors, [&](std::uint64_t offset, bool is_kept) {
        const byte_range block = block_at(offset);
        const auto has_block = [&](byte_range it) { return !is_empty(overlap(it, block)); };
        if (!is_kept || std::ranges::any_of(freed, has_block)) return;
        const bool is_new = rules_ == volume_rules::ext4 && !content.has_data(block);
        if (is_new && !may_add_blocks) return;
        const byte_range unit = is_new ? block : byte_range{offset, offset + sector_bytes};
        for (const byte_range part : write.open_parts(overlap(unit, {0, content.size()}))) {
            if (on_stored) on_stored(write.header.number, part);
            content.assign(part, write.extents);
        }
    });
}

}  // namespace partita
