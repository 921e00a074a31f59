// The calls for extended attributes. The disk keeps those whose names begin with `user.`, like an
// ext4 without security modules. No file has an access control list.

#include <linux/limits.h>
#include <sys/xattr.h>

#include "../tasks/gaps.hpp"
#include "../tree/disk.hpp"
#include "../tree/walk.hpp"
#include "dispatch.hpp"

namespace partita::guest::tree {
namespace {

constexpr std::string_view user_prefix = "user.";
// ext4 keeps the attributes of an inode in one block, with a header and an entry for each.
constexpr std::size_t extended_bytes_max = page_bytes - 32;
constexpr std::size_t extended_entry_bytes = 16;

/// Reads the name, and checks that the caller has this access to such an attribute.
result<std::string> read_attribute_name(const inode& node, user<char> argument, int wanted) {
    auto name = read_string(argument, XATTR_NAME_MAX + 1);
    if (name.error() == -ENAMETOOLONG || (name.ok() && name->empty())) return -ERANGE;
    if (!name.ok()) return name.error();
    const bool writes = wanted == W_OK;
    if (name->starts_with("trusted.") || name->starts_with("security.")) {
        if (!writes) return -ENODATA;
        return caller().can(CAP_SYS_ADMIN) ? missing("a trusted or security attribute", -EOPNOTSUPP)
                                           : -EPERM;
    }
    const bool is_list = *name == "system.posix_acl_access" || *name == "system.posix_acl_default";
    if (is_list && !writes && node.system.accepts_changes() && !node.is_link() && !node.foreign)
        return -ENODATA;
    if (!name->starts_with(user_prefix)) return -EOPNOTSUPP;
    if (!node.is_regular() && !node.is_directory()) return writes ? -EPERM : -ENODATA;
    if (writes && node.is_directory() && has(node.attributes.mode, S_ISVTX) && !is_owner(node))
        return -EPERM;
    TRY(check_access(node, wanted));
    if (!node.system.is_durable()) return -EOPNOTSUPP;
    if (*name == user_prefix) return -EINVAL;
    return std::move(*name);
}

/// A size of 0 asks for the size of the answer.
long copy_attribute_bytes(std::string_view bytes, user<char> buffer, std::size_t size) {
    if (size != 0 && size < bytes.size()) return -ERANGE;
    if (size != 0) TRY(copy_to_user(buffer.address, bytes.data(), bytes.size()));
    return std::ssize(bytes);
}

long read_attribute(const entry_pointer& entry, user<char> name, user<char> buffer,
                    std::size_t size) {
    const inode& node = *entry->node;
    const auto it = node.extended.find(TRY(read_attribute_name(node, name, R_OK)));
    return it == node.extended.end() ? -ENODATA : copy_attribute_bytes(it->second, buffer, size);
}

long list_attributes(const entry_pointer& entry, user<char> buffer, std::size_t size) {
    std::string names;
    for (const auto& [name, value] : entry->node->extended) names.append(name).append(1, '\0');
    return copy_attribute_bytes(names, buffer, size);
}

long write_attribute(const entry_pointer& entry, user<char> name, user<char> value,
                     std::size_t size, int flags) {
    inode& node = *entry->node;
    if (has(flags, ~(XATTR_CREATE | XATTR_REPLACE))) return -EINVAL;
    const std::string key = TRY(read_attribute_name(node, name, W_OK));
    if (size > XATTR_SIZE_MAX) return -E2BIG;
    std::string bytes = TRY(read_bytes(value, size));
    const bool exists = node.extended.contains(key);
    if (has(flags, exists ? XATTR_CREATE : XATTR_REPLACE)) return exists ? -EEXIST : -ENODATA;
    std::size_t total = extended_entry_bytes + key.size() + size;
    for (const auto& [other, other_value] : node.extended) {
        if (other != key) total += extended_entry_bytes + other.size() + other_value.size();
    }
    if (total > extended_bytes_max) return -ENOSPC;
    TRY(change_attributes(entry, node.attributes));
    node.extended[key] = std::move(bytes);
    store_extended(node);
    return 0;
}

long remove_attribute(const entry_pointer& entry, user<char> name) {
    inode& node = *entry->node;
    const std::string key = TRY(read_attribute_name(node, name, W_OK));
    if (!node.extended.contains(key)) return -ENODATA;
    TRY(change_attributes(entry, node.attributes));
    node.extended.erase(key);
    store_extended(node);
    return 0;
}

/// Answers the three forms of a call: for a path, for a link itself and for a descriptor.
template <auto Function, typename... Arguments>
void on_each_form(long of_path, long of_link, long of_descriptor) {
    on(of_path, [](user<char> path, Arguments... arguments) -> long {
        return Function(TRY(resolve(AT_FDCWD, path)), arguments...);
    });
    on(of_link, [](user<char> path, Arguments... arguments) -> long {
        return Function(TRY(resolve(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW)), arguments...);
    });
    on(of_descriptor, [](int descriptor, Arguments... arguments) -> long {
        return Function(TRY(entry_of(descriptor)), arguments...);
    });
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void add_extended_calls() {
    using text = user<char>;
    using tree::on_each_form;
    on_each_form<tree::read_attribute, text, text, std::size_t>(SYS_getxattr, SYS_lgetxattr,
                                                                SYS_fgetxattr);
    on_each_form<tree::list_attributes, text, std::size_t>(SYS_listxattr, SYS_llistxattr,
                                                           SYS_flistxattr);
    on_each_form<tree::write_attribute, text, text, std::size_t, int>(SYS_setxattr, SYS_lsetxattr,
                                                                      SYS_fsetxattr);
    on_each_form<tree::remove_attribute, text>(SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr);
}

}  // namespace partita::guest
