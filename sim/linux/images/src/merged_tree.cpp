#include "merged_tree.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <climits>
#include <deque>
#include <utility>

#include <partita/text/quote.hpp>

namespace partita::images {
namespace {

/// Leaves space for the cache's own path below PATH_MAX.
constexpr std::size_t path_bytes_max = 3'500;
/// Removing a tree takes a descriptor for each level.
constexpr std::size_t depth_max = 256;
constexpr std::size_t extended_bytes_max = 64 << 10;
constexpr unsigned directory_mode = S_IFDIR | 0755;
constexpr std::int64_t nanoseconds_per_second = 1'000'000'000;
constexpr std::int64_t seconds_max = 4'102'444'800;  // the start of 2100

// From layer.md of the OCI image specification.
constexpr std::string_view whiteout_prefix = ".wh.";
constexpr std::string_view opaque_marker = ".wh..wh..opq";

/// Without `.` and empty names.
std::vector<std::string> names_in(std::string_view path) {
    std::vector<std::string> names;
    while (!path.empty()) {
        const std::string_view name = path.substr(0, path.find('/'));
        path.remove_prefix(std::min(name.size() + 1, path.size()));
        if (!name.empty() && name != ".") names.emplace_back(name);
    }
    return names;
}

/// The names of an entry's path, without `..`.
std::vector<std::string> entry_names(const std::string& path) {
    if (path.size() > path_bytes_max)
        refuse("a layer has the path " + shown(path) + ", expected at most 3,500 bytes");
    std::vector<std::string> names;
    for (std::string& each : names_in(path)) {
        if (each != "..") {
            names.push_back(std::move(each));
        } else if (names.empty()) {
            refuse("a layer has the path " + shown(path) + ", which leads out of the image");
        } else {
            names.pop_back();
        }
    }
    return names;
}

entry_header header_of(archive_entry* entry) {
    constexpr unsigned minor_bits = 8;
    const auto id = [&](la_int64_t number) {
        if (number < 0 || number >= UINT32_MAX)
            refuse("a layer gives " + shown(archive_entry_pathname(entry)) + " the owner " +
                   std::to_string(number) + ", expected a number of 32 bits");
        return static_cast<std::uint32_t>(number);
    };
    const std::int64_t seconds =
        std::clamp<std::int64_t>(archive_entry_mtime(entry), 0, seconds_max);
    const unsigned mode = archive_entry_mode(entry);
    return {.mode = S_ISLNK(mode) ? S_IFLNK | ACCESSPERMS : mode,
            .user = id(archive_entry_uid(entry)),
            .group = id(archive_entry_gid(entry)),
            .device = static_cast<std::uint32_t>(archive_entry_rdevmajor(entry) << minor_bits |
                                                 archive_entry_rdevminor(entry)),
            .time = seconds * nanoseconds_per_second + archive_entry_mtime_nsec(entry),
            .size = S_ISREG(mode) ? static_cast<std::uint64_t>(archive_entry_size(entry)) : 0,
            .children = {},
            .names = 0};
}

/// Only those of users: the others belong to overlayfs and to security modules.
std::string extended_attributes_of(archive_entry* entry) {
    std::map<std::string, std::string_view> values;  // pax has two spellings for each
    const char* name = nullptr;
    const void* value = nullptr;
    std::size_t size = 0;
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK) {
        if (std::string_view(name).starts_with("user."))
            values[name] = {static_cast<const char*>(value), size};
    }
    std::string text;
    for (const auto& [key, bytes] : values) {
        const auto count = static_cast<std::uint32_t>(bytes.size());
        text.append(key).append(1, '\0');
        text.append(reinterpret_cast<const char*>(&count), sizeof count).append(bytes);
    }
    if (text.size() > extended_bytes_max)
        refuse(shown(archive_entry_pathname(entry)) + " has more than 64 KiB of attributes");
    return text;
}

void append_entry(std::string& block, entry_header header, std::string_view name,
                  std::string_view target, std::string_view extended) {
    header.name_bytes = static_cast<std::uint16_t>(name.size());
    header.target_bytes = static_cast<std::uint16_t>(target.size());
    header.extended_bytes = static_cast<std::uint32_t>(extended.size());
    block.append(reinterpret_cast<const char*>(&header), sizeof header);
    block.append(name).append(target).append(extended);
}

}  // namespace

merged_tree::merged_tree(std::filesystem::path directory) : directory_(std::move(directory)) {
    root_.header.mode = directory_mode;
    create_directory(content_file(0).parent_path());
}

