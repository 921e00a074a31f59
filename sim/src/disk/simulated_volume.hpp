#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/block_volume.hpp>
#include <partita/runtime/file_log.hpp>

#include "durable_disk.hpp"

namespace partita {

/// The directory of file_port. It is a second root, which programs do not see.
inline constexpr inode_number flat_directory = volume_root + 1;

/// The files of a simulated node as its programs and actors see them. Each change passes a site,
/// becomes visible, and is then left to the durable_disk.
class simulated_volume final : public volume_port,
                               public recorded_volume,
                               public detail::block_volume {
   public:
    /// The watcher must outlive this.
    simulated_volume(node_id, const disk_watcher&);

    void mount(volume_rules, const clock_port&, std::string_view home) override;
    [[nodiscard]] bool is_blank() const override { return last_inode_ == flat_directory; }
    [[nodiscard]] volume_listing list() const override;
    void read(inode_number file, const content_reader&) const override;
    disk_result<inode_number> submit(const volume_request::any&) override;
    void discard_files(const std::vector<std::string>& kept_paths) override;

    disk_result<inode_number> submit_block(const volume_request::any&,
                                           detail::shared_block) override;
    void read_blocks(inode_number file, const part_reader&) const override;

    void attach(file_recording&) override;
    [[nodiscard]] file_recording* recording() const override;

    /// An inode that does not exist is empty.
    [[nodiscard]] const inode_state& state_of(inode_number) const;
    /// Returns 0 if there is no such entry.
    [[nodiscard]] inode_number find(inode_number directory, std::string_view name) const;
    /// All below volume_root by the label of its path, except adopted directories.
    [[nodiscard]] const directory_entries& labelled_inodes() const;

    [[nodiscard]] duration take_delay() override { return std::exchange(delay_, {}); }

    /// Simulates a power loss: discards unsynced changes, except those that the watcher keeps.
    /// The watcher may then damage the files that have survived.
    void lose_unsynced();
    void lose_unsynced(const durable_disk::keeper&);
    /// Stops notifying the watcher.
    void abandon() {
        watcher_ = nullptr;
        durable_.on_stored = nullptr;
    }

    // For the states of a crash test.

    using request_tap = std::function<void(const volume_request::any&)>;
    /// Receives each later request before it is performed.
    void set_tap(request_tap tap) { tap_ = std::move(tap); }
    /// A copy without a tap or a recording. The arguments must outlive it, or be null.
    [[nodiscard]] simulated_volume copy_for(const disk_watcher*, const clock_port*) const;
    /// Becomes the other volume, but keeps its node and its watcher.
    void take_files(simulated_volume other);
    /// Null unless it is mounted.
    [[nodiscard]] const clock_port* clock() const { return clock_; }
    [[nodiscard]] const durable_disk& durable() const { return durable_; }
    void distrust_timers() { durable_.distrust_timers(); }
    /// Relative to the home, if it is below that.
    [[nodiscard]] std::string path_of(inode_number) const;
    [[nodiscard]] inode_number directory_of(inode_number inode) const {
        return inodes_.at(inode).place.directory;
    }
    /// An unsynced change as the watcher sees it.
    [[nodiscard]] disk_operation operation_of(const durable_disk::unsynced_change&) const;

   private:
    using outcome = disk_result<inode_number>;
    struct visible_inode {
        inode_state state;
        entry_name place{};       ///< its entry; of a file with several, the latest
        std::uint32_t label = 0;  ///< of its sites
        std::optional<std::uint64_t> unreadable{};  ///< see volume_listing
    };
    struct site_label {
        std::string text;
        std::array<std::uint64_t, disk_verb_count> counts{};
    };
    /// A sync that has passed its site.
    struct begun_sync {
        std::optional<inode_number> inode;  ///< none: the whole volume
        bool is_data_only = false;
        change_number last = 0;  ///< changes made during the sync stay unsynced
        byte_range range = whole_file;
    };
    /// An operation that has passed its site.
    struct passed_site {
        disk_operation operation;
        std::uint32_t label = 0;

        [[nodiscard]] bool takes_effect() const { return !operation.error && !operation.lost; }
        /// The result of a request that has no inode to return.
        [[nodiscard]] outcome result() const;
    };

    struct recording_state;

    outcome perform_any(const volume_request::any&);
    outcome perform(const volume_request::create&);
    outcome perform(const volume_request::link&);
    outcome perform(const volume_request::remove&);
    outcome perform(const volume_request::rename&);
    outcome perform(const volume_request::write&);
    outcome perform(const volume_request::resize&);
    outcome perform(const volume_request::punch&);
    outcome perform(const volume_request::sync&);
    outcome perform(const volume_request::sync_all&);
    outcome perform(const volume_request::finish_sync&);
    outcome perform(const volume_request::write_out&);
    outcome perform(const volume_request::adopt&);
    outcome perform(const volume_request::fill&);
    outcome perform(const volume_request::set_attributes&);
    outcome perform(const volume_request::set_extended&);
    outcome perform(const volume_request::close&);
    outcome perform(const volume_request::release&);
    outcome perform(const volume_request::check_space&);
    outcome perform(const volume_request::preallocate&);

    /// Other actors may use the disk, and the node may crash, before this returns.
    [[nodiscard]] passed_site pass_site(disk_verb, std::uint32_t label, byte_range);
    [[nodiscard]] durable_disk::keeper keeper() const;
    void age();
    [[nodiscard]] change_header next_change();
    [[nodiscard]] change_header next_change(const passed_site&, std::int64_t time);
    [[nodiscard]] change_header next_change(disk_verb, inode_number);
    inode_number add_inode(inode_state, std::uint32_t label);
    void change_name(name_change);
    void change_attributes(attribute_change);
    void clear(inode_number file, byte_range part, std::int64_t time);
    void clear_zeroed_blocks(inode_number file, byte_range written, std::int64_t time);
    void clear_partial_blocks(inode_number file, byte_range, std::int64_t time);

    [[nodiscard]] bool is_directory(inode_number inode) const {
        return state_of(inode).description.is_directory;
    }
    [[nodiscard]] std::vector<volume_listing::entry> all_entries() const;
    /// Returns the result of its request.
    outcome begin(const begun_sync&, bool is_deferred);
    void complete(const begun_sync&);

    [[nodiscard]] std::string absolute_path(const entry_name&) const;
    [[nodiscard]] std::string label_text(const entry_name&, bool of_directory) const;
    [[nodiscard]] std::uint32_t label_index(std::string_view text);
    [[nodiscard]] std::uint32_t label_of_file(inode_number, std::string_view preferred);

    // In damage_at_rest.cpp.
    /// Takes the copies that a fault can bring back.
    void keep_older_copies();
    /// `labels` are those of the files' other sites.
    void damage_files(const std::map<inode_number, std::uint32_t>& labels);
    void damage_file(const volume_listing::entry&, std::uint32_t label);

    // In volume_recording.cpp. They require an attached recording.
    outcome record(const volume_request::any&);
    void record_site(const disk_operation&);
    void record_unsynced(change_number) const;
    void record_damage(const volume_listing::entry&, const disk_operation&, std::uint64_t old_size);
    /// Describes a request before it is performed. Returns nullopt unless it is a site.
    [[nodiscard]] std::optional<disk_call> call_of(const volume_request::any&);
    [[nodiscard]] std::uint64_t durable_bytes_in(inode_number file, byte_range);
    [[nodiscard]] std::string path_of(const entry_name&) const;

    node_id node_;
    const disk_watcher* watcher_;
    const clock_port* clock_ = nullptr;  // null unless mounted
    request_tap tap_;                    // may be null
    detail::shared_block block_;         // of the last submit_block(); may be null
    std::string home_;                   // ends in `/`
    std::map<inode_number, visible_inode> inodes_;
    durable_disk durable_;
    std::vector<std::string> origins_;
    inode_number last_inode_ = 0;
    change_number last_change_ = 0;
    std::map<std::uint64_t, begun_sync> deferred_syncs_;
    std::uint64_t last_sync_ = 0;
    duration delay_{0};
    std::deque<site_label> labels_;  // operations refer to the texts while labels are added
    std::map<std::string, std::uint32_t, std::less<>> label_indices_;
    mutable std::optional<directory_entries> labelled_;  // a cache
    /// By absolute path: the files at the last boot, or at the end of the set-up. May be null.
    std::shared_ptr<const std::map<std::string, sparse_content>> older_copies_;
    std::shared_ptr<recording_state> recorded_;  // null unless a recording is attached
};

}  // namespace partita
