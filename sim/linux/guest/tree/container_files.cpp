// The files of a machine that is made from an image: that image, and what is mounted over it. Only
// a bind mount shows files of the real machine.

#include <linux/magic.h>

#include <algorithm>

#include <partita/images/index_format.hpp>

#include "../base/heap.hpp"
#include "../host/machine.hpp"
#include "../tasks/scheduler.hpp"
#include "disk.hpp"
#include "mounts.hpp"
#include "names.hpp"

namespace partita::guest::tree {
namespace {

using protocol::mount_source;
using protocol::mount_storage;

/// The blocks that have been read, by the image's directory and their offset.
constinit shared_state<std::map<std::pair<std::string, std::uint64_t>, std::string>> index_blocks;

std::string_view index_block(const mount_point& mount, images::block_place place) {
    if (place.bytes == 0) return {};
    const auto [entry, is_new] = index_blocks->try_emplace({mount.origin, place.offset});
    if (!is_new) return entry->second;
    entry->second.resize(place.bytes);
    const long opened = check_real_descriptor(
        real(SYS_openat, AT_FDCWD, join_path(mount.origin, images::index_file).c_str(), O_RDONLY));
    if (opened < 0 || real(SYS_pread64, *real_file(opened), entry->second.data(), place.bytes,
                           place.offset) != std::ssize(entry->second))
        reach_limit("image: the index of an image cannot be read from the cache");
    return entry->second;
}

result<images::index_entry> find_in_index(const mount_point& mount, std::string_view path) {
    std::string_view block = index_block(mount, {0, sizeof(images::entry_header)});
    images::index_entry entry = images::take_entry(block);
    const std::string whole = std::string(mount.inner_path).append(path_below(mount, path));
    for (std::string_view rest = whole; !rest.empty();) {
        const std::string_view name = rest.substr(1, rest.find('/', 1) - 1);
        rest.remove_prefix(name.size() + 1);
        block = index_block(mount, entry.header.children);
        do {
            if (block.empty()) return -ENOENT;
            entry = images::take_entry(block);
        } while (entry.name < name);
        if (entry.name != name) return -ENOENT;
    }
    return entry;
}

/// All names of a file with hard links have one inode number. Returns 0 for another file.
ino_t serial_of_linked(const mount_point& mount, const images::entry_header& header) {
    return header.identity == 0 ? 0
                                : serial_of(mount.path + "//" + std::to_string(header.identity));
}

/// The name in the directory that leads to a place which a container always has.
std::vector<std::string> implied_names(std::string_view directory) {
    const container_settings& container = *machine().container;
    std::vector<std::string> names;
    const std::string prefix = join_path(directory, "");
    const auto add = [&](std::string_view path) {
        if (path.size() <= prefix.size() || !path.starts_with(prefix)) return;
        path.remove_prefix(prefix.size());
        names.emplace_back(path.substr(0, path.find('/')));
    };
    add(container.working_directory);
    add("/run");
    for (const mount_point& each : container.mounts) add(each.path);
    return names;
}

class container_files final : public file_system {
   public:
    using file_system::file_system;

    result<inode_pointer> find(const std::string& path) override {
        const mount_point& mount = *mount_at(path);
        result<inode_pointer> image = -ENOENT;
        if (mount.source == mount_source::image) image = find_in_image(mount, path);
        if (mount.source == mount_source::computer) image = find_on_computer(path);
        if (image.error() == -ENOENT) image = find_implied(mount, path);
        if (image.ok()) (*image)->mount = &mount;
        return image;
    }

    result<std::vector<listed_entry>> list(const std::string& path) override {
        const mount_point& mount = *mount_at(path);
        std::vector<listed_entry> entries;
        if (mount.source == mount_source::computer) {
            report_names(real_path(path));
            entries = TRY(list_real_directory(real_path(path)));
        }
        auto directory = mount.source == mount_source::image ? find_in_index(mount, path) : -ENOENT;
        for (std::string_view block = directory.ok()
                                          ? index_block(mount, directory->header.children)
                                          : std::string_view();
             !block.empty();) {
            const images::index_entry each = images::take_entry(block);
            entries.push_back({std::string(each.name), as<unsigned char>(IFTODT(each.header.mode)),
                               serial_of_linked(mount, each.header)});
        }
        for (const std::string& name : implied_names(path)) {
            std::erase_if(entries, [&](const listed_entry& it) { return it.name == name; });
            entries.push_back({name});
        }
        for (listed_entry& each : entries) {
            if (each.type != DT_UNKNOWN) continue;
            if (auto image = find(join_path(path, each.name)); image.ok())
                each.type = as<unsigned char>(IFTODT((*image)->type()));
        }
        return entries;
    }

