#include "walk.hpp"

#include <limits.h>

#include <protocol/machine_records.hpp>

#include "../files/descriptor_table.hpp"
#include "../host/machine.hpp"
#include "file_uses.hpp"
#include "mounts.hpp"
#include "open_file.hpp"

namespace partita::guest::tree {
namespace {

constexpr int followed_links_max = 40;

class path_walk {
   public:
    path_walk(const entry_pointer& root, bool checks_permissions)
        : root_(root), checks_permissions_(checks_permissions) {}

    /// Requires: the path is not empty.
    result<location> run(const entry_pointer& start, std::string_view path, last_link rule) {
        location place;
        place.directory = place.entry = path.starts_with('/') ? root_ : start;
        place.has_slash = path.ends_with('/');
        for (skip_slashes(path); !path.empty();) {
            const std::string_view name = path.substr(0, path.find('/'));
            path.remove_prefix(name.size());
            skip_slashes(path);
            if (!place.entry) return -ENOENT;
            place.directory = std::move(place.entry);
            auto child = step(place.directory, name);
            if (!child.ok() && child.error() != -ENOENT) return child.error();
            place.entry = child.ok() ? std::move(*child) : nullptr;
            const bool is_last = path.empty();
            if (is_last) place.name = name;
            const bool follows = !is_last || rule == last_link::follows ||
                                 (rule == last_link::follows_before_slash && place.has_slash);
            if (follows && place.entry && place.entry->node->is_link()) TRY(follow(place, is_last));
        }
        return place;
    }

   private:
    static void skip_slashes(std::string_view& path) {
        while (path.starts_with('/')) path.remove_prefix(1);
    }

    result<entry_pointer> step(const entry_pointer& directory, std::string_view name) {
        if (!directory->node->is_directory()) return -ENOTDIR;
        if (checks_permissions_) TRY(check_access(*directory->node, X_OK));
        if (name == ".") return directory;
        if (name == "..")
            return directory == root_ || !directory->parent ? directory : directory->parent;
        if (name.size() > NAME_MAX) return -ENAMETOOLONG;
        return find_child(directory, name);
    }

    /// Moves `place` from a link to its target. The number of links bounds the recursion.
    long follow(location& place, bool is_last) {
        if (++followed_links_ > followed_links_max) return -ELOOP;
        const inode_pointer link = place.entry->node;
        if (const auto object = link->link_object.lock()) {
            place.entry = entry_of(*object);
            return 0;
        }
        if (link->link_target.empty()) return -ENOENT;
        const bool had_slash = place.has_slash;
        place = TRY(run(place.directory, link->link_target, last_link::follows));
        place.has_slash = had_slash || (is_last && place.has_slash);
        return 0;
    }

    const entry_pointer& root_;
    bool checks_permissions_;
    int followed_links_ = 0;
};

result<entry_pointer> start_of(int directory) {
    if (directory == AT_FDCWD) return own_context().directory;
    return entry_of(directory, true);
}

void trace_path(std::string_view path) { this_thread().call.path = without_home(path); }

}  // namespace

result<location> locate(int directory, std::string_view path, last_link rule) {
    if (path.empty()) return -ENOENT;
    const entry_pointer& root = own_context().root;
    const bool is_absolute = path.starts_with('/');
    const entry_pointer start = is_absolute ? root : TRY(start_of(directory));
    const auto whole_path = [&] {
        return is_absolute ? std::string(path) : join_path(path_of(*start), path);
    };
    if (machine().traces_calls) trace_path(whole_path());
    result<location> place = path_walk(root, true).run(start, path, rule);
    if (reports_uses()) report_look_up(whole_path(), path, place.ok() && place->entry);
    return place;
}

result<entry_pointer> resolve(int directory, std::string_view path, int flags) {
    if (path.empty() && has(flags, AT_EMPTY_PATH)) return start_of(directory);
    const last_link rule =
        has(flags, AT_SYMLINK_NOFOLLOW) ? last_link::follows_before_slash : last_link::follows;
    location place = TRY(locate(directory, path, rule));
    if (!place.entry) return -ENOENT;
    if (place.has_slash && !place.entry->node->is_directory()) return -ENOTDIR;
    return std::move(place.entry);
}

result<location> locate(int directory, user<char> path, last_link rule) {
    return locate(directory, TRY(read_path(path)), rule);
}

result<entry_pointer> resolve(int directory, user<char> path, int flags) {
    return resolve(directory, TRY(read_path(path)), flags);
}

result<std::string> read_path(user<char> path) { return read_string(path, PATH_MAX); }

entry_pointer entry_of(description& target) {
    if (const auto* const file = as_kind<open_file>(target)) return file->entry;
    // Only a FIFO of the tree has a path.
    if (const auto* const end = as_kind<pipe_end>(target); end && !end->buffer()->path.empty())
        return static_cast<fifo_buffer&>(*end->buffer()).entry;
    const struct stat status = target.status();
    auto entry = std::make_shared<directory_entry>();
    entry->node = std::make_shared<inode>(
        unnamed_files(),
        protocol::inode_attributes{
            .mode = status.st_mode, .user = status.st_uid, .group = status.st_gid},
        status.st_ino);
    entry->node->foreign = target.shared_from_this();
    return entry;
}

result<entry_pointer> entry_of(int descriptor, bool allows_path) {
    return entry_of(*TRY(description_of(descriptor, allows_path)));
}

void trace_path(const directory_entry& entry) {
    if (machine().traces_calls) trace_path(path_of(entry));
}

}  // namespace partita::guest::tree

namespace partita::guest {

std::shared_ptr<file_context> new_file_context() {
    auto context = std::make_shared<file_context>();
    context->root = context->directory = tree::root_entry();
    const std::string_view path =
        machine().container ? machine().container->working_directory : machine().start_directory;
    auto home =
        tree::path_walk(context->root, false).run(context->root, path, tree::last_link::follows);
    // A program may have removed it.
    if (home.ok() && home->entry && home->entry->node->is_directory())
        context->directory = home->entry;
    return context;
}

std::shared_ptr<file_context> copy_of(const file_context& context) {
    return std::make_shared<file_context>(context);
}

std::string working_directory_of(const file_context& context) {
    return tree::path_of(*context.directory, context.root.get());
}

unsigned umask_of(const file_context& context) { return context.umask; }

}  // namespace partita::guest
