// The calls that read and change the status of a file: its mode, its owner and its times.

#include <linux/magic.h>
#include <linux/securebits.h>
#include <sys/statvfs.h>
#include <utime.h>

#include "../files/descriptor_table.hpp"
#include "../tree/mounts.hpp"
#include "../tree/open_file.hpp"
#include "../tree/walk.hpp"
#include "dispatch.hpp"

namespace partita::guest::tree {
namespace {

constexpr int lookup_flags = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH;
constexpr int status_flags = lookup_flags | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE;
constexpr unsigned unchanged_id = ~0U;

struct file_status {
    struct stat basic {};
    std::optional<long> birth_time;  ///< in Linux 5.10, tmpfs and /proc have none
};

file_status with_birth_time(const struct stat& basic, const inode* node) {
    if (node == nullptr || !node->system.is_durable()) return {basic, std::nullopt};
    return {basic, node->attributes.birth_time};
}

result<file_status> find_status(int directory, user<char> path, int flags) {
    if (has(flags, ~status_flags)) return -EINVAL;
    const std::string text = TRY(read_path(path));
    if (text.empty() && has(flags, AT_EMPTY_PATH) && directory != AT_FDCWD) {
        description& target = *TRY(description_of(directory, true));
        open_file* const file = as_kind<open_file>(target);
        return with_birth_time(target.status(), file != nullptr ? &file->node() : nullptr);
    }
    const entry_pointer entry = TRY(resolve(directory, text, flags));
    return with_birth_time(status_of(*entry->node), entry->node.get());
}

long status_at(int directory, user<char> path, user<struct stat> answer, int flags) {
    return answer.write(TRY(find_status(directory, path, flags)).basic);
}

statx_timestamp to_timestamp(const timespec& time) {
    statx_timestamp stamp{};
    stamp.tv_sec = time.tv_sec;
    stamp.tv_nsec = as<unsigned>(time.tv_nsec);
    return stamp;
}

// The inverse of makedev(), for the 32 bits that Linux uses.
unsigned major_of(dev_t device) { return as<unsigned>(device >> 8 & 0xfff); }
unsigned minor_of(dev_t device) { return as<unsigned>((device & 0xff) | (device >> 12 & 0xfff00)); }

long extended_status_at(int directory, user<char> path, int flags, unsigned mask,
                        user<struct statx> answer) {
    if (has(mask, STATX__RESERVED) || (flags & AT_STATX_SYNC_TYPE) == AT_STATX_SYNC_TYPE)
        return -EINVAL;
    const auto [status, birth_time] = TRY(find_status(directory, path, flags));
    struct statx extended {};
    extended.stx_mask = STATX_BASIC_STATS;
    if (birth_time) {
        extended.stx_mask |= STATX_BTIME;
        extended.stx_btime = to_timestamp(to_timespec(*birth_time));
    }
    extended.stx_blksize = as<unsigned>(status.st_blksize);
    extended.stx_nlink = as<unsigned>(status.st_nlink);
    extended.stx_uid = status.st_uid;
    extended.stx_gid = status.st_gid;
    extended.stx_mode = as<std::uint16_t>(status.st_mode);
    extended.stx_ino = status.st_ino;
    extended.stx_size = as<std::uint64_t>(status.st_size);
    extended.stx_blocks = as<std::uint64_t>(status.st_blocks);
    extended.stx_atime = to_timestamp(status.st_atim);
    extended.stx_mtime = to_timestamp(status.st_mtim);
    extended.stx_ctime = to_timestamp(status.st_ctim);
    extended.stx_rdev_major = major_of(status.st_rdev);
    extended.stx_rdev_minor = minor_of(status.st_rdev);
    extended.stx_dev_major = major_of(status.st_dev);
    extended.stx_dev_minor = minor_of(status.st_dev);
    return answer.write(extended);
}

long copy_system_status(const directory_entry& entry, user<struct statfs> answer) {
    const inode& node = *entry.node;
    struct statfs status = status_of(node.system);
    if (check_writable_mount(node) != 0) status.f_flags |= ST_RDONLY;
    if (node.foreign) {
        status.f_type = node.type() == S_IFIFO    ? PIPEFS_MAGIC
                        : node.type() == S_IFSOCK ? SOCKFS_MAGIC
                                                  : ANON_INODE_FS_MAGIC;
    }
    return answer.write(status);
}

long check_path_access(int directory, user<char> path, int wanted, int flags) {
    return check_access(*TRY(resolve(directory, path, flags))->node, wanted);
}

long access_at(int directory, user<char> path, int wanted, int flags) {
    if (has(wanted, ~(R_OK | W_OK | X_OK)) || has(flags, ~(lookup_flags | AT_EACCESS)))
        return -EINVAL;
    if (has(flags, AT_EACCESS)) return check_path_access(directory, path, wanted, flags);
    // The walk too is checked for the real user and group.
    credentials& ids = this_process().credentials;
    const unsigned file_user = std::exchange(ids.user.files, ids.user.real);
    const unsigned file_group = std::exchange(ids.group.files, ids.group.real);
    const capability_set effective = ids.capabilities.effective;
    if (!has(ids.secure_bits, SECBIT_NO_SETUID_FIXUP))
        ids.capabilities.effective = ids.user.real == 0 ? ids.capabilities.permitted : 0;
    const long outcome = check_path_access(directory, path, wanted, flags);
    ids.capabilities.effective = effective;
    ids.user.files = file_user;
    ids.group.files = file_group;
    return outcome;
}

long change_mode(const entry_pointer& entry, unsigned mode) {
    const inode& node = *entry->node;
    if (node.is_link()) return -EOPNOTSUPP;
    if (!is_owner(node)) return -EPERM;
    protocol::inode_attributes attributes = node.attributes;
    if (!caller().can(CAP_FSETID) && !caller().is_in_group(attributes.group))
        mode &= ~unsigned{S_ISGID};
    attributes.mode = node.type() | (mode & permission_bits);
    return change_attributes(entry, attributes);
}

long change_mode_at(int directory, user<char> path, unsigned mode) {
    return change_mode(TRY(resolve(directory, path)), mode);
}

long change_owner(const entry_pointer& entry, unsigned owner, unsigned group) {
    const inode& node = *entry->node;
    protocol::inode_attributes attributes = node.attributes;
    if (!caller().can(CAP_CHOWN)) {
        if ((owner != unchanged_id || group != unchanged_id) &&
            caller().user.files != attributes.user)
            return -EPERM;
        if (owner != unchanged_id && owner != attributes.user) return -EPERM;
        if (group != unchanged_id && group != attributes.group && !caller().is_in_group(group))
            return -EPERM;
    }
    if (owner != unchanged_id) attributes.user = owner;
    if (group != unchanged_id) attributes.group = group;
    if (!node.is_directory()) attributes.mode = without_set_id(attributes.mode);
    if (attributes.mode != node.attributes.mode && !is_owner(node)) return -EPERM;
    return change_attributes(entry, attributes);
}

long change_owner_at(int directory, user<char> path, unsigned owner, unsigned group, int flags) {
    if (has(flags, ~lookup_flags)) return -EINVAL;
    return change_owner(TRY(resolve(directory, path, flags)), owner, group);
}

/// The access time and the modification time, as utimensat takes them.
using time_pair = std::array<timespec, 2>;
constexpr time_pair both_now{{{0, UTIME_NOW}, {0, UTIME_NOW}}};

/// A time outside the years 1901 to 2262 becomes the nearest one inside.
long new_time(const timespec& time, long old_time) {
    if (time.tv_nsec == UTIME_OMIT) return old_time;
    if (time.tv_nsec == UTIME_NOW) return wall_time();
    return std::clamp<long>(time.tv_sec, INT32_MIN, never / second - 1) * second + time.tv_nsec;
}

long change_times_at(int directory, user<char> path, const time_pair& times, int flags) {
    if (times[0].tv_nsec == UTIME_OMIT && times[1].tv_nsec == UTIME_OMIT) return 0;
    const bool is_of_descriptor = path.is_null() && directory != AT_FDCWD;
    if (has(flags, is_of_descriptor ? ~0 : ~lookup_flags)) return -EINVAL;
    const entry_pointer entry =
        TRY(is_of_descriptor ? entry_of(directory) : resolve(directory, path, flags));
    for (const timespec& time : times) {
        const bool is_special = time.tv_nsec == UTIME_NOW || time.tv_nsec == UTIME_OMIT;
        if (!is_special && (time.tv_nsec < 0 || time.tv_nsec >= second)) return -EINVAL;
    }
    const inode& node = *entry->node;
    if (!is_owner(node)) {
        if (times[0].tv_nsec != UTIME_NOW || times[1].tv_nsec != UTIME_NOW) return -EPERM;
        TRY(check_access(node, W_OK));
    }
    protocol::inode_attributes attributes = node.attributes;
    attributes.access_time = new_time(times[0], attributes.access_time);
    attributes.modify_time = new_time(times[1], attributes.modify_time);
    return change_attributes(entry, attributes);
}

long change_coarse_times_at(int directory, user<char> path, user<timeval> argument) {
    time_pair times = both_now;
    for (std::size_t index = 0; !argument.is_null() && index < times.size(); ++index) {
        const timeval time = TRY((argument + index).read());
        if (time.tv_usec < 0 || time.tv_usec >= second / microsecond) return -EINVAL;
        times[index] = {time.tv_sec, time.tv_usec * microsecond};
    }
    return change_times_at(directory, path, times, 0);
}

void add_status_calls() {
    using path = user<char>;
    on(SYS_newfstatat, status_at);
    on(SYS_statx, extended_status_at);
    on(SYS_stat,
       [](path name, user<struct stat> answer) { return status_at(AT_FDCWD, name, answer, 0); });
    on(SYS_lstat, [](path name, user<struct stat> answer) {
        return status_at(AT_FDCWD, name, answer, AT_SYMLINK_NOFOLLOW);
    });
    on(SYS_fstat, [](int descriptor, user<struct stat> answer) -> long {
        return answer.write(TRY(description_of(descriptor, true))->status());
    });
    on(SYS_statfs, [](path name, user<struct statfs> answer) -> long {
        return copy_system_status(*TRY(resolve(AT_FDCWD, name)), answer);
    });
    on(SYS_fstatfs, [](int descriptor, user<struct statfs> answer) -> long {
        return copy_system_status(*TRY(entry_of(descriptor, true)), answer);
    });
    on(SYS_faccessat2, access_at);
    on(SYS_faccessat,
       [](int directory, path name, int wanted) { return access_at(directory, name, wanted, 0); });
    on(SYS_access, [](path name, int wanted) { return access_at(AT_FDCWD, name, wanted, 0); });
}

void add_status_change_calls() {
    using path = user<char>;
    on(SYS_fchmodat, change_mode_at);
    on(SYS_chmod, [](path name, unsigned mode) { return change_mode_at(AT_FDCWD, name, mode); });
    on(SYS_fchmod, [](int descriptor, unsigned mode) -> long {
        return change_mode(TRY(entry_of(descriptor)), mode);
    });
    on(SYS_fchownat, change_owner_at);
    on(SYS_chown, [](path name, unsigned owner, unsigned group) {
        return change_owner_at(AT_FDCWD, name, owner, group, 0);
    });
    on(SYS_lchown, [](path name, unsigned owner, unsigned group) {
        return change_owner_at(AT_FDCWD, name, owner, group, AT_SYMLINK_NOFOLLOW);
    });
    on(SYS_fchown, [](int descriptor, unsigned owner, unsigned group) -> long {
        return change_owner(TRY(entry_of(descriptor)), owner, group);
    });
    on(SYS_utimensat, [](int directory, path name, user<time_pair> times, int flags) -> long {
        return change_times_at(directory, name, times.is_null() ? both_now : TRY(times.read()),
                               flags);
    });
    on(SYS_futimesat, change_coarse_times_at);
    on(SYS_utimes, [](path name, user<timeval> times) {
        return change_coarse_times_at(AT_FDCWD, name, times);
    });
    on(SYS_utime, [](path name, user<utimbuf> argument) -> long {
        if (argument.is_null()) return change_times_at(AT_FDCWD, name, both_now, 0);
        const utimbuf times = TRY(argument.read());
        return change_times_at(AT_FDCWD, name, {{{times.actime, 0}, {times.modtime, 0}}}, 0);
    });
}

}  // namespace
}  // namespace partita::guest::tree

namespace partita::guest {

void add_attribute_calls() {
    tree::add_status_calls();
    tree::add_status_change_calls();
}

}  // namespace partita::guest