std::filesystem::path merged_tree::content_file(std::uint64_t number) const {
    return directory_ / "content" / std::to_string(number);
}

// ---- layers ----

void merged_tree::add_layer(tar_stream& layer) {
    ++layer_;
    while (archive_entry* const entry = layer.next()) add_entry(layer, entry);
}

void merged_tree::add_entry(tar_stream& layer, archive_entry* entry) {
    if (++entries_ > image_entries_max) refuse("expected at most 2,000,000 entries in its layers");
    name_list parents = entry_names(archive_entry_pathname(entry));
    const auto file = std::make_shared<node>(node{header_of(entry)});
    file->extended = extended_attributes_of(entry);
    if (parents.empty()) {
        if (S_ISDIR(file->header.mode)) root_.header = file->header;
        return;
    }
    const std::string name = std::move(parents.back());
    parents.pop_back();
    const bool is_whiteout = name.starts_with(whiteout_prefix);
    node* const directory = directory_at(parents, !is_whiteout || name == opaque_marker);
    if (directory == nullptr) return;
    if (name == opaque_marker) return remove_lower_layers(*directory);
    if (is_whiteout) {
        const auto hidden = directory->children.find(name.substr(whiteout_prefix.size()));
        if (hidden == directory->children.end()) return;
        if (hidden->second.layer == layer_) return remove_lower_layers(*hidden->second.file);
        directory->children.erase(hidden);
        return;
    }
    if (const char* const first_name = archive_entry_hardlink(entry)) {
        // Docker and podman apply the owner and the mode of each name to the one file.
        const std::shared_ptr<node> linked = linked_file(first_name);
        entry_header& header = linked->header;
        if (S_ISREG(header.mode)) header.mode = S_IFREG | (file->header.mode & ALLPERMS);
        header.user = file->header.user;
        header.group = file->header.group;
        return add_name(*directory, name, linked);
    }
    if (S_ISLNK(file->header.mode)) {
        const char* const target = archive_entry_symlink(entry);
        file->target = target != nullptr ? target : "";
        if (file->target.size() >= PATH_MAX) refuse("the link " + shown(name) + " is too long");
    } else if (S_ISREG(file->header.mode)) {
        content_bytes_ += std::min(file->header.size, image_bytes_max + 1);
        if (content_bytes_ > image_bytes_max) refuse("expected at most 32 GiB in its layers");
        file->content = entries_;
        layer.copy_content(entry, content_file(entries_));
    }
    add_name(*directory, name, file);
}

std::shared_ptr<merged_tree::node> merged_tree::linked_file(const std::string& path) {
    name_list parents = entry_names(path);
    const std::string name = parents.empty() ? "" : parents.back();
    if (!parents.empty()) parents.pop_back();
    const node* directory = &root_;
    for (const std::string& each : resolved(parents)) {
        const auto child = directory->children.find(each);
        directory = child == directory->children.end() ? nullptr : child->second.file.get();
        if (directory == nullptr) break;
    }
    if (directory == nullptr || !directory->children.contains(name) ||
        S_ISDIR(directory->children.at(name).file->header.mode))
        refuse("a layer has a hard link to " + shown(path) + ", which is no file of the image");
    return directory->children.at(name).file;
}

/// A directory that replaces another keeps its children.
void merged_tree::add_name(node& directory, const std::string& name, std::shared_ptr<node> file) {
    const std::size_t path_bytes = directory.path_bytes + 1 + name.size();
    if (name.size() > NAME_MAX || path_bytes > path_bytes_max)
        refuse("a layer has the name " + shown(name) +
               ", expected at most 255 bytes, in a path of at most 3,500");
    named_node& place = directory.children[name];
    if (S_ISDIR(file->header.mode)) {
        file->depth = directory.depth + 1;
        if (file->depth > depth_max) refuse("a layer has more than 256 levels of directories");
        file->path_bytes = path_bytes;
        if (place.file) file->children = std::move(place.file->children);
    }
    place = {std::move(file), layer_};
}

