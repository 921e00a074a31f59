#include "disk.hpp"

#include <protocol/file_use_records.hpp>

#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../tasks/crash_points.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/scheduler.hpp"
#include "content.hpp"
#include "mounts.hpp"
#include "shared_volumes.hpp"
#include "stores.hpp"

namespace partita::guest::tree {
namespace {

constexpr long adoption_piece_bytes = 1 << 16;

/// The inodes of the boot by number, and the entries of its directories. Entries arrive in any
/// order, so a directory may get its children before it gets its name.
struct restoration {
    std::map<std::uint64_t, inode_pointer> unnamed;
    std::map<std::uint64_t, inode*> inodes;
    std::map<std::uint64_t, std::weak_ptr<directory_entry>> directories;
    std::map<std::uint64_t, entry_pointer> unnamed_directories;
};
constinit shared_state<restoration> restored;

/// Copies an image's content to its own inode. Pieces with only zeros become holes.
void copy_content(inode& node, const real_file& source) {
    drop_content(node);
    std::string piece(adoption_piece_bytes, '\0');
    for (long offset = 0; offset < node.size; offset += adoption_piece_bytes) {
        const long wanted = std::min(adoption_piece_bytes, node.size - offset);
        const long count = real(SYS_pread64, *source, piece.data(), wanted, offset);
        if (count <= 0) break;
        const std::string_view bytes(piece.data(), as<std::size_t>(count));
        if (bytes.find_first_not_of('\0') == std::string_view::npos) continue;
        if (node.is_on_disk()) {
            send(protocol::file_content{node.number, as<std::uint64_t>(offset)}, bytes);
        } else {
            open_content(node);
            node.content->write(bytes, offset);
        }
    }
}

/// Requires: its directory is adopted.
long adopt_one(inode& node) {
    std::shared_ptr<real_file> source;
    if (node.is_regular() && !node.origin.empty()) {
        TRY(open_content(node));
        source = node.content;
    }
    if (node.shared_mappings > 0)
        missing(row_family::call, SYS_openat, "a change to a mapped file of the real machine", 0);
    const protocol::adopt record{node.origin_directory ? node.origin_directory->number : 0,
                                 as<std::uint64_t>(node.size), node.attributes};
    const std::string data =
        node.is_link() ? join_data(node.origin, node.link_target) : node.origin;
    node.take_number(as<std::uint64_t>(TRY(node.system.store_new(record, data))));
    if (source) copy_content(node, *source);
    // As on overlayfs, a change separates the file from its other names.
    if (std::exchange(node.other_names, 0) != 0) node.serial = serial_of_own(node.number);
    if (!node.extended.empty()) store_extended(node);
    if (node.origin_directory) hide_image(node.origin);
    node.origin_directory.reset();
    if (!node.is_directory()) node.origin.clear();
    return 0;
}

void restore(const protocol::restore_inode& record, std::string_view data) {
    file_system& disk = root_entry()->node->system;
    const bool has_origin = S_ISDIR(record.attributes.mode) && !data.empty();
    const inode_pointer node =
        has_origin ? disk.make_image(std::string(data), record.attributes)
                   : std::make_shared<inode>(disk, record.attributes, serial_of_own(record.inode));
    if (node->is_link()) node->link_target = data;
    if (has_origin) node->mount = mount_at(data);
    if (node->is_regular()) {
        node->size = as<long>(record.size);
        node->pages.add(0, node->size);
        node->has_unknown_holes = node->size > 0;
    }
    node->take_number(record.inode);
    restored->inodes[record.inode] = node.get();
    if (!node->is_directory()) {
        restored->unnamed[record.inode] = node;
        return;
    }
    auto entry = std::make_shared<directory_entry>();
    entry->node = node;
    restored->directories[record.inode] = entry;
    restored->unnamed_directories[record.inode] = std::move(entry);
}

inode& restored_inode(std::uint64_t number) {
    if (number == protocol::root_inode) return *root_entry()->node;
    const auto it = restored->inodes.find(number);
    GUEST_ASSERT(it != restored->inodes.end());
    return *it->second;
}

void restore(const protocol::restore_entry& record, std::string_view name) {
    const entry_pointer directory = record.directory == protocol::root_inode
                                        ? root_entry()
                                        : restored->directories[record.directory].lock();
    GUEST_ASSERT(directory != nullptr);
    inode& node = restored_inode(record.inode);
    if (machine().container && node.mount == nullptr) {
        // A single file can be a mount of its own.
        const std::string path = join_path(directory->node->origin, name);
        const bool is_mount = !directory->node->origin.empty() && mount_at(path)->path == path;
        node.mount = is_mount ? mount_at(path) : directory->node->mount;
    }
    if (!node.is_directory()) {
        add_entry(directory, name, node.shared_from_this());
        restored->unnamed.erase(record.inode);
        return;
    }
    GUEST_ASSERT(node.links == 0);
    node.links = 1;
    attach(directory, name, restored->unnamed_directories[record.inode]);
    restored->unnamed_directories.erase(record.inode);
}

// Each extended attribute is stored as its name, a null byte, the size of its value and the value.
using value_size = std::uint32_t;

void restore(const protocol::restore_extended& record, std::string_view data) {
    load_extended(restored_inode(record.inode), data);
}

/// Completes a sync even if its thread has been killed in the meantime.
class sync_timer final : public timer {
   public:
    explicit sync_timer(std::uint64_t number) : number_(number) {}

