#include "shared_volumes.hpp"

#include <algorithm>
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
    const auto [state, is_first] = volumes_->machines_.try_emplace(machine_.host);
    state->second.member = this;
    if (!is_first) recover(state->second);
}

volume_member::~volume_member() {
    volume_member*& current = volumes_->machines_.at(machine_.host).member;
    if (current == this) current = nullptr;
}

/// The other machines have seen changes that this machine's disk may have lost. The guest kernel
/// therefore sends them the present state of each path that has changed since it was last durable.
void volume_member::recover(const shared_volumes::machine_state& before) {
    on_disk_position_ = before.delivered;
    std::map<std::uint32_t, std::set<std::string>> paths;  // by volume
    for (std::size_t position = before.durable; position < boot_position_; ++position) {
        const auto& [change, data] = volumes_->log_[position];
        const container_mount* const mount = mount_of(change.volume);
        if (mount == nullptr || !is_on_own_disk(*mount)) continue;
        if (change.sender != machine_.host && changes_files(change) && position < before.delivered)
            doubtful_ = mount->path;
        for (std::string& each : changed_paths(change, data))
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
    if (mount == nullptr) return false;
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
        append(next.as<protocol::shared_change>(), next.data);
    }
}

void volume_member::append(const protocol::shared_change& change, std::string_view data) {
    constexpr std::uint64_t bytes_max = std::uint64_t{1} << 30;
    volumes_->bytes_ += sizeof change + data.size();
    if (volumes_->bytes_ > bytes_max)
        cannot_simulate("shared volume: the machines have written more than 1 GiB to such volumes");
    volumes_->log_.push_back({change, std::string(data)});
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
}

}  // namespace partita::detail