/// Follows symbolic links as a program in the image would. The result has no link and no `..`; its
/// last names need not exist. After a cycle of links, its last name is one of them.
merged_tree::name_list merged_tree::resolved(const name_list& names) const {
    constexpr int links_max = 40;  // as in path_resolution(7)
    std::deque<std::string> rest(names.begin(), names.end());
    name_list path;
    std::vector<const node*> nodes{&root_};  // null for a name that does not exist
    for (int links = 0; !rest.empty();) {
        const std::string name = std::move(rest.front());
        rest.pop_front();
        if (name == "..") {
            path.resize(std::max<std::size_t>(path.size(), 1) - 1);
            nodes.resize(path.size() + 1);
            continue;
        }
        const node* const directory = nodes.back();
        const bool exists = directory != nullptr && directory->children.contains(name);
        const node* const file = exists ? directory->children.at(name).file.get() : nullptr;
        if (file == nullptr || !S_ISLNK(file->header.mode) || ++links > links_max) {
            path.push_back(name);
            nodes.push_back(file);
            if (links > links_max) break;
            continue;
        }
        if (file->target.starts_with('/')) {
            path.clear();
            nodes.resize(1);
        }
        const name_list target = names_in(file->target);
        rest.insert(rest.begin(), target.begin(), target.end());
    }
    return path;
}

/// Makes the directory and those above it a part of the current layer. With `creates`, it adds
/// those that are missing, in place of other files; otherwise it returns null for them.
merged_tree::node* merged_tree::directory_at(const name_list& names, bool creates) {
    node* directory = &root_;
    for (const std::string& name : resolved(names)) {
        const auto child = directory->children.find(name);
        if (child == directory->children.end() || !S_ISDIR(child->second.file->header.mode)) {
            if (!creates) return nullptr;
            ++entries_;
            add_name(*directory, name,
                     std::make_shared<node>(node{{.mode = directory_mode, .children = {}}}));
        }
        named_node& place = directory->children.at(name);
        place.layer = layer_;
        directory = place.file.get();
    }
    return directory;
}

/// A whiteout hides only what lower layers have, even if it follows the entries of its own.
void merged_tree::remove_lower_layers(node& directory) const {
    std::erase_if(directory.children, [&](const auto& it) { return it.second.layer != layer_; });
    for (auto& [name, child] : directory.children) remove_lower_layers(*child.file);
}

// ---- the result ----

void merged_tree::write() {
    std::string index(sizeof(entry_header), '\0');
    name_list path;
    create_directory(directory_ / root_directory);
    entry_header root = root_.header;
    root.names = 1;
    root.children = write_directory(root_, path, index);
    index.replace(0, sizeof root, reinterpret_cast<const char*>(&root), sizeof root);
    write_new_file(directory_ / index_file, index);
    remove_all(content_file(0).parent_path());
}

block_place merged_tree::write_directory(node& directory, name_list& path, std::string& index) {
    std::filesystem::path real = directory_ / root_directory;
    for (const std::string& each : path) real /= each;
    std::string block;
    for (auto& [name, child] : directory.children) {
        entry_header& header = child.file->header;
        // Only the entries of the tree own a node.
        header.names = static_cast<std::uint32_t>(child.file.use_count());
        const bool is_first_name = header.identity == 0;
        if (header.names > 1 && is_first_name) header.identity = ++last_identity_;
        if (is_first_name) bytes += header.size;
        ++files;
        if (const std::int64_t seconds = header.time / nanoseconds_per_second;
            seconds < seconds_max)
            newest_time =
                std::max(newest_time, std::chrono::sys_seconds(std::chrono::seconds(seconds)));
        path.push_back(name);
        write_file(*child.file, path, real / name);
        if (S_ISDIR(header.mode)) header.children = write_directory(*child.file, path, index);
        path.pop_back();
        append_entry(block, header, name, child.file->target, child.file->extended);
    }
    const block_place place{index.size(), block.size()};
    index += block;
    return place;
}

/// A symbolic link gets a relative target within the root, so that gdb and other tools, which know
/// nothing of the root, cannot follow it to a file of the computer.
void merged_tree::write_file(const node& file, const name_list& path,
                             const std::filesystem::path& real) {
    if (S_ISDIR(file.header.mode)) {
        create_directory(real);
    } else if (S_ISREG(file.header.mode)) {
        std::error_code has_no_link;
        create_hard_link(content_file(file.content), real, has_no_link);
        if (has_no_link) copy_file(content_file(file.content), real);
        constexpr unsigned execute_bits = S_IXUSR | S_IXGRP | S_IXOTH;
        if ((file.header.mode & execute_bits) != 0)
            permissions(real, std::filesystem::perms(execute_bits),
                        std::filesystem::perm_options::add);
    } else if (S_ISLNK(file.header.mode)) {
        std::string target = ".";
        for (std::size_t depth = 1; depth < path.size(); ++depth) target += "/..";
        for (const std::string& each : resolved(path)) target += "/" + each;
        if (target.size() < PATH_MAX) std::filesystem::create_symlink(target, real);
    }
}

}  // namespace partita::images
