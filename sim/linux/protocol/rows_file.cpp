// The rows for the tree of files.

#include "call_table.hpp"

#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/random.h>

namespace partita::protocol {
namespace {

constexpr int fchmodat2_number = 452;  // older headers lack it
constexpr std::string_view only_user_attributes = "trusted and security attributes";
constexpr std::string_view no_shared_blocks = "ext4 does not share blocks between files";
constexpr std::string_view no_block_devices = "there are no block devices";

constexpr table_row file_rows[] = {
    PARTITA_CALL(open),
    PARTITA_CALL(creat),
    PARTITA_CALL(openat).partial("changing a file of the real machine that was mapped as shared "
                                 "before it was opened for writing"),
    PARTITA_CALL(openat2).absent(ENOSYS, "many containers refuse it; programs use openat"),
    PARTITA_CALL(name_to_handle_at).absent(EOPNOTSUPP, "the file systems have no handles"),
    PARTITA_CALL(open_by_handle_at).absent(EPERM, "a container may not use it"),
    PARTITA_CALL(mkdir),
    PARTITA_CALL(mkdirat),
    PARTITA_CALL(mknod),
    PARTITA_CALL(mknodat),
    PARTITA_CALL(symlink),
    PARTITA_CALL(symlinkat),
    PARTITA_CALL(readlink),
    PARTITA_CALL(readlinkat),
    PARTITA_CALL(link),
    PARTITA_CALL(linkat),
    PARTITA_CALL(unlink),
    PARTITA_CALL(unlinkat),
    PARTITA_CALL(rmdir),
    PARTITA_CALL(rename),
    PARTITA_CALL(renameat),
    PARTITA_CALL(renameat2).partial("RENAME_WHITEOUT"),
    PARTITA_CALL(chdir),
    PARTITA_CALL(fchdir),
    PARTITA_CALL(getcwd),
    PARTITA_CALL(chroot),
    PARTITA_CALL(umask),
    PARTITA_CALL(stat),
    PARTITA_CALL(lstat),
    PARTITA_CALL(fstat),
    PARTITA_CALL(newfstatat),
    PARTITA_CALL(statx),
    PARTITA_CALL(statfs),
    PARTITA_CALL(fstatfs),
    PARTITA_CALL(access),
    PARTITA_CALL(faccessat),
    PARTITA_CALL(faccessat2),
    PARTITA_CALL(chmod),
    PARTITA_CALL(fchmod),
    PARTITA_CALL(fchmodat),
    PARTITA_ROW(call, fchmodat2_number, "fchmodat2").absent(ENOSYS, "Linux 5.10 lacks it"),
    PARTITA_CALL(chown),
    PARTITA_CALL(lchown),
    PARTITA_CALL(fchown),
    PARTITA_CALL(fchownat),
    PARTITA_CALL(utime),
    PARTITA_CALL(utimes),
    PARTITA_CALL(futimesat),
    PARTITA_CALL(utimensat),
    PARTITA_CALL(getxattr),
    PARTITA_CALL(lgetxattr),
    PARTITA_CALL(fgetxattr),
    PARTITA_CALL(listxattr),
    PARTITA_CALL(llistxattr),
    PARTITA_CALL(flistxattr),
    PARTITA_CALL(setxattr).partial(only_user_attributes),
    PARTITA_CALL(lsetxattr).partial(only_user_attributes),
    PARTITA_CALL(fsetxattr).partial(only_user_attributes),
    PARTITA_CALL(removexattr).partial(only_user_attributes),
    PARTITA_CALL(lremovexattr).partial(only_user_attributes),
    PARTITA_CALL(fremovexattr).partial(only_user_attributes),
    PARTITA_CALL(lseek),
    PARTITA_CALL(getdents),
    PARTITA_CALL(getdents64),
    PARTITA_CALL(truncate),
    PARTITA_CALL(ftruncate),
    PARTITA_CALL(fallocate).partial("collapsing or inserting a range"),
    PARTITA_CALL(fsync),
    PARTITA_CALL(fdatasync),
    PARTITA_CALL(sync),
    PARTITA_CALL(syncfs),
    PARTITA_CALL(sync_file_range).partial("waiting for stores through a shared mapping"),
    PARTITA_CALL(fadvise64).ignored("advice only affects speed"),
    PARTITA_CALL(readahead).ignored("it only affects speed"),
    PARTITA_CALL(flock),
    PARTITA_CALL(memfd_create),
    PARTITA_CALL(inotify_init),
    PARTITA_CALL(inotify_init1),
    PARTITA_CALL(inotify_add_watch),
    PARTITA_CALL(inotify_rm_watch),
    PARTITA_CALL(fanotify_init).absent(EPERM, "a container may not use it"),
    PARTITA_CALL(fanotify_mark).absent(EPERM, "a container may not use it"),

    PARTITA_FCNTL(F_GETLK),
    PARTITA_FCNTL(F_SETLK),
    PARTITA_FCNTL(F_SETLKW),
    PARTITA_FCNTL(F_OFD_GETLK),
    PARTITA_FCNTL(F_OFD_SETLK),
    PARTITA_FCNTL(F_OFD_SETLKW),
    PARTITA_FCNTL(F_ADD_SEALS),
    PARTITA_FCNTL(F_GET_SEALS),
    PARTITA_FCNTL(F_GETLEASE),
    PARTITA_FCNTL(F_SETLEASE).absent(EINVAL, "leases are off, as with fs.leases-enable=0"),
    PARTITA_FCNTL(F_NOTIFY).partial("any event; inotify reports them"),

    PARTITA_IOCTL(FIGETBSZ),
    PARTITA_IOCTL(FS_IOC_GETFLAGS),
    PARTITA_IOCTL(FS_IOC_GETVERSION),
    PARTITA_IOCTL(FS_IOC_SETFLAGS).absent(EOPNOTSUPP, "files have no flags that can be changed"),
    PARTITA_IOCTL(FS_IOC_FIEMAP).absent(EOPNOTSUPP, "files have no places on a device"),
    PARTITA_IOCTL(FICLONE).absent(EOPNOTSUPP, no_shared_blocks),
    PARTITA_IOCTL(FICLONERANGE).absent(EOPNOTSUPP, no_shared_blocks),
    PARTITA_IOCTL(FIDEDUPERANGE).absent(EOPNOTSUPP, no_shared_blocks),
    PARTITA_IOCTL(BLKGETSIZE64).absent(ENOTTY, no_block_devices),
    PARTITA_IOCTL(BLKSSZGET).absent(ENOTTY, no_block_devices),
    PARTITA_IOCTL(RNDGETENTCNT),

    PARTITA_FILE("/dev/null"),
    PARTITA_FILE("/dev/zero"),
    PARTITA_FILE("/dev/full"),
    PARTITA_FILE("/dev/random"),
    PARTITA_FILE("/dev/urandom"),
    PARTITA_FILE("/dev/tty"),
    PARTITA_FILE("/dev/ptmx").refused(ENODEV, "pseudoterminals"),
};

}  // namespace

constinit const table_section file_section{"Files", file_rows};

}  // namespace partita::protocol
