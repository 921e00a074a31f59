#include "mounts.hpp"

#include <linux/magic.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <set>

#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../tasks/crash_points.hpp"
#include "disk.hpp"

namespace partita::guest::tree {
namespace {

constexpr dev_t disk_device = 0x801;        // 8:1, which is /dev/sda1
constexpr dev_t first_other_device = 0x20;  // their major number is 0
constexpr int minor_bits = 8;
constexpr int image_serial_bits = 47;  // so that a double holds any inode number

struct mount_table {
    std::map<std::string, std::unique_ptr<file_system>> systems;
    std::unique_ptr<file_system> unnamed;
    std::set<std::string> hidden;
    entry_pointer root;
    dev_t next_device = first_other_device;
};
constinit shared_state<mount_table> mounts;

result<inode_pointer> find_image(const inode_pointer& directory, const std::string& path) {
    if (const auto it = mounts->systems.find(path); it != mounts->systems.end())
        return it->second->find(path);
    if (mounts->hidden.contains(path)) return -ENOENT;
    inode_pointer image = TRY(directory->system.find(path));
    image->origin_directory = directory;
    return image;
}

/// Scripts in images empty /run, and compare /usr/lib with their packages.
bool is_listed(const file_system& system) { return !system.is_of_partita || !machine().container; }

void list_mount_points(const inode& directory, std::vector<listed_entry>& entries) {
    const std::string prefix = join_path(directory.origin, "");
    for (auto it = mounts->systems.upper_bound(prefix);
         it != mounts->systems.end() && it->first.starts_with(prefix); ++it) {
        const std::string name = it->first.substr(prefix.size());
        if (name.find('/') != std::string::npos || directory.children.contains(name) ||
            !is_listed(*it->second))
            continue;
        auto image = it->second->find(it->first);
        if (image.ok())
            entries.push_back(
                {name, as<unsigned char>(IFTODT((*image)->type())), (*image)->serial});
    }
}

std::string type_name(const file_system& system) {
    switch (system.type) {
        case EXT4_SUPER_MAGIC:
            return "ext4";
        case PROC_SUPER_MAGIC:
            return "proc";
        case SYSFS_MAGIC:
            return "sysfs";
        case CGROUP2_SUPER_MAGIC:
            return "cgroup2";
        default:
            return "tmpfs";
    }
}

}  // namespace

file_system::file_system(storage own_storage, long type_number)
    : kind(own_storage),
      type(type_number),
      device(own_storage == storage::disk ? disk_device : new_device()) {}

dev_t new_device() { return mounts->next_device++; }

void file_system::mark_memory_change() const {
    // A file that never has a name ends with its processes.
    if (this != &unnamed_files()) mark_change(protocol::point_reason::memory);
}

inode_pointer file_system::make_image(const std::string& path,
                                      const protocol::inode_attributes& attributes) {
    auto image = std::make_shared<inode>(*this, attributes, serial_of(path));
    image->origin = path;
    return image;
}

inode_pointer file_system::make_inode(long number, const protocol::inode_attributes& attributes) {
    auto node =
        std::make_shared<inode>(*this, attributes, serial_of_own(as<std::uint64_t>(number)));
    node->take_number(as<std::uint64_t>(number));
    return node;
}

ino_t serial_of(std::string_view path) {
    if (path == "/") return protocol::root_inode + 1;
    return hash_name(without_home(path), 0) >> (64 - image_serial_bits) | ino_t{1}
                                                                              << image_serial_bits;
}

void mount(std::string_view path, std::unique_ptr<file_system> system) {
    mounts->systems.insert_or_assign(std::string(path), std::move(system));
}

void unmount_real_machine() {
    GUEST_ASSERT(!mounts->root);
    for (const char* const each : {"/", "/dev/shm", "/run"}) mounts->systems.erase(each);
}

bool has_mount_within(std::string_view path) {
    return std::ranges::any_of(mounts->systems,
                               [&](const auto& it) { return is_within(it.first, path); });
}

const entry_pointer& root_entry() {
    entry_pointer& root = mounts->root;
    if (root) return root;
    // It is created at its first use, when the user of the jobs is known.
    root = std::make_shared<directory_entry>();
    file_system& disk = *mounts->systems["/"];
    root->node = machine().container ? *disk.find("/")
                                     : disk.make_image("/", image_attributes(S_IFDIR | 0755));
    root->node->take_number(protocol::root_inode);
    root->node->links = 1;
    return root;
}

file_system& unnamed_files() { return *mounts->unnamed; }

result<entry_pointer> find_child(const entry_pointer& directory, std::string_view name) {
    inode& parent = *directory->node;
    if (const auto it = parent.children.find(name); it != parent.children.end()) {
        if (!it->second) return -ENOENT;
        return it->second;
    }
    if (parent.origin.empty() || directory->is_removed) return -ENOENT;
    auto image = find_image(directory->node, join_path(parent.origin, name));
    if (image.error() == -ENOENT && parent.system.accepts_changes())
        parent.children.emplace(name, nullptr);
    if (!image.ok()) return image.error();
    entry_pointer entry = add_entry(directory, name, *image);
    if (!entry->node->system.accepts_changes()) detach(*entry);
    return entry;
}

result<entry_pointer> find_entry(std::string_view path) {
    entry_pointer entry = root_entry();
    while (path.size() > 1) {
        const std::string_view name = path.substr(1, path.find('/', 1) - 1);
        path.remove_prefix(name.size() + 1);
        if (!entry->node->is_directory()) return -ENOTDIR;
        entry = TRY(find_child(entry, name));
    }
    return entry;
}

result<std::vector<listed_entry>> list_children(const inode& directory) {
    std::vector<listed_entry> entries;
    if (!directory.origin.empty()) {
        list_mount_points(directory, entries);
        for (listed_entry& image : TRY(directory.system.list(directory.origin))) {
            const std::string path = join_path(directory.origin, image.name);
            if (mounts->hidden.contains(path) || mounts->systems.contains(path)) continue;
            const auto it = directory.children.find(image.name);
            if (it != directory.children.end() && (!it->second || it->second->node->is_own()))
                continue;
            if (image.serial == 0) image.serial = serial_of(path);
            entries.push_back(std::move(image));
        }
    }
    for (const auto& [name, entry] : directory.children) {
        // An image that was only looked up is listed if its file system lists it.
        if (!entry || !is_listed(entry->node->system)) continue;
        if (!entry->node->is_own() && &entry->node->system == &directory.system) continue;
        entries.push_back(
            {name, as<unsigned char>(IFTODT(entry->node->type())), entry->node->serial});
    }
    return entries;
}

bool is_still_listed(const inode& directory, const std::string& name) {
    if (const auto it = directory.children.find(name); it != directory.children.end())
        return it->second != nullptr;
    return !directory.origin.empty() && !mounts->hidden.contains(join_path(directory.origin, name));
}

void hide_image(std::string path) { mounts->hidden.insert(std::move(path)); }

struct statfs status_of(const file_system& system) {
    constexpr long disk_bytes = 256L << 30;
    constexpr long memory_bytes = 4L << 30;
    constexpr long bytes_per_inode = 16 << 10;
    constexpr long has_valid_flags = 0x20;  // ST_VALID
    const long bytes = system.is_durable()        ? disk_bytes
                       : system.accepts_changes() ? memory_bytes
                                                  : 0;
    struct statfs status {};
    status.f_type = system.type;
    status.f_bsize = status.f_frsize = page_bytes;
    status.f_blocks = as<fsblkcnt_t>(bytes / page_bytes);
    status.f_files = as<fsfilcnt_t>(bytes / bytes_per_inode);
    // The files of the real machine count as an eighth, regardless of their size.
    const auto remaining = [](unsigned long total, long used) {
        constexpr unsigned long images_divisor = 8;
        const unsigned long usable = total - total / images_divisor;
        return usable - std::min(usable, as<unsigned long>(used));
    };
    // Many programs ask during their start, which changes nothing and can still be shared.
    if (system.is_durable()) send(protocol::check_space{});
    const bool is_full = system.is_durable() && exchange_records_unnoticed() == -ENOSPC;
    status.f_bfree = status.f_bavail =
        is_full ? 0 : remaining(status.f_blocks, system.used_bytes / page_bytes);
    status.f_ffree = remaining(status.f_files, system.used_inodes);
    status.f_fsid.__val[0] = as<int>(system.device);
    status.f_namelen = NAME_MAX;
    status.f_flags = has_valid_flags | ST_RELATIME;
    return status;
}

}  // namespace partita::guest::tree