    long open_image(const inode& image) override {
        return image.mount->source == mount_source::text ? open_bytes(image.mount->origin)
                                                         : file_system::open_image(image);
    }

   private:
    result<inode_pointer> find_in_image(const mount_point& mount, const std::string& path) {
        const images::index_entry entry = TRY(find_in_index(mount, path));
        const images::entry_header& header = entry.header;
        inode_pointer image = make_image(path, {.mode = header.mode,
                                                .user = header.user,
                                                .group = header.group,
                                                .device = header.device,
                                                .access_time = header.time,
                                                .modify_time = header.time,
                                                .change_time = header.time,
                                                .birth_time = header.time});
        if (header.identity != 0) image->serial = serial_of_linked(mount, header);
        image->other_names = header.names - 1;
        image->size = as<long>(header.size);
        image->pages.add(0, image->size);
        image->link_target = entry.target;
        load_extended(*image, entry.extended);
        return image;
    }

    /// A copy of the project, with other times, another owner and another umask, looks the same.
    result<inode_pointer> find_on_computer(const std::string& path) {
        const std::string original = real_path(path);
        struct stat status {};
        const long error =
            real(SYS_newfstatat, AT_FDCWD, original.c_str(), &status, AT_SYMLINK_NOFOLLOW);
        if (error == -ENOENT) report_names(original);
        if (error != 0) return error == -EACCES || error == -ENOTDIR ? -ENOENT : error;
        send(protocol::input_used{}, original);
        unsigned mode = status.st_mode | S_IWUSR;
        const bool keeps_owner = status.st_uid != 0 && status.st_uid != machine().real_user;
        if (!keeps_owner && !has(mode, S_IWOTH)) mode &= ~unsigned{S_IWGRP};
        inode_pointer image =
            make_image(path, image_attributes(keeps_owner ? status.st_mode : mode));
        if (keeps_owner) {
            image->attributes.user = status.st_uid;
            image->attributes.group = status.st_gid;
        }
        image->attributes.device = as<unsigned>(status.st_rdev);
        TRY(describe_real_file(*image, original, status));
        return image;
    }

    /// The root of a mount, or a directory that a container's runtime would create.
    result<inode_pointer> find_implied(const mount_point& mount, const std::string& path) {
        constexpr unsigned implied_mode = S_IFDIR | 0755;
        const std::size_t slash = path.rfind('/');
        const bool is_root = path == mount.path;
        if (!is_root &&
            std::ranges::count(implied_names(path.substr(0, slash)), path.substr(slash + 1)) == 0)
            return -ENOENT;
        const bool is_text = mount.source == mount_source::text;
        inode_pointer image = make_image(
            path, image_attributes(is_root ? (is_text ? S_IFREG : S_IFDIR) | mount.permissions
                                           : implied_mode));
        image->attributes.user = is_root ? mount.user : 0;
        image->attributes.group = is_root ? mount.group : 0;
        if (image->is_regular()) image->size = std::ssize(mount.origin);
        image->pages.add(0, image->size);
        return image;
    }
};

void empty_memory_mounts() {
    for (const mount_point& each : machine().container->mounts) {
        if (each.storage != mount_storage::memory) continue;
        if (auto root = find_entry(each.path); root.ok()) remove_children(*root);
    }
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void add_container_mount(const protocol::add_mount& record, std::string_view data) {
    using enum tree::file_system::storage;
    const auto take_text = [&data] {
        std::string text(data.substr(0, data.find('\0')));
        data.remove_prefix(text.size() + 1);
        return text;
    };
    // The elements of a braced list are evaluated in order.
    mount_point& mount = machine().container->mounts.emplace_back(
        mount_point{record, take_text(), take_text(), take_text()});
    const bool is_root = mount.path == "/";
    if (is_root) tree::unmount_real_machine();
    // All mounts on the disk are one file system, with one table of inodes.
    if (!is_root && record.storage == protocol::mount_storage::disk) {
        mount.device = tree::new_device();
        return;
    }
    auto system = std::make_unique<tree::container_files>(
        is_root ? disk : memory,
        record.storage == protocol::mount_storage::memory ? TMPFS_MAGIC : EXT4_SUPER_MAGIC);
    mount.device = system->device;
    tree::mount(mount.path, std::move(system));
}

void empty_container_memory() { run_as_root_soon(tree::empty_memory_mounts); }

}  // namespace partita::guest