   private:
    void on_expiry() override { send(protocol::finish_sync{number_}); }
    std::uint64_t number_;
};
constinit shared_state<std::list<sync_timer>> sync_timers;

/// The timer is set before the thread's alarm, so the sync ends before the thread continues.
void wait_for_disk(const protocol::disk_time& record) {
    thread* const caller = current_thread();
    if (caller != nullptr) hold(*caller, record.nanoseconds);
    if (record.sync == 0) return;
    while (!sync_timers->empty() && sync_timers->front().deadline() == never)
        sync_timers->pop_front();
    sync_timers->emplace_back(record.sync)
        .set(caller != nullptr ? caller->held_until : now() + record.nanoseconds);
}

}  // namespace

long adopt(inode& node) {
    if (node.is_own()) return 0;
    std::vector<inode*> images;
    for (inode* step = &node; step != nullptr && !step->is_own();
         step = step->origin_directory.get())
        images.push_back(step);
    for (auto it = images.rbegin(); it != images.rend(); ++it) TRY(adopt_one(**it));
    return 0;
}

void load_extended(inode& node, std::string_view data) {
    while (!data.empty()) {
        const std::string name(data.substr(0, data.find('\0')));
        data.remove_prefix(name.size() + 1);
        value_size size = 0;
        data.remove_prefix(data.copy(as<char*>(&size), sizeof size));
        GUEST_ASSERT(size <= data.size());
        node.extended[name] = data.substr(0, size);
        data.remove_prefix(size);
    }
}

void store_extended(const inode& node) {
    if (!node.is_on_disk()) return;
    std::string data;
    for (const auto& [name, value] : node.extended) {
        const auto size = as<value_size>(value.size());
        data.append(name).append(1, '\0').append(as<const char*>(&size), sizeof size).append(value);
    }
    end_start();
    send(protocol::set_extended{node.number}, data);
    mark_change(protocol::point_reason::attributes);
}

long sync_inode(inode& node, bool data_only, long start, long end) {
    TRY(write_back(node));
    count_own_progress();
    if (is_shared(node) && !node.system.is_durable())
        send(protocol::shared_change{protocol::shared_action::sync, node.mount->volume});
    TRY(node.system.store(
        protocol::sync_inode{.inode = node.number,
                             .data_only = data_only,
                             .begin = as<std::uint64_t>(start),
                             .end = end == never ? UINT64_MAX : as<std::uint64_t>(end)}));
    return 0;
}

void write_out(const inode& node, long offset, long bytes, write_out_steps steps) {
    if (!node.is_on_disk()) return;
    send(protocol::write_out{.inode = node.number,
                             .offset = as<std::uint64_t>(offset),
                             .bytes = as<std::uint64_t>(bytes),
                             .starts = steps.starts,
                             .waits = steps.waits,
                             .is_direct = steps.is_direct});
}

long sync_disk() {
    const long error = write_back_all();
    report_request();
    TRY(ask(protocol::sync_disk{}));
    return error;
}

std::string join_data(std::string_view first, std::string_view rest) {
    return std::string(first).append(1, '\0').append(rest);
}

void receive_disk_record(const protocol::record& record) {
    if (record.is<protocol::file_content>()) {
        receive_content(record.as<protocol::file_content>(), record.data);
    } else if (record.is<protocol::shared_change>()) {
        receive_shared_change(record.as<protocol::shared_change>(), record.data);
    } else if (record.is<protocol::disk_time>()) {
        wait_for_disk(record.as<protocol::disk_time>());
    } else if (record.is<protocol::report_file_uses>()) {
        start_reporting_uses();
    } else if (record.is<protocol::restore_inode>()) {
        restore(record.as<protocol::restore_inode>(), record.data);
    } else if (record.is<protocol::restore_extended>()) {
        restore(record.as<protocol::restore_extended>(), record.data);
    } else if (record.is<protocol::restore_unreadable>()) {
        const auto body = record.as<protocol::restore_unreadable>();
        restored_inode(body.inode).unreadable_block = as<long>(body.offset) & -page_bytes;
    } else if (record.is<protocol::restore_entry>()) {
        restore(record.as<protocol::restore_entry>(), record.data);
    } else {
        GUEST_ASSERT(record.is<protocol::restore_adoption>());
        hide_image(std::string(record.data));
    }
}

}  // namespace partita::guest::tree
