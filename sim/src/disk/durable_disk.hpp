#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "disk_changes.hpp"

namespace partita {

/// The durable state of a disk, the changes that have not reached it, and the rules by which they
/// do. It has no sites and reads no clock. docs/programs/disks.md has the evidence for each rule.
///
/// A change waits in one of two places. Each file has a queue of changes to its content. The others
/// are in the journal. Under ext4 the journal holds all but writes, and commits in order. Under
/// POSIX it holds only names, in any order that leaves a tree.
///
/// Some waiting changes are *expected*: a call has made it likely that they are on the disk, but
/// not certain. They survive a power loss unless they are withheld.
class durable_disk {
   public:
    /// Whether a sector of a change survives, counted from 1. Null: none does.
    using kept_sectors = std::function<bool(std::uint64_t)>;
    /// What a power loss does to a change; see disk_operation.
    struct fate {
        kept_sectors sectors{};
        kept_sectors data{};
        std::optional<std::uint64_t> size{};
        bool is_withheld = false;
    };
    struct unsynced_change {
        const change_header& header;
        byte_range written{};  ///< empty unless it is a write
        bool is_expected = false;
    };
    /// Called once for each change with a site that may be lost, oldest first.
    using keeper = std::function<fate(const unsynced_change&)>;

    /// A waiting change with a site, as a listing of states needs it.
    struct open_change {
        change_number number = 0;
        const content_change* content = nullptr;  ///< null for a name or attributes
        bool is_in_journal = false;
        bool is_side_effect = false;  ///< its site is passed only at a power loss
        /// It is expected, or it is if later changes in the journal are kept.
        bool may_be_expected = false;
    };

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
    /// Oldest first.
    [[nodiscard]] std::vector<open_change> open_changes() const;
    /// The sizes that a power loss can give the file with fate::size of this write, ascending.
    [[nodiscard]] std::vector<std::uint64_t> sizes_within(const content_change& write) const;
    /// Whether a part of the range has old data on the disk, in a block that a change in the
    /// journal has emptied but not freed.
    [[nodiscard]] bool is_zeroed_in_journal(inode_number file, byte_range) const;
    /// Whether age() would change anything.
    [[nodiscard]] bool ages_by(time_point now) const;

    /// Changes must arrive in the order of their numbers.
    void record(content_change);
    void record(name_change);
    void record(attribute_change);
    /// The last writer has closed the file.
    void record_close(const change_header&, inode_number file);
    /// See volume_request::preallocate.
    void record_preallocation(inode_number file, std::uint64_t end);
    /// See volume_request::write_out.
    void record_direct(inode_number file, byte_range);
    void start_writeback(inode_number file, byte_range);
    void await_writeback(const change_header&, inode_number file, byte_range);

    /// Makes the changes durable that Linux would have written on its own by `now`.
    void age(time_point now);
    /// From now on, age() makes changes only expected, because Linux may be late by any time.
    void distrust_timers() { trusts_timers_ = false; }
    /// These cover the changes up to `last`. Inode 0 is a directory without changes.
    void sync(inode_number, bool is_data_only, byte_range, change_number last);
    void sync_all(change_number last);
    /// Makes the expected changes durable, as a power loss does that withholds none.
    void store_expected();
    /// Whether a power loss could undo anything.
    [[nodiscard]] bool has_changes() const { return !journal_.empty() || !dirty_.empty(); }
    /// As on Linux, later syncs do not retry the changes of a failed one.
    void fail_sync(inode_number, change_number last, const keeper&);
    void fail_sync_all(change_number last, const keeper&);

    /// Loses the changes that are not kept, and returns all inodes that `roots` lead to.
    [[nodiscard]] std::map<inode_number, inode_state> crash(std::span<const inode_number> roots,
                                                            const keeper&);

   private:
    /// The writes up to `last` are on their way to the device, as far as they are in these blocks.
    struct started_range {
        byte_range blocks;
        change_number last = 0;
    };
    struct stored_inode {
        inode_state state;
        std::list<content_change> queue{};
        /// Durable entries and changes in the journal that refer to it, plus 1 until its release.
        std::uint64_t references = 1;
        change_number journalled_by = 0;  ///< its latest change that entered the journal
        change_number resized_by = 0;     ///< the same, for its size and holes
        change_number linked_by = 0;      ///< the same, for its creation and links
        change_number created_by = 0;
        change_number started_by = 0;   ///< its latest write that is on the way to the device
        change_number expected_by = 0;  ///< the writes up to this one are expected
        change_number sized_by = 0;     ///< the same, for their sizes alone
        change_number zeroed_by = 0;    ///< its latest punch
        bool was_emptied = false;       ///< truncated to nothing since its last close
        bool is_preallocated = false;
        std::vector<started_range> starts{};  ///< the latest few
        /// The latest few ends of calls that record a size below the one that programs see.
        std::vector<std::uint64_t> size_stops{};
    };
    /// See begin_flush().
    struct begun_flush {
        inode_number file = 0;
        time_point time{};
    };
    /// The writes that are expected once a change in the journal is.
    struct expectation {
        inode_number file = 0;  ///< 0: none are
        change_number last = 0;
        bool is_of_sizes = false;  ///< only their sizes are
    };
    using journal_entry =
        std::variant<name_change, content_change, attribute_change, write_barrier>;
    using change_set = std::set<change_number>;
    /// Has only the changes to which a fault applies.
    using fates = std::map<change_number, fate>;

