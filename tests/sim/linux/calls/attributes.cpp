#include <sys/xattr.h>
#include <utime.h>

#include "support.hpp"

namespace conformance {
namespace {

long modified(const std::string& path) { return to_nanoseconds(status(path).st_mtim); }

TEST(attributes, the_umask_removes_bits_of_new_files) {
    EQ(umask(077), 022);
    EQ(status(create("a")).st_mode, S_IFREG | 0600);
    OK(mkdir("b", 0777));
    EQ(status("b").st_mode, S_IFDIR | 0700);
    EQ(run_shell("test $(umask) = 0077"), 0);
    EQ(umask(07777), 077);
    EQ(umask(0), 0777);
}

TEST(attributes, chmod_sets_all_twelve_bits) {
    create("a");
    OK(OLD_SYS(chmod, "a", 07654));
    EQ(status("a").st_mode, S_IFREG | 07654);
    OK(SYS(fchmodat, AT_FDCWD, "a", 0400));
    EQ(status("a").st_mode, S_IFREG | 0400);
    FAILS(chmod("missing", 0), ENOENT);
}

TEST(attributes, fchmod_of_a_removed_file_changes_its_status_time) {
    const int file = create("a");
    OK(unlink("a"));
    const struct stat before = status(file);
    nap();
    OK(fchmod(file, 1));
    EQ(status(file).st_mode, S_IFREG | 1);
    CHECK(to_nanoseconds(status(file).st_ctim) > to_nanoseconds(before.st_ctim));
    EQ(to_nanoseconds(status(file).st_mtim), to_nanoseconds(before.st_mtim));
}

TEST(attributes, the_mode_of_a_file_is_checked_when_it_is_opened) {
    drop_root();
    const int file = OK(open("a", O_CREAT | O_RDWR, 0400));
    put(file, "abc");
    FAILS(open("a", O_WRONLY), EACCES);
    FAILS(open("a", O_RDONLY | O_TRUNC), EACCES);
    FAILS(truncate("a", 0), EACCES);
    OK(OLD_SYS(access, "a", R_OK));
    FAILS(SYS(faccessat, AT_FDCWD, "a", W_OK), EACCES);
    FAILS(SYS(faccessat2, AT_FDCWD, "a", X_OK, AT_EACCESS), EACCES);
    FAILS(access("a", 8), EINVAL);
    OK(fchmod(file, 0077));
    EQ(contents("a"), "EACCES");
    OK(unlink("a"));
}

TEST(attributes, the_mode_of_a_directory_guards_its_names) {
    drop_root();
    OK(mkdir("d", 0700));
    create("d/a", "abc");
    OK(chmod("d", 0500));
    FAILS(open("d/b", O_CREAT, 0600), EACCES);
    FAILS(unlink("d/a"), EACCES);
    FAILS(rename("d/a", "b"), EACCES);
    FAILS(mkdir("d/a", 0700), EEXIST);
    OK(chmod("d", 0100));
    EQ(listing("d"), "EACCES");
    EQ(contents("d/a"), "abc");
    OK(chmod("d", 0600));
    EQ(listing("d"), "a");
    EQ(contents("d/a"), "EACCES");
    FAILS(chdir("d"), EACCES);
}

TEST(attributes, a_user_cannot_give_files_away) {
    drop_root();
    const int file = create("a");
    EQ(status(file).st_uid, geteuid());
    EQ(status(file).st_gid, getegid());
    OK(OLD_SYS(chown, "a", geteuid(), getegid()));
    OK(OLD_SYS(lchown, "a", -1, -1));
    FAILS(SYS(fchown, file, 0, -1), EPERM);
    FAILS(SYS(fchownat, AT_FDCWD, "a", -1, 54321, 0), EPERM);
}

TEST(attributes, root_ignores_modes_except_for_execution) {
    NEEDS_ROOT();
    OK(fchmod(create("a", "abc"), 04700));
    OK(chown("a", 12, 34));
    EQ(status("a").st_uid, 12);
    EQ(status("a").st_gid, 34);
    EQ(status("a").st_mode, S_IFREG | 0700);
    OK(chmod("a", 0));
    EQ(contents("a"), "abc");
    FAILS(access("a", X_OK), EACCES);
}

TEST(attributes, files_of_other_users_are_protected) {
    NEEDS_ROOT();
    OK(mkdir("sticky", 0));
    OK(chmod("sticky", 01777));
    create("sticky/a");
    drop_root();
    FAILS(unlink("sticky/a"), EPERM);
    FAILS(rename("sticky/a", "sticky/b"), EPERM);
    FAILS(chmod("sticky/a", 0777), EPERM);
    FAILS(utimes("sticky/a", nullptr), EACCES);
    const timeval times[2]{};
    FAILS(utimes("sticky/a", times), EPERM);
}

TEST(attributes, a_setgid_directory_passes_on_its_group) {
    NEEDS_ROOT();
    OK(chown(".", 0, 34));
    OK(chmod(".", 02755));
    EQ(status(create("a")).st_gid, 34);
    OK(mkdir("b", 0755));
    EQ(status("b").st_mode, S_IFDIR | 02755);
}

TEST(attributes, changes_move_the_modification_time) {
    const int file = create("a");
    const auto expect_newer = [](const char* path, const action& change) {
        const long before = modified(path);
        nap();
        change();
        CHECK(modified(path) > before && modified(path) <= now(CLOCK_REALTIME));
    };
    expect_newer("a", [&] { put(file, "abc"); });
    expect_newer("a", [&] { OK(ftruncate(file, 1)); });
    expect_newer("a", [&] { OK(futimens(file, nullptr)); });
    expect_newer(".", [] { create("b"); });
    expect_newer(".", [] { OK(rename("b", "c")); });
    expect_newer(".", [] { OK(unlink("c")); });
}

TEST(attributes, times_can_be_set_in_four_ways) {
    create("a");
    const utimbuf seconds{1, 2};
    OK(OLD_SYS(utime, "a", &seconds));
    EQ(modified("a"), 2 * second);
    timeval microseconds[] = {{3, 4}, {5, 6}};
    OK(OLD_SYS(utimes, "a", microseconds));
    EQ(modified("a"), 5 * second + 6000);
    microseconds[1].tv_sec = 7;
    OK(OLD_SYS(futimesat, AT_FDCWD, "a", microseconds));
    EQ(modified("a"), 7 * second + 6000);
    timespec exact[] = {{0, UTIME_OMIT}, {8, 9}};
    OK(utimensat(AT_FDCWD, "a", exact, 0));
    EQ(modified("a"), 8 * second + 9);
    EQ(to_nanoseconds(status("a").st_atim), 3 * second + 4000);
    OK(symlink("a", "link"));
    exact[1] = {10, 0};
    OK(utimensat(AT_FDCWD, "link", exact, AT_SYMLINK_NOFOLLOW));
    EQ(modified("link"), 10 * second);
    EQ(modified("a"), 8 * second + 9);
    exact[1] = malformed_time;
    FAILS(utimensat(AT_FDCWD, "a", exact, 0), EINVAL);
}

TEST(attributes, statx_agrees_with_stat) {
    const int file = create("a", "abc");
    struct statx extended {};
    OK(statx(file, "", AT_EMPTY_PATH, STATX_BASIC_STATS, &extended));
    struct stat plain {};
    OK(SYS(newfstatat, AT_FDCWD, "a", &plain, 0));
    EQ(extended.stx_mask & STATX_BASIC_STATS, STATX_BASIC_STATS);
    EQ(extended.stx_ino, plain.st_ino);
    EQ(extended.stx_mode, plain.st_mode);
    EQ(extended.stx_size, 3);
    EQ(extended.stx_mtime.tv_nsec, plain.st_mtim.tv_nsec);
    FAILS(statx(file, "", 0, 0, &extended), ENOENT);
    FAILS(fstatat(AT_FDCWD, "a", &plain, 1), EINVAL);
}

TEST(attributes, extended_attributes_are_stored_by_name) {
    const int file = create("a");
    if (setxattr("a", "user.one", "abc", 3, 0) < 0 && errno == ENOTSUP)
        GTEST_SKIP() << "needs extended attributes";
    char text[256];
    EQ(getxattr("a", "user.one", nullptr, 0), 3);
    FAILS(lgetxattr("a", "user.one", text, 2), ERANGE);
    FAILS(lsetxattr("a", "user.one", "x", 1, XATTR_CREATE), EEXIST);
    FAILS(fsetxattr(file, "user.two", "x", 1, XATTR_REPLACE), ENODATA);
    FAILS(setxattr("a", "unknown.one", "x", 1, 0), ENOTSUP);
    EQ(fgetxattr(file, "user.one", text, sizeof text), 3);
    EQ(std::string(text, 3), "abc");
    const int size = OK(listxattr("a", text, sizeof text));
    CHECK(contains({text, text + size}, std::string("user.one") + '\0'));
    EQ(llistxattr("a", nullptr, 0), size);
    OK(removexattr("a", "user.one"));
    EQ(flistxattr(file, nullptr, 0), size - 9);
    FAILS(lremovexattr("a", "user.one"), ENODATA);
    FAILS(fremovexattr(file, "user.one"), ENODATA);
    FAILS(getxattr("a", "user.one", text, sizeof text), ENODATA);
}

}  // namespace
}  // namespace conformance
