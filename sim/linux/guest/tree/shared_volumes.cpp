#include "shared_volumes.hpp"

#include <linux/falloc.h>

#include <algorithm>
#include <deque>

#include "../base/heap.hpp"
#include "../tasks/scheduler.hpp"
#include "content.hpp"
#include "disk.hpp"
#include "inotify.hpp"
#include "locks.hpp"
#include "mounts.hpp"
#include "names.hpp"

namespace partita::guest::tree {
namespace {

using protocol::shared_action;
using protocol::shared_change;

/// Leaves space for a path in a record.
constexpr std::size_t shared_piece_bytes = protocol::data_bytes_max / 2;

struct sharing_state {
    std::deque<std::pair<shared_change, std::string>> received;
    bool is_applying = false;
    bool is_awaited = false;
};
constinit shared_state<sharing_state> sharing;

/// A program may have renamed a directory above the mount, so this does not use its path.
std::string path_in_volume(const directory_entry& entry) {
    const directory_entry* root = &entry;
    while (!is_mount_root(*root)) root = root->parent.get();
    return root == &entry ? "" : path_of(entry, root);
}

void send_change(const mount_point& mount, shared_change change, std::string_view path,
                 std::string_view rest) {
    change.volume = mount.volume;
    change.sender = machine().own_host;
    send(change, join_data(path, rest));
}

void publish_content(inode& node) {
    if (node.size == 0 || open_content(node) != 0) return;
    const std::shared_ptr<real_file> content = node.content;
    std::string piece(shared_piece_bytes, '\0');
    for (long offset = 0; offset < node.size; offset += std::ssize(piece)) {
        const long count =
            content->read(piece.data(), std::min(std::ssize(piece), node.size - offset), offset);
        const std::string_view bytes(piece.data(), as<std::size_t>(std::max(count, 0L)));
        if (bytes.find_first_not_of('\0') != bytes.npos) publish_write(node, offset, bytes);
    }
    publish(node, {.action = shared_action::resize, .offset = node.size});
}

// ---- changes of other machines ----

/// The place of a path in the volume. Fails where another mount covers it here.
result<location> shared_location(const mount_point& mount, std::string_view path) {
    const std::string whole = std::string(mount.path).append(path);
    const std::size_t slash = whole.rfind('/');
    location place{TRY(find_entry(std::string_view(whole).substr(0, slash))),
                   whole.substr(slash + 1), nullptr};
    if (!place.directory->node->is_directory()) return -ENOENT;
    if (auto entry = find_child(place.directory, place.name); entry.ok()) place.entry = *entry;
    if ((place.entry ? place.entry : place.directory)->node->mount != &mount) return -ENOENT;
    return place;
}

[[noreturn]] void refuse_sharing(const inode& node) {
    const entry_pointer name = node.shared_name.lock();
    reach_limit("shared volume: " + (name ? path_of(*name) : "a file") +
                (node.is_regular() ? " has been mapped for writing"
                                   : " is a socket or a FIFO of another machine") +
                ", which is not simulated in a volume that several machines have");
}

long apply_to_file(const mount_point& mount, const shared_change& change, const location& place,
                   std::string_view rest) {
    inode& node = *place.entry->node;
    const bool changes_content =
        change.action >= shared_action::write && change.action <= shared_action::punch;
    if (changes_content && !node.is_regular()) return -ENOENT;
    if (changes_content) report_event(*place.entry, IN_MODIFY);
    switch (change.action) {
        case shared_action::link:
            return link_file(place.entry, TRY(shared_location(mount, rest)));
        case shared_action::rename:
            return rename_file(place, TRY(shared_location(mount, rest)),
                               as<unsigned>(change.offset));
        case shared_action::write: {
            std::string bytes(rest);
            io_buffer buffer = io_buffer::of_kernel(bytes);
            return write_content(node, buffer, change.offset);
        }
        case shared_action::resize:
            return resize_content(node, change.offset);
        case shared_action::punch:
            return allocate_content(node, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, change.offset,
                                    change.bytes);
        case shared_action::close:
            report_event(*place.entry, IN_CLOSE_WRITE);
            return 0;
        case shared_action::map:
            node.is_used_elsewhere = true;
            if (node.users > 0) refuse_sharing(node);
            return 0;
        default:
            return change_attributes(place.entry, change.attributes);
    }
}

/// After its own power loss, a machine receives its own changes too.
long apply_change(const mount_point& mount, const shared_change& change, std::string_view path,
                  std::string_view rest) {
    const bool is_own = change.sender == machine().own_host;
    if (change.action == shared_action::locks) {
        auto place = shared_location(mount, path);
        if (!is_own)
            mirror_locks(change, place.ok() && place->entry ? &*place->entry->node : nullptr, rest);
        return 0;
    }
    location place = TRY(shared_location(mount, path));
    if (change.action == shared_action::create) {
        const unsigned mode = change.attributes.mode;
        place.entry = TRY(create_file(place, {mode, change.attributes.device, rest}));
        place.entry->node->is_used_elsewhere = !is_own && (S_ISSOCK(mode) || S_ISFIFO(mode));
    } else if (!place.entry) {
        return -ENOENT;
    } else if (change.action == shared_action::remove) {
        return path.empty() ? resize_content(*place.entry->node, 0) : remove_tree(place.entry);
    } else {
        TRY(apply_to_file(mount, change, place, rest));
    }
    // The change was made at another time, and by another user.
    if (inode& node = *place.entry->node; node.is_own()) {
        node.attributes = change.attributes;
        store_attributes(node);
    }
    return 0;
}

/// Replaces the path on the other machines with what has survived a power loss here.
void publish_again(const mount_point& mount, std::string_view path) {
    send_change(mount, {.action = shared_action::remove}, path, {});
    if (auto place = shared_location(mount, path); place.ok() && place->entry)
        publish_tree(place->entry);
}

void apply_received() {
    this_process().files = new_file_context();
    for (const auto& [change, data] : std::exchange(sharing->received, {})) {
        const std::string_view path = std::string_view(data).substr(0, data.find('\0'));
        if (change.action == shared_action::unlock_all) end_mirrored_locks(change.sender);
        for (const mount_point& mount : machine().container->mounts) {
            if (mount.volume != change.volume || change.action == shared_action::unlock_all)
                continue;
            if (change.action == shared_action::publish) {
                publish_again(mount, path);
                continue;
            }
            sharing->is_applying = true;
            const long error =
                apply_change(mount, change, path, std::string_view(data).substr(path.size() + 1));
            sharing->is_applying = false;
            // Any other error concerns a file that a power loss has taken.
            if (error == -EIO || error == -ENOSPC)
                reach_limit("shared volume: a disk error has met the change of another machine");
        }
    }
    count_activity();
}

}  // namespace

void publish(const directory_entry& entry, const shared_change& change, std::string_view rest) {
    if (!is_shared(*entry.node) || sharing->is_applying) return;
    // A lock is known by its number too.
    if (entry.is_removed && change.action != shared_action::locks) return;
    shared_change whole = change;
    whole.attributes = entry.node->attributes;
    send_change(*entry.node->mount, whole, entry.is_removed ? "/" : path_in_volume(entry), rest);
}

void publish(const inode& node, const shared_change& change, std::string_view rest) {
    if (!is_shared(node) || sharing->is_applying) return;
    const entry_pointer name = node.shared_name.lock();
    if ((!name || name->is_removed) && node.links > 0)
        reach_limit(
            "shared volume: a file has changed after the last of its hard links was removed");
    if (name) publish(*name, change, rest);
}

void publish_new_name(const directory_entry& entry, const location& target,
                      const shared_change& change) {
    if (is_shared(*entry.node))
        publish(entry, change, path_in_volume(*target.directory) + "/" + target.name);
}

void publish_write(const inode& node, long offset, std::string_view bytes) {
    for (std::size_t done = 0; is_shared(node) && done < bytes.size(); done += shared_piece_bytes) {
        publish(node, {.action = shared_action::write, .offset = offset + as<long>(done)},
                bytes.substr(done, shared_piece_bytes));
    }
}

void publish_tree(const entry_pointer& entry) {
    inode& node = *entry->node;
    if (!is_shared(node) || sharing->is_applying) return;
    node.shared_name = entry;
    publish(*entry, {.action = shared_action::create}, node.link_target);
    if (node.is_regular()) publish_content(node);
    if (!node.is_directory()) return;
    auto children = list_children(node);
    if (!children.ok()) return;
    std::ranges::sort(*children, {}, &listed_entry::name);
    for (const listed_entry& each : *children) {
        auto child = find_child(entry, each.name);
        if (child.ok() && !is_mount_root(**child)) publish_tree(*child);
    }
}

void await_shared_changes() {
    if (!std::exchange(sharing->is_awaited, true)) send(protocol::await_shared_changes{});
}

void check_sharing(const inode& node) {
    if (node.is_used_elsewhere) refuse_sharing(node);
}

void receive_shared_change(const shared_change& change, std::string_view data) {
    sharing->received.emplace_back(change, data);
    run_as_root_soon(apply_received);
}

bool is_applying_shared_changes() { return machine().container && sharing->is_applying; }

}  // namespace partita::guest::tree
