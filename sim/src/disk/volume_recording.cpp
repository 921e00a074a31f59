// The part of a volume that fills a file_recording.

#include <algorithm>
#include <climits>
#include <map>

#include "simulated_volume.hpp"

namespace partita {
namespace {

/// The number of bytes in the range that are in a hole of neither content.
std::uint64_t common_data_bytes(const sparse_content& one, const sparse_content& other,
                                byte_range range) {
    std::uint64_t count = 0;
    for (const content_extent& outer : one.extents(range)) {
        for (const content_extent& inner : other.extents({outer.offset, outer.end()}))
            count += inner.length;
    }
    return count;
}

}  // namespace

/// The copy of a volume that survives a power loss shares this with the original.
struct simulated_volume::recording_state {
    file_recording& recording;
    std::map<change_number, std::size_t> calls{};  ///< indices in the log
    /// The latest truncation of each file, unless it has reached the disk or is lost.
    std::map<inode_number, change_number> truncations{};
    std::optional<disk_operation> site{};  ///< of the current request, after the faults

    /// Null if the change has no site.
    [[nodiscard]] disk_call* settle(change_number change) {
        const auto it = calls.find(change);
        if (it == calls.end()) return nullptr;
        disk_call& call = recording.log.calls[it->second];
        if (const auto last = truncations.find(call.file);
            last != truncations.end() && last->second == change)
            truncations.erase(last);
        return &call;
    }

