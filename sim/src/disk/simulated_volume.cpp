#include "simulated_volume.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <partita/runtime/ports.hpp>
#include <partita/runtime/space_probe.hpp>

namespace partita {
namespace {

constexpr std::string_view directory_label = ".";
/// No name has this label, because `%` in a name is doubled.
constexpr std::string_view unnamed_label = "%unnamed";

}  // namespace

simulated_volume::simulated_volume(node_id node, const disk_watcher& watcher)
    : node_(node), watcher_(&watcher) {
    const std::uint32_t label = label_index(directory_label);
    while (last_inode_ < flat_directory) add_inode({.description = {.is_directory = true}}, label);
}

void simulated_volume::mount(volume_rules rules, const clock_port& clock, std::string_view home) {
    durable_.follow(rules);
    clock_ = &clock;
    home_ = home;
    if (!home_.ends_with('/')) home_ += '/';
    labelled_.reset();
    for (const auto& [place, inode] : all_entries())
        inodes_.at(inode).label = label_index(label_text(place, is_directory(inode)));
    keep_older_copies();
}

void simulated_volume::lose_unsynced() {
    std::map<inode_number, std::uint32_t> labels;
    for (const auto& [number, inode] : inodes_)
        labels.emplace_hint(labels.end(), number, inode.label);
    lose_unsynced(keeper());
    damage_files(labels);
}

void simulated_volume::lose_unsynced(const durable_disk::keeper& keep) {
    age();
    clock_ = nullptr;
    deferred_syncs_.clear();
    delay_ = {};
    inodes_.clear();
    labelled_.reset();
    constexpr std::array roots{volume_root, flat_directory};
    for (auto& [number, state] : durable_.crash(roots, keep))
        inodes_.emplace_hint(inodes_.end(), number, visible_inode{.state = std::move(state)});
    for (const auto& [place, inode] : all_entries()) inodes_.at(inode).place = place;
}

void simulated_volume::discard_files(const std::vector<std::string>& kept_paths) {
    const auto is_within = [](const std::string& path, const std::string& directory) {
        return path == directory || path.starts_with(directory + "/");
    };
    // The directories above a kept path stay too, but without their other entries.
    const auto stays = [&](const std::string& path) {
        return std::ranges::any_of(kept_paths, [&](const std::string& it) {
            return is_within(path, it) || is_within(it, path);
        });
    };
    std::vector<volume_listing::entry> removed = all_entries();
    std::erase_if(removed, [&](const auto& it) { return stays(absolute_path(it.place)); });
    // A directory must be empty when it is removed.
    std::ranges::reverse(removed);
    for (const auto& [place, inode] : removed)
        change_name({.header = next_change(), .from = place, .inode = inode});
    std::erase_if(origins_, [&](const std::string& it) { return !stays(it); });
    deferred_syncs_.clear();
    complete({std::nullopt, false, last_change_});
}

simulated_volume simulated_volume::copy_for(const disk_watcher* watcher,
                                            const clock_port* clock) const {
    simulated_volume copy = *this;
    copy.watcher_ = watcher;
    copy.clock_ = clock;
    copy.tap_ = nullptr;
    copy.recorded_ = nullptr;
    copy.durable_.on_stored = nullptr;
    return copy;
}

void simulated_volume::take_files(simulated_volume other) {
    other.node_ = node_;
    other.watcher_ = watcher_;
    *this = std::move(other);
}

// ---- reading -----------------------------------------------------------------------------------

const inode_state& simulated_volume::state_of(inode_number inode) const {
    static const inode_state missing;
    const auto it = inodes_.find(inode);
    return it == inodes_.end() ? missing : it->second.state;
}

inode_number simulated_volume::find(inode_number directory, std::string_view name) const {
    const directory_entries& entries = state_of(directory).entries;
    const auto it = entries.find(name);
    return it == entries.end() ? 0 : it->second;
}

std::vector<volume_listing::entry> simulated_volume::all_entries() const {
    std::vector<volume_listing::entry> entries;
    const auto add_children = [&](inode_number directory) {
        for (const auto& [name, inode] : state_of(directory).entries)
            entries.push_back({{directory, name}, inode});
    };
    add_children(volume_root);
    for (std::size_t index = 0; index < entries.size(); ++index) add_children(entries[index].inode);
    return entries;
}

volume_listing simulated_volume::list() const {
    volume_listing listing{.inodes = {}, .entries = all_entries(), .origins = origins_};
    std::set<inode_number> listed;
    for (const auto& [place, inode] : listing.entries) {
        const inode_state& state = state_of(inode);
        if (listed.insert(inode).second)
            listing.inodes.push_back(
                {inode, state.content.size(), state.description, inodes_.at(inode).unreadable});
    }
    return listing;
}

void simulated_volume::read(inode_number file, const content_reader& reader) const {
    read_blocks(file, [&](std::uint64_t offset, const detail::block_part& part) {
        reader(offset, part.bytes);
    });
}

/// Trials share a machine only while it gets the same parts. So these must not depend on the
/// extents, which are joined wherever their blocks happen to be neighbours in memory.
void simulated_volume::read_blocks(inode_number file, const part_reader& reader) const {
    constexpr std::uint64_t part_bytes_max = 64 << 10;
    const sparse_content& content = state_of(file).content;
    std::uint64_t begin = 0;
    std::string collected;  // from `begin` on
    const auto pass_collected = [&] {
        if (!collected.empty()) reader(begin, {collected, nullptr});
        collected.clear();
    };
    for (const content_extent& each : content.extents({0, content.size()})) {
        if (each.offset != begin + collected.size()) pass_collected();
        for (std::uint64_t offset = each.offset; offset < each.end();) {
            const std::string_view piece =
                each.bytes().substr(offset - each.offset, part_bytes_max - offset % part_bytes_max);
            if (collected.empty()) begin = offset;
            if (piece.size() == part_bytes_max) {
                reader(offset, {piece, each.block});
            } else {
                collected += piece;
            }
            offset += piece.size();
            if (offset % part_bytes_max == 0) pass_collected();
        }
    }
    pass_collected();
}

// ---- sites -------------------------------------------------------------------------------------

simulated_volume::outcome simulated_volume::passed_site::result() const {
    if (operation.error) return tl::unexpected(*operation.error);
    return 0;
}

simulated_volume::passed_site simulated_volume::pass_site(disk_verb verb, std::uint32_t label,
                                                          byte_range range) {
    site_label& name = labels_[label];
    passed_site site{.operation = {.verb = verb,
                                   .file = name.text,
                                   .ordinal = ++name.counts.at(static_cast<std::size_t>(verb)),
                                   .offset = range.begin,
                                   .bytes = range.end - range.begin,
                                   .awaited = clock_ == nullptr},
                     .label = label};
    if (watcher_ != nullptr && *watcher_) (*watcher_)(node_, site.operation);
    if (recorded_) record_site(site.operation);
    if (!site.operation.awaited) delay_ += site.operation.delay;
    age();
    return site;
}

disk_operation simulated_volume::operation_of(const durable_disk::unsynced_change& change) const {
    return {.verb = change.header.verb,
            .file = labels_[change.header.label].text,
            .ordinal = change.header.ordinal,
            .offset = change.written.begin,
            .bytes = change.written.end - change.written.begin,
            .unsynced = true,
            .is_expected = change.is_expected};
}

durable_disk::keeper simulated_volume::keeper() const {
    return [this](const durable_disk::unsynced_change& change) -> durable_disk::fate {
        disk_operation operation = operation_of(change);
        const bool is_recorded = recorded_ && watcher_ != nullptr;
        if (is_recorded && !change.is_expected) record_unsynced(change.header.number);
        if (watcher_ != nullptr && *watcher_) (*watcher_)(node_, operation);
        if (is_recorded && change.is_expected && operation.withheld)
            record_unsynced(change.header.number);
        return {.sectors = std::move(operation.kept),
                .data = std::move(operation.kept_data),
                .size = operation.kept_size,
                .is_withheld = operation.withheld};
    };
}

void simulated_volume::age() {
    if (clock_ != nullptr) durable_.age(clock_->now());
}

change_header simulated_volume::next_change() {
    return {.number = ++last_change_, .made_at = clock_ == nullptr ? time_point{} : clock_->now()};
}

change_header simulated_volume::next_change(const passed_site& site, std::int64_t time) {
    change_header header = next_change();
    header.time = time;
    header.ordinal = site.operation.ordinal;
    header.label = site.label;
    header.verb = site.operation.verb;
    return header;
}

disk_result<inode_number> simulated_volume::submit(const volume_request::any& request) {
    if (tap_) tap_(request);
    return recorded_ && watcher_ != nullptr ? record(request) : perform_any(request);
}

disk_result<inode_number> simulated_volume::submit_block(const volume_request::any& request,
                                                         detail::shared_block block) {
    block_ = std::move(block);
    return submit(request);
}

simulated_volume::outcome simulated_volume::perform_any(const volume_request::any& request) {
    return std::visit([&](const auto& it) { return this->perform(it); }, request);
}

// ---- names -------------------------------------------------------------------------------------

inode_number simulated_volume::add_inode(inode_state state, std::uint32_t label) {
    durable_.add(++last_inode_, state);
    inodes_.emplace(last_inode_, visible_inode{.state = std::move(state), .label = label});
    return last_inode_;
}

void simulated_volume::change_name(name_change change) {
    const auto set_entry = [&](const entry_name& entry, inode_number inode) {
        if (entry.directory == 0) return;
        inode_state& directory = inodes_.at(entry.directory).state;
        directory.touch(change.header);
        if (inode == 0) {
            directory.entries.erase(entry.name);
            return;
        }
        directory.entries.insert_or_assign(entry.name, inode);
        inodes_.at(inode).place = entry;
    };
    set_entry(change.from, change.exchanged);
    set_entry(change.to, change.inode);
    inodes_.at(change.inode).state.description.attributes.change_time = change.header.time;
    change.is_of_directory = is_directory(change.inode) || is_directory(change.exchanged);
    labelled_.reset();
    durable_.record(std::move(change));
}

simulated_volume::outcome simulated_volume::perform(const volume_request::create& request) {
    const auto& [entry, description, is_unnamed] = request;
    std::string text = label_text(entry, description.is_directory);
    if (is_unnamed) text += unnamed_label;
    const passed_site site = pass_site(disk_verb::create, label_index(text), {});
    if (!site.result()) return site.result();
    const inode_number existing = is_unnamed ? 0 : find(entry.directory, entry.name);
    if (existing != 0) return existing;
    if (site.operation.lost) return tl::unexpected(disk_error::not_found);
    const inode_number inode = add_inode({.description = description}, site.label);
    if (!is_unnamed) {
        change_name({.header = next_change(site, description.attributes.change_time),
                     .to = entry,
                     .inode = inode,
                     .creates = true});
    }
    return inode;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::link& request) {
    const std::uint32_t label = label_index(label_text(request.entry, false));
    const passed_site site = pass_site(disk_verb::create, label, {});
    if (!site.takes_effect()) return site.result();
    change_name(
        {.header = next_change(site, request.time), .to = request.entry, .inode = request.inode});
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::remove& request) {
    const entry_name& entry = request.entry;
    const inode_number inode = find(entry.directory, entry.name);
    if (inode == 0) return tl::unexpected(disk_error::not_found);
    const std::uint32_t label = label_index(label_text(entry, is_directory(inode)));
    const passed_site site = pass_site(disk_verb::remove, label, {});
    if (!site.takes_effect()) return site.result();
    if (find(entry.directory, entry.name) != inode) return tl::unexpected(disk_error::not_found);
    change_name({.header = next_change(site, request.time), .from = entry, .inode = inode});
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::rename& request) {
    const auto& [from, to, time, exchanges] = request;
    const inode_number inode = find(from.directory, from.name);
    if (inode == 0) return tl::unexpected(disk_error::not_found);
    const std::uint32_t label = label_index(label_text(from, is_directory(inode)));
    const passed_site site = pass_site(disk_verb::rename, label, {});
    if (!site.takes_effect()) return site.result();
    if (find(from.directory, from.name) != inode) return tl::unexpected(disk_error::not_found);
    const inode_number other = find(to.directory, to.name);
    change_name({.header = next_change(site, time),
                 .from = from,
                 .to = to,
                 .inode = inode,
                 .exchanged = exchanges ? other : 0,
                 .replaces = !exchanges && other != 0});
    return 0;
}

// ---- syncs -------------------------------------------------------------------------------------

simulated_volume::outcome simulated_volume::perform(const volume_request::sync& request) {
    const std::uint32_t label = request.inode == 0 || is_directory(request.inode)
                                    ? label_index(directory_label)
                                    : label_of_file(request.inode, request.label);
    const change_number last = last_change_;
    const passed_site site = pass_site(disk_verb::sync, label, {});
    if (site.operation.lost) return 0;
    const begun_sync sync{.inode = request.inode,
                          .is_data_only = request.is_data_only,
                          .last = last,
                          .range = {request.begin, request.end}};
    if (!site.operation.error) return begin(sync, request.is_deferred);
    durable_.fail_sync(request.inode, last, keeper());
    return site.result();
}

simulated_volume::outcome simulated_volume::perform(const volume_request::sync_all& request) {
    const change_number last = last_change_;
    const passed_site site = request.is_site
                                 ? pass_site(disk_verb::sync, label_index(directory_label), {})
                                 : passed_site{};
    if (site.operation.lost) return 0;
    if (!request.is_site && !request.is_deferred) {
        const bool has_changes = durable_.has_changes();
        complete({std::nullopt, false, last});
        keep_older_copies();
        return has_changes ? 1 : 0;
    }
    if (!site.operation.error) return begin({std::nullopt, false, last}, request.is_deferred);
    durable_.fail_sync_all(last, keeper());
    return site.result();
}

simulated_volume::outcome simulated_volume::begin(const begun_sync& sync, bool is_deferred) {
    if (!is_deferred) {
        complete(sync);
        return 0;
    }
    deferred_syncs_.emplace(++last_sync_, sync);
    return last_sync_;
}

void simulated_volume::complete(const begun_sync& sync) {
    if (!sync.inode) return durable_.sync_all(sync.last);
    durable_.sync(*sync.inode, sync.is_data_only, sync.range, sync.last);
}

simulated_volume::outcome simulated_volume::perform(const volume_request::finish_sync& request) {
    age();
    const auto entry = deferred_syncs_.extract(request.number);
    if (entry.empty()) return 0;
    // The file may have been released in the meantime.
    const inode_number inode = entry.mapped().inode.value_or(0);
    if (inode == 0 || inodes_.contains(inode)) complete(entry.mapped());
    return 0;
}

// ---- requests without a site -------------------------------------------------------------------

simulated_volume::outcome simulated_volume::perform(const volume_request::adopt& request) {
    const entry_name& entry = request.entry;
    inode_state state{.description = request.description};
    state.content.resize(request.size);
    const std::uint32_t label = label_index(label_text(entry, state.description.is_directory));
    const inode_number inode = add_inode(std::move(state), label);
    inodes_.at(inode).place = entry;
    inodes_.at(entry.directory).state.entries.insert_or_assign(entry.name, inode);
    durable_.adopt_entry(entry, inode);
    origins_.push_back(request.origin);
    labelled_.reset();
    return inode;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::fill& request) {
    const byte_range range{request.offset, request.offset + request.bytes.size()};
    sparse_content& content = inodes_.at(request.file).state.content;
    content.write(request.offset, request.bytes, block_);
    durable_.content_of(request.file).assign(range, content.extents(range));
    return 0;
}

/// A change whose site is passed only at a power loss.
change_header simulated_volume::next_change(disk_verb verb, inode_number inode) {
    change_header header = next_change();
    header.verb = verb;
    header.label = inodes_.at(inode).label;
    header.ordinal = ++labels_[header.label].counts.at(static_cast<std::size_t>(verb));
    return header;
}

void simulated_volume::change_attributes(attribute_change change) {
    age();
    inodes_.at(change.inode).state.apply(change);
    durable_.record(std::move(change));
}

simulated_volume::outcome simulated_volume::perform(const volume_request::set_attributes& request) {
    const file_attributes& old = state_of(request.inode).description.attributes;
    const file_attributes& next = request.attributes;
    const bool has_site = next.mode != old.mode || next.user != old.user || next.group != old.group;
    change_attributes({has_site ? next_change(disk_verb::attributes, request.inode) : next_change(),
                       request.inode, next});
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::set_extended& request) {
    change_attributes({next_change(disk_verb::attributes, request.inode), request.inode,
                       std::string(request.extended)});
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::close& request) {
    durable_.record_close(next_change(), request.file);
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::write_out& request) {
    age();
    const byte_range range{request.offset, request.offset + request.bytes};
    if (request.is_direct) durable_.record_direct(request.file, range);
    if (request.starts) durable_.start_writeback(request.file, range);
    if (request.waits) durable_.await_writeback(next_change(), request.file, range);
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::preallocate& request) {
    durable_.record_preallocation(request.file, request.end);
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::check_space&) {
    disk_operation probe = space_probe();
    if (watcher_ != nullptr && *watcher_) (*watcher_)(node_, probe);
    if (probe.error == disk_error::full) return tl::unexpected(disk_error::full);
    return 0;
}

simulated_volume::outcome simulated_volume::perform(const volume_request::release& request) {
    if (inodes_.erase(request.inode) != 0) durable_.release(request.inode);
    return 0;
}

}  // namespace partita