    static constexpr change_number all_changes = UINT64_MAX;
    [[nodiscard]] static const change_header& header_of(const journal_entry&);

    // ---- durable_disk.cpp ----

    [[nodiscard]] inode_state& state_of(inode_number inode) { return inodes_.at(inode).state; }
    [[nodiscard]] std::vector<inode_number> dirty_files() const;
    void drop_reference(inode_number);
    void set_entry(const entry_name&, inode_number);

    // The journal.
    void append(journal_entry);
    void retire(change_number, bool is_durable);
    void apply(const name_change&);
    void apply(const attribute_change& change) { state_of(change.inode).apply(change); }

    // The queues of files.
    /// Passes the changes up to `last` to `visit`, and removes those for which it returns true.
    void rework(inode_number file, change_number last,
                const std::function<bool(content_change&)>& visit);
    void write_back(inode_number file, change_number last);
    void write_back(inode_number file, byte_range, change_number last);
    void supersede(inode_number file, byte_range, change_number last, bool stores_first);
    void store(const content_change&);
    void store_range(const content_change& write, byte_range);
    void extend(inode_number file, std::uint64_t size);
    /// How far storing all of it extends the file.
    [[nodiscard]] std::uint64_t end_of(const content_change& write) const;

    // POSIX.
    void sync_posix(inode_number file, byte_range, change_number last);
    [[nodiscard]] change_set changes_in(inode_number directory, change_number last) const;
    [[nodiscard]] change_set with_prerequisites(change_set) const;

    // ---- ext4_rules.cpp ----

    void record_hole(const content_change& punch);
    void apply(const content_change&);
    void apply(const write_barrier&);
    void begin_flush(inode_number file, const change_header&);
    [[nodiscard]] expectation expectation_of(const journal_entry&) const;
    void expect_writes_of(const journal_entry&);
    void expect_commit(change_number last);
    void commit(change_number last);
    void sync_directory_ext4(change_number last);
    [[nodiscard]] change_number last_write_with_commit(const write_barrier&) const;
    void sync_ext4(inode_number file, bool is_data_only, byte_range, change_number last);
    void write_durably(inode_number file, byte_range, change_number last);
    void flush_device(change_number last);
    /// The latest change of the journal or of a queue that is due, but not expected yet; or 0.
    [[nodiscard]] change_number last_due_entry(time_point now) const;
    [[nodiscard]] change_number last_due_write(inode_number file, time_point now) const;
    [[nodiscard]] bool is_commit_due(time_point now) const;
    [[nodiscard]] bool is_flush_due(time_point now) const;
    [[nodiscard]] bool is_writeback_due(time_point now) const;
    [[nodiscard]] change_number last_write_in(inode_number file, byte_range,
                                              change_number last) const;
    [[nodiscard]] bool is_in_place(const content_change& write, byte_range = whole_file) const;
    [[nodiscard]] std::uint64_t recorded_size(const content_change& write, byte_range) const;
    [[nodiscard]] bool adds_block(const content_change& write, byte_range,
                                  std::set<std::uint64_t>& written) const;
    [[nodiscard]] bool has_new_block(const content_change& write, byte_range) const;

    // ---- disk_losses.cpp ----

    void lose(const std::vector<inode_number>& files, const change_set& metadata,
              change_number last, const keeper&);
    [[nodiscard]] fates ask(const std::vector<inode_number>& files, const change_set& metadata,
                            change_number last, const keeper&) const;
    [[nodiscard]] change_number before_withheld_barriers(change_number last, const fates&) const;
    void commit_at_loss(change_number last, const fates&);
    void store_expected(const std::vector<inode_number>& files, const fates&);
    [[nodiscard]] bool is_committed_before(change_number) const;
    [[nodiscard]] bool keeps_everything(const fates&) const;
    void keep_ext4(const std::vector<inode_number>& files, const fates&);
    void keep_blocks(inode_number file, const fates&);
    void keep_posix(const std::vector<inode_number>& files, const change_set& names, const fates&);
    void keep_sizes_and_data(const std::vector<inode_number>& files, const fates&);
    void keep_data(const content_change& write, const kept_sectors&,
                   std::span<const byte_range> freed);

    volume_rules rules_ = volume_rules::posix;
    std::map<inode_number, stored_inode> inodes_;
    std::map<change_number, journal_entry> journal_;
    /// The files with a queue, by its oldest change.
    std::map<change_number, inode_number> dirty_;
    /// ext4: the journal is expected up to this change.
    change_number expected_commit_ = 0;
    /// ext4: the barriers of await_writeback() that no flush of the device has followed.
    std::map<change_number, write_barrier> unflushed_;
    std::map<change_number, begun_flush> flushes_;  // ext4, by the last write that each covers
    bool trusts_timers_ = true;
    /// POSIX: the journal by directory and name, and its moves of directories to another parent.
    std::set<std::tuple<inode_number, std::string, change_number>> by_entry_;
    change_set moves_;
};

}  // namespace partita
