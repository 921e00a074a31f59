#pragma once

#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "disk_changes.hpp"

namespace partita {

/// The durable state of a disk, the changes that have not reached it, and the rules by which they
/// do. It has no sites and reads no clock.
///
/// A change waits in one of two places. Each file has a queue of changes to its content, which
/// become durable in order, except at a loss. The others are in the journal. Under ext4 the journal
/// holds all but writes, and commits in order. Under POSIX it holds only names, in any order that
/// leaves a tree.
class durable_disk {
   public:
    /// Whether a sector of a change survives, counted from 1. Null: none does.
    using kept_sectors = std::function<bool(std::uint64_t)>;
    /// Called once for each change with a site that is about to be lost, oldest first. The range
    /// is empty unless the change is a write.
    using keeper = std::function<kept_sectors(const change_header&, byte_range)>;

    /// Called for each change that becomes durable, and for each part of a torn one. The range has
    /// the bytes whose content on the disk it sets. May be empty.
    std::function<void(change_number, byte_range)> on_stored{};

    /// Changing the rules makes all earlier changes durable.
    void follow(volume_rules);
    /// The range of the file that content_change::extents must hold for a write.
    [[nodiscard]] byte_range units_of(byte_range written) const;

    /// Adds an inode without a name. It exists at least until release() or a crash.
    void add(inode_number, inode_state);
    void release(inode_number inode) { drop_reference(inode); }
    /// These two are durable at once.
    void adopt_entry(const entry_name& entry, inode_number inode) { set_entry(entry, inode); }
    [[nodiscard]] sparse_content& content_of(inode_number file) { return state_of(file).content; }

    [[nodiscard]] volume_rules rules() const { return rules_; }
    [[nodiscard]] const sparse_content& content_of(inode_number file) const {
        return inodes_.at(file).state.content;
    }
    /// Those with a site. A change of a name has a null pointer.
    [[nodiscard]] std::map<change_number, const content_change*> unsynced_changes() const;
    /// Whether age() would make a change durable.
    [[nodiscard]] bool ages_by(time_point now) const;

    /// Changes must arrive in the order of their numbers.
    void record(content_change);
    void record(name_change);
    void record(attribute_change);
    /// The last writer has closed the file.
    void record_close(const change_header&, inode_number file);
    /// See volume_request::write_out. A queue stays in order, so both include its earlier writes.
    void start_writeback(inode_number file, byte_range);
    void await_writeback(const change_header&, inode_number file, byte_range);

    /// Makes the changes durable that Linux would have written on its own by `now`.
    void age(time_point now);
    /// These cover the changes up to `last`. Inode 0 is a directory without changes.
    void sync(inode_number, bool is_data_only, change_number last);
    void sync_all(change_number last);
    /// Whether a power loss could undo anything.
    [[nodiscard]] bool has_changes() const { return !journal_.empty() || !dirty_.empty(); }
    /// As on Linux, later syncs do not retry the changes of a failed one.
    void fail_sync(inode_number, change_number last, const keeper&);
    void fail_sync_all(change_number last, const keeper&);

    /// Loses the changes that are not kept, and returns all inodes that `roots` lead to.
    [[nodiscard]] std::map<inode_number, inode_state> crash(std::span<const inode_number> roots,
                                                            const keeper&);

   private:
    struct stored_inode {
        inode_state state;
        std::list<content_change> queue{};
        /// Durable entries and changes in the journal that refer to it, plus 1 until its release.
        std::uint64_t references = 1;
        change_number journalled_by = 0;  ///< its latest change that entered the journal
        change_number resized_by = 0;     ///< the same, for its size and holes
        change_number linked_by = 0;      ///< the same, for its creation and links
        change_number started_by = 0;     ///< its latest write that is on the way to the device
        bool was_emptied = false;         ///< truncated to nothing since its last close
    };
    using journal_entry =
        std::variant<name_change, content_change, attribute_change, write_barrier>;
    using change_set = std::set<change_number>;
    using kept_changes = std::map<change_number, kept_sectors>;

    [[nodiscard]] inode_state& state_of(inode_number inode) { return inodes_.at(inode).state; }
    [[nodiscard]] std::vector<inode_number> dirty_files() const;
    void drop_reference(inode_number);
    void set_entry(const entry_name&, inode_number);

    // The journal.
    void append(journal_entry);
    void retire(change_number, bool is_durable);
    void apply(const name_change&);
    void apply(const content_change&);
    void apply(const attribute_change& change) { state_of(change.inode).apply(change); }
    void apply(const write_barrier& barrier) { write_back(barrier.file, barrier.last); }

    // The queues of files.
    template <typename Consumer>
    void drain(inode_number file, const Consumer&);
    void write_back(inode_number file, change_number last);
    void store(const content_change&);
    void store_range(const content_change& write, byte_range);

    // Losses.
    void lose(const std::vector<inode_number>& files, const change_set& metadata,
              change_number last, const keeper&);
    [[nodiscard]] kept_changes ask(const std::vector<inode_number>& files,
                                   const change_set& metadata, change_number last,
                                   const keeper&) const;

    // ext4.
    [[nodiscard]] bool is_commit_due(time_point now) const;
    [[nodiscard]] bool is_writeback_due(time_point now) const;
    void commit(change_number last);
    void flush_device(change_number last);
    [[nodiscard]] change_number last_write_in(inode_number file, byte_range,
                                              change_number last) const;
    [[nodiscard]] bool is_in_place(const content_change& write) const;
    [[nodiscard]] bool keeps_everything(const kept_changes&) const;
    void keep_ext4(const std::vector<inode_number>& files, const kept_changes&);
    void keep_blocks(inode_number file, const kept_changes&);

    // POSIX.
    [[nodiscard]] change_set changes_in(inode_number directory, change_number last) const;
    [[nodiscard]] change_set with_prerequisites(change_set) const;
    void keep_posix(const std::vector<inode_number>& files, const change_set& names,
                    const kept_changes&);

    volume_rules rules_ = volume_rules::posix;
    std::map<inode_number, stored_inode> inodes_;
    std::map<change_number, journal_entry> journal_;
    /// The files with a queue, by its oldest change.
    std::map<change_number, inode_number> dirty_;
    /// ext4: the barriers of await_writeback() that no flush of the device has followed.
    std::map<change_number, write_barrier> unflushed_;
    /// POSIX: the journal by directory and name, and its moves of directories to another parent.
    std::set<std::tuple<inode_number, std::string, change_number>> by_entry_;
    change_set moves_;
};

}  // namespace partita