namespace partita::guest {

void start_file_tree() {
    using enum tree::file_system::storage;
    tree::mount("/", tree::make_overlay(disk, EXT4_SUPER_MAGIC));
    tree::mount("/dev", tree::make_devices());
    tree::mount("/dev/shm", tree::make_overlay(memory, TMPFS_MAGIC));
    tree::mount("/run", tree::make_overlay(memory, TMPFS_MAGIC));
    tree::mounts->unnamed = tree::make_overlay(memory, TMPFS_MAGIC);
    tree::mount_report_files();
    set_receiver(protocol::subject::disk, tree::receive_disk_record);
}

std::string describe_mounts(bool detailed) {
    std::map<std::string, const tree::file_system*> all;
    for (const auto& [path, system] : tree::mounts->systems) all[path] = system.get();
    if (machine().container) {
        for (const mount_point& each : machine().container->mounts)
            all.emplace(each.path, all["/"]);
    }
    std::string text;
    int id = 0;
    for (const auto& [path, system] : all) {
        const mount_point* mount = mount_at(path);
        if (mount != nullptr && mount->path != path) mount = nullptr;
        const dev_t device = mount != nullptr ? mount->device : system->device;
        const std::string options =
            mount != nullptr && mount->is_read_only != 0 ? " ro,relatime" : " rw,relatime";
        const std::string type = tree::type_name(*system);
        const std::string source = system->type == EXT4_SUPER_MAGIC ? "/dev/sda1" : type;
        if (!detailed) {
            text += source + " " + path + " " + type + options + " 0 0\n";
            continue;
        }
        text += std::to_string(++id) + " 1 " + std::to_string(device >> tree::minor_bits) + ":" +
                std::to_string(device % (1 << tree::minor_bits)) + " / " + path + options + " - " +
                type + " " + source + " rw\n";
    }
    return text;
}

}  // namespace partita::guest
