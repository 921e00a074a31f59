#include "shared_volumes.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include "machine/guest_process.hpp"

namespace partita::detail {
namespace {

using protocol::shared_action;

bool changes_files(const protocol::shared_change& change) {
    return change.action <= shared_action::attributes;
}

bool is_on_own_disk(const container_mount& mount) {
    return mount.place == container_mount::storage::disk;
}

/// The paths whose names or content the change concerns.
std::vector<std::string> changed_paths(const protocol::shared_change& change,
                                       std::string_view data) {
    if (change.action >= shared_action::attributes) return {};
    std::vector<std::string> paths{take_text(data)};
    if (change.action == shared_action::link || change.action == shared_action::rename)
        paths.emplace_back(data);
    return paths;
}

bool has_ancestor_in(const std::set<std::string>& paths, std::string path) {
    while (!path.empty()) {
        path.resize(path.rfind('/'));
        if (paths.contains(path)) return true;
    }
    return false;
}

}  // namespace

volume_member::volume_member(trial_resources& resources, machine self)
    : resources_(resources), machine_(std::move(self)) {
    if (!resources.volumes) resources.volumes = std::make_shared<shared_volumes>();
    volumes_ = resources.volumes;
    boot_position_ = volumes_->log_.size();
    adopt_former_number();
    const auto [state, is_first] = volumes_->machines_.try_emplace(machine_.host);
    state->second.member = this;
    state->second.node = machine_.node;
    boot_ = state->second.boot_ends.size();
    state->second.boot_ends.emplace_back();
    for (const container_mount& each : machine_.mounts) {
        if (is_on_own_disk(each)) volumes_->on_disks_.insert(each.volume);
    }
    if (!is_first) recover(state->second);
}

/// A machine that has moved to another address has another number, but the same disk.
void volume_member::adopt_former_number() {
    auto& machines = volumes_->machines_;
    const auto former = std::ranges::find_if(machines, [&](const auto& it) {
        return it.second.node == machine_.node && it.first != machine_.host;
    });
    if (former == machines.end()) return;
    for (shared_volumes::change& each : volumes_->log_) {
        if (each.header.sender == former->first) each.header.sender = machine_.host;
    }
    auto entry = machines.extract(former);
    entry.key() = machine_.host;
    machines.insert(std::move(entry));
}

volume_member::~volume_member() {
    // A later incarnation may have changed the number already.
    for (auto& [host, state] : volumes_->machines_) {
        if (state.node != machine_.node) continue;
        state.boot_ends[boot_] = machine_.clock->now();
        if (state.member == this) state.member = nullptr;
    }
}

/// Whether its sender has lost power before ext4 would have committed it.
bool volume_member::may_be_lost(const shared_volumes::change& change) const {
    constexpr std::chrono::seconds commit_interval(5);
    const shared_volumes::machine_state& sender = volumes_->machines_.at(change.header.sender);
    const bool has_lost_power =
        change.boot + 1 < sender.boot_ends.size() || !resources_.is_up(sender.node);
    const time_point end = sender.boot_ends.at(change.boot).value_or(machine_.clock->now());
    return has_lost_power && end - change.time < commit_interval;
}

/// For a volume that is on no machine's disk. It goes back to an earlier state as a whole, which
/// any file system can do. A machine that still runs must not see its own changes undone.
void volume_member::lose_unsynced(std::uint32_t volume, paths_by_volume& paths) {
    const std::size_t durable = std::max(volumes_->synced_[volume], volumes_->all_synced_);
    for (std::size_t position = boot_position_; position-- > durable;) {
        shared_volumes::change& each = volumes_->log_[position];
        const std::vector<std::string> names = changed_paths(each.header, each.data);
        if (each.header.volume != volume || each.is_lost || names.empty()) continue;
        if (!may_be_lost(each)) break;
        each.is_lost = true;
        paths[volume].insert(names.begin(), names.end());
    }
    // What has survived is on the disk.
    volumes_->synced_[volume] = boot_position_;
}

/// The other machines have seen changes that this machine's disk may have lost. The guest kernel
/// therefore sends them the present state of each path that has changed since it was last durable.
void volume_member::recover(const shared_volumes::machine_state& before) {
    on_disk_position_ = before.delivered;
    paths_by_volume paths;
    for (const container_mount& each : machine_.mounts) {
        if (each.volume != 0 && !volumes_->on_disks_.contains(each.volume))
            lose_unsynced(each.volume, paths);
    }
    for (std::size_t position = before.durable; position < boot_position_; ++position) {
        const protocol::shared_change& change = volumes_->log_[position].header;
        const container_mount* const mount = mount_of(change.volume);
        if (mount == nullptr || !is_on_own_disk(*mount)) continue;
        if (change.sender != machine_.host && changes_files(change) && position < before.delivered)
            doubtful_ = mount->path;
        for (std::string& each : changed_paths(change, volumes_->log_[position].data))
            paths[change.volume].insert(std::move(each));
    }
    for (const auto& [volume, names] : paths) {
        for (const std::string& each : names) {
            if (has_ancestor_in(names, each)) continue;
            protocol::append_record(
                requests_, protocol::shared_change{shared_action::publish, volume}, each + '\0');
        }
    }
    append({.action = shared_action::unlock_all, .sender = machine_.host}, {"\0", 1});
}

const container_mount* volume_member::mount_of(std::uint32_t volume) const {
    const auto mount = std::ranges::find(machine_.mounts, volume, &container_mount::volume);
    return volume == 0 || mount == machine_.mounts.end() ? nullptr : &*mount;
}

bool volume_member::needs(std::size_t position) const {
    const protocol::shared_change& change = volumes_->log_[position].header;
    const bool is_own = change.sender == machine_.host;
    if (change.action == shared_action::unlock_all) return !is_own;
    const container_mount* const mount = mount_of(change.volume);
    if (mount == nullptr || volumes_->log_[position].is_lost) return false;
    // A copy in memory is made again from all changes, including those of earlier incarnations.
    if (!is_on_own_disk(*mount)) return !is_own || position < boot_position_;
    return !is_own && (position >= on_disk_position_ || change.action == shared_action::locks);
}

void volume_member::take_records(std::string& records) {
    is_woken_ = false;
    for (; position_ < volumes_->log_.size(); ++position_) {
        const shared_volumes::change& each = volumes_->log_[position_];
        if (needs(position_)) protocol::append_record(records, each.header, each.data);
    }
    volumes_->machines_.at(machine_.host).delivered = position_;
    records += std::exchange(requests_, {});
}

bool volume_member::accepts(const protocol::record& next) {
    return next.is<protocol::shared_change>() || next.is<protocol::await_shared_changes>();
}

void volume_member::apply(const protocol::record& next) {
    if (next.is<protocol::await_shared_changes>()) {
        awaits_changes_ = true;
    } else if (resources_.is_up(machine_.node)) {
        const auto change = next.as<protocol::shared_change>();
        if (change.action != shared_action::sync) return append(change, next.data);
        volumes_->synced_[change.volume] = volumes_->log_.size();
    }
}

void volume_member::append(const protocol::shared_change& change, std::string_view data) {
    constexpr std::uint64_t bytes_max = std::uint64_t{1} << 30;
    volumes_->bytes_ += sizeof change + data.size();
    if (volumes_->bytes_ > bytes_max)
        cannot_simulate("shared volume: the machines have written more than 1 GiB to such volumes");
    volumes_->log_.push_back({change, std::string(data), machine_.clock->now(), boot_});
    for (const auto& [host, state] : volumes_->machines_) {
        volume_member* const other = state.member;
        if (other == nullptr || other->is_woken_ || !other->needs(volumes_->log_.size() - 1) ||
            !resources_.is_up(other->machine_.node))
            continue;
        // The others learn of it when they next run, and cannot notice that.
        const container_mount* const mount = other->mount_of(change.volume);
        other->is_woken_ = other->awaits_changes_ ||
                           (mount != nullptr && is_on_own_disk(*mount) && changes_files(change));
        if (other->is_woken_) other->machine_.wake();
    }
}

void volume_member::mark_durable() {
    // Its own changes follow what it has received, unless another machine has run since.
    std::size_t end = position_;
    while (end < volumes_->log_.size() && !needs(end)) ++end;
    volumes_->machines_.at(machine_.host).durable = end;
    note_sync_of_all();
}

}  // namespace partita::detail
