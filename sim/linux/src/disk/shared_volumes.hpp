#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/processes/container.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/container_records.hpp"

/// Volumes that several machines have. Each guest kernel keeps a copy, and the simulator only
/// passes the changes on; see docs/programs/images.md for what a power loss means.
namespace partita::detail {

class volume_member;

/// What the machines of one trial have changed in all such volumes.
class shared_volumes {
    friend class volume_member;

    struct change {
        protocol::shared_change header;
        std::string data;
        time_point time{};
        std::size_t boot = 0;  ///< of its sender, from 0
        bool is_lost = false;  ///< in a power loss
    };
    /// What outlives a power loss of a machine. The numbers are positions in `log_`.
    struct machine_state {
        std::size_t delivered = 0;
        std::size_t durable = 0;  ///< its disk has all changes before this one
        volume_member* member = nullptr;
        node_id node{};
        std::vector<std::optional<time_point>> boot_ends{};  ///< nothing for one that lasts
    };

    std::vector<change> log_;
    std::uint64_t bytes_ = 0;
    std::map<std::uint64_t, machine_state> machines_;  // by the number of the host
    std::set<std::uint32_t> on_disks_;                 // the volumes that a machine has on its disk
    // All changes before these positions are durable: in one of the other volumes, and in all.
    std::map<std::uint32_t, std::size_t> synced_;
    std::size_t all_synced_ = 0;
};

/// The part of one incarnation of a machine.
class volume_member {
   public:
    struct machine {
        node_id node;
        std::uint64_t host = 0;  ///< its number, from 1
        std::vector<container_mount> mounts;
        std::function<void()> wake;  ///< makes it run soon; called from another machine's event
        const clock_port* clock = nullptr;  ///< must outlive the member
    };

    volume_member(trial_resources&, machine);
    volume_member(const volume_member&) = delete;
    volume_member& operator=(const volume_member&) = delete;
    ~volume_member();

    /// A volume on this machine's disk whose changes by other machines the power loss before this
    /// incarnation may have undone, although those had synced them.
    [[nodiscard]] const std::optional<std::string>& doubtful_volume() const { return doubtful_; }

    /// Appends the changes that the guest kernel lacks.
    void take_records(std::string& records);
    [[nodiscard]] static bool accepts(const protocol::record&);
    void apply(const protocol::record&);
    /// All that the guest kernel has received or changed is durable now.
    void mark_durable();
    /// A program has called `sync` or `syncfs`.
    void note_sync_of_all() { volumes_->all_synced_ = volumes_->log_.size(); }

   private:
    [[nodiscard]] const container_mount* mount_of(std::uint32_t volume) const;
    [[nodiscard]] bool needs(std::size_t position) const;
    void adopt_former_number();
    using paths_by_volume = std::map<std::uint32_t, std::set<std::string>>;
    void recover(const shared_volumes::machine_state& before);
    [[nodiscard]] bool may_be_lost(const shared_volumes::change&) const;
    void lose_unsynced(std::uint32_t volume, paths_by_volume&);
    void append(const protocol::shared_change&, std::string_view data);

    trial_resources& resources_;
    std::shared_ptr<shared_volumes> volumes_;
    machine machine_;
    std::size_t boot_ = 0;              // how many incarnations have preceded this one
    std::size_t position_ = 0;          // of the next change to consider
    std::size_t boot_position_ = 0;     // of the first change during this incarnation
    std::size_t on_disk_position_ = 0;  // of the first change that no incarnation has received
    std::string requests_;              // to follow the changes that it lacks
    std::optional<std::string> doubtful_;
    bool awaits_changes_ = false;
    bool is_woken_ = false;
};

}  // namespace partita::detail