    void on_stored(change_number change, byte_range range) {
        disk_call* const call = settle(change);
        if (call == nullptr) return;
        call->is_stored = true;
        if (!call->stored.empty() && call->stored.back().end == range.begin) {
            call->stored.back().end = range.end;
        } else if (range.begin < range.end) {
            call->stored.push_back({range.begin, range.end});
        }
    }
};

void simulated_volume::attach(file_recording& recording) {
    if (recorded_) return;
    recorded_ = std::make_shared<recording_state>(recording_state{recording});
    durable_.on_stored = [state = recorded_](change_number change, byte_range range) {
        state->on_stored(change, range);
    };
}

file_recording* simulated_volume::recording() const {
    return recorded_ ? &recorded_->recording : nullptr;
}

void simulated_volume::record_site(const disk_operation& operation) { recorded_->site = operation; }

void simulated_volume::record_unsynced(change_number change) const {
    if (disk_call* const call = recorded_->settle(change))
        call->unsynced_at = recorded_->recording.events;
}

/// The world has just recorded the site and its fault.
void simulated_volume::record_damage(const volume_listing::entry& entry, const disk_operation& site,
                                     std::uint64_t old_size) {
    file_recording& recording = recorded_->recording;
    if (!recording.logged_nodes.contains(node_)) return;
    disk_call call{.node = node_,
                   .event = recording.events - 1,
                   .action = file_action::rest,
                   .label = label_of(site),
                   .path = path_of(entry.place),
                   .file = entry.inode,
                   .range = {site.bytes, old_size},
                   .old_size = old_size,
                   .fault = call_fault::truncated};
    if (site.lost) {
        call.fault = call_fault::reverted;
        call.range = {0, std::max(old_size, state_of(entry.inode).content.size())};
    } else if (site.error) {
        call.fault = call_fault::spoiled;
        call.range = {block_at(site.offset).begin, std::min(block_at(site.offset).end, old_size)};
    } else if (site.flipped && site.bytes != 0) {
        call.fault = call_fault::flipped;
        call.faulty_offset = *site.flipped / CHAR_BIT % site.bytes;
        call.range = {call.faulty_offset, call.faulty_offset + 1};
    }
    recording.log.calls.push_back(std::move(call));
}

std::string simulated_volume::path_of(const entry_name& entry) const {
    std::string path = absolute_path(entry);
    if (path + '/' == home_) return ".";
    return path.starts_with(home_) ? path.substr(home_.size()) : path;
}

std::string simulated_volume::path_of(inode_number inode) const {
    const auto it = inodes_.find(inode);
    if (inode == volume_root) return "/";
    if (it == inodes_.end()) return "an unchanged file or directory";
    return it->second.place.directory == 0 ? "an unnamed file" : path_of(it->second.place);
}

/// After a truncation, the file no longer uses the blocks that the disk still has.
std::uint64_t simulated_volume::durable_bytes_in(inode_number file, byte_range range) {
    if (range.begin == range.end || !inodes_.contains(file) ||
        recorded_->truncations.contains(file))
        return 0;
    return common_data_bytes(state_of(file).content, durable_.content_of(file), range);
}

std::optional<disk_call> simulated_volume::call_of(const volume_request::any& request) {
    using enum file_action;
    const auto of_name = [&](file_action action, const entry_name& entry, inode_number file) {
        return disk_call{.node = node_,
                         .action = action,
                         .path = path_of(entry),
                         .file = file,
                         .directory = entry.directory};
    };
    const auto of_content = [&](file_action action, inode_number file, byte_range range) {
        return disk_call{.node = node_,
                         .action = action,
                         .path = path_of(file),
                         .file = file,
                         .range = {range.begin, range.end},
                         .old_size = state_of(file).content.size(),
                         .durable_bytes = durable_bytes_in(file, range)};
    };
    if (const auto* const it = std::get_if<volume_request::create>(&request))
        return of_name(create, it->entry, 0);
    if (const auto* const it = std::get_if<volume_request::link>(&request))
        return of_name(link, it->entry, it->inode);
    if (const auto* const it = std::get_if<volume_request::remove>(&request)) {
        disk_call call = of_name(remove, it->entry, find(it->entry.directory, it->entry.name));
        call.durable_bytes = durable_bytes_in(call.file, whole_file);
        return call;
    }
    if (const auto* const it = std::get_if<volume_request::rename>(&request)) {
        disk_call call = of_name(rename, it->from, find(it->from.directory, it->from.name));
        call.new_path = path_of(it->to);
        call.directory = it->to.directory;
        if (!it->exchanges)
            call.durable_bytes = durable_bytes_in(find(it->to.directory, it->to.name), whole_file);
        return call;
    }
    if (const auto* const it = std::get_if<volume_request::write>(&request))
        return of_content(write, it->file, {it->offset, it->offset + it->bytes.size()});
    if (const auto* const it = std::get_if<volume_request::punch>(&request))
        return of_content(punch, it->file, {it->offset, it->offset + it->bytes});
    if (const auto* const it = std::get_if<volume_request::resize>(&request)) {
        const std::uint64_t size = state_of(it->file).content.size();
        return of_content(
            resize, it->file,
            {it->allocates ? size : std::min(size, it->size), std::max(size, it->size)});
    }
    if (const auto* const it = std::get_if<volume_request::sync>(&request))
        return of_content(sync, it->inode, {});
    const auto* const all = std::get_if<volume_request::sync_all>(&request);
    if (all != nullptr && all->is_site) return disk_call{.node = node_, .action = sync};
    return std::nullopt;
}

simulated_volume::outcome simulated_volume::record(const volume_request::any& request) {
    file_recording& recording = recorded_->recording;
    const bool is_logged = recording.logged_nodes.contains(node_) && !recording.is_full();
    // A site ages the changes too, but only after the durable bytes have been counted.
    if (std::holds_alternative<volume_request::write>(request) ||
        std::holds_alternative<volume_request::resize>(request))
        age();
    std::optional<disk_call> call = call_of(request);
    const std::uint64_t event = recording.events + 1;  // a site begins with its event
    const change_number earlier_change = last_change_;
    std::optional<call_origin> origin = std::exchange(recording.origin, std::nullopt);
    recorded_->site.reset();
    const outcome result = perform_any(request);
    if (!call || !recorded_->site) return result;

    const disk_operation& site = *recorded_->site;
    call->event = event;
    call->label = label_of(site);
    call->origin = std::move(origin);
    if (call->action == file_action::create) call->file = result.value_or(0);
    if (call->action == file_action::write && result && !site.lost)
        call->done_bytes = call->range.size() - *result;
    if (watcher_ == nullptr) {
        call->fault = call_fault::not_done;
    } else if (site.error && (!result || call->done_bytes < call->range.size())) {
        call->fault = site.error == disk_error::full ? call_fault::full : call_fault::failed;
    } else if (site.lost) {
        call->fault = call_fault::ignored;
    } else if (call->action == file_action::write && call->done_bytes < call->range.size()) {
        call->fault = call_fault::cut;
    } else if (site.flipped && call->done_bytes != 0) {
        call->fault = call_fault::flipped;
        call->faulty_offset = site.offset + *site.flipped / CHAR_BIT % call->done_bytes;
    } else if (call->action == file_action::write && site.offset != call->range.begin) {
        call->fault = call_fault::misdirected;
        call->faulty_offset = site.offset;
    }
    if (watcher_ != nullptr && last_change_ != earlier_change) {
        if (is_logged) recorded_->calls[last_change_] = recording.log.calls.size();
        if (is_logged && call->truncates()) recorded_->truncations[call->file] = last_change_;
        for (const added_sync& each : recording.added_syncs) {
            if (each.node == node_ && each.after == call->label && inodes_.contains(each.inode))
                complete({.inode = each.inode, .is_data_only = false, .last = last_change_});
        }
    }
    if (is_logged) recording.log.calls.push_back(std::move(*call));
    return result;
}

}  // namespace partita
