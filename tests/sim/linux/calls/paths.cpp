#include "support.hpp"

namespace conformance {
namespace {

TEST(paths, open_creates_truncates_and_excludes) {
    FAILS(OLD_SYS(open, "a", O_RDONLY), ENOENT);
    put(OK(OLD_SYS(creat, "a", 0600)), "abc");
    FAILS(OLD_SYS(open, "a", O_CREAT | O_EXCL, 0600), EEXIST);
    EQ(take(OK(OLD_SYS(open, "a", O_CREAT, 0777))), "abc");
    EQ(status("a").st_mode, S_IFREG | 0600);
    OK(open("a", O_WRONLY | O_TRUNC));
    EQ(status("a").st_size, 0);
}

TEST(paths, each_component_must_be_a_directory) {
    create("file");
    OK(mkdir("folder", 0777));
    FAILS(open("", O_RDONLY), ENOENT);
    for (const char* path : {"file/", "file/.", "file/..", "file/a"})
        FAILS(open(path, O_RDONLY), ENOTDIR);
    FAILS(open("missing/../file", O_RDONLY), ENOENT);
    FAILS(open("missing/a", O_CREAT, 0600), ENOENT);
    FAILS(open("file", O_DIRECTORY), ENOTDIR);
    FAILS(open("folder", O_WRONLY), EISDIR);
    FAILS(open("folder", O_CREAT, 0600), EISDIR);
    FAILS(open("new/", O_CREAT | O_WRONLY, 0600), EISDIR);
    OK(open(".//folder/./..///file", O_RDONLY));
    EQ(status("/../..").st_ino, status("/").st_ino);
}

TEST(paths, names_and_paths_have_a_maximum_length) {
    create(std::string(NAME_MAX, 'a'));
    create("\xff\n any bytes");
    FAILS(mkdir(std::string(NAME_MAX + 1, 'a').c_str(), 0777), ENAMETOOLONG);
    OK(access(std::string(PATH_MAX - 1, '/').c_str(), F_OK));
    FAILS(access(std::string(PATH_MAX, '/').c_str(), F_OK), ENAMETOOLONG);
}

TEST(paths, a_directory_descriptor_follows_a_rename) {
    OK(mkdir("a", 0777));
    const int directory = OK(open("a", O_PATH));
    OK(OLD_SYS(rename, "a", "b"));
    const int file = OK(openat(directory, "file", O_CREAT, 0600));
    EQ(listing("b"), "file");
    FAILS(openat(file, "x", O_RDONLY), ENOTDIR);
    FAILS(openat(closed_descriptor, "x", O_RDONLY), EBADF);
    OK(openat(closed_descriptor, "/", O_RDONLY));
}

TEST(paths, the_working_directory_follows_renames_and_removal) {
    const std::string top = working_directory();
    const int start = OK(open(".", O_RDONLY));
    OK(mkdir("a", 0777));
    FAILS(fchdir(create("file")), ENOTDIR);
    FAILS(chdir("file"), ENOTDIR);
    OK(chdir("a"));
    OK(rename("../a", "../b"));
    EQ(working_directory(), top + "/b");
    char small[2];
    FAILS(SYS(getcwd, small, sizeof small), ERANGE);
    OK(rmdir("../b"));
    EQ(working_directory(), "ENOENT");
    FAILS(open("new", O_CREAT, 0600), ENOENT);
    OK(fchdir(start));
    EQ(run_child([] { OK(chdir("/")); }), 0);
    EQ(working_directory(), top);
}

TEST(paths, rename_replaces_a_file_that_stays_open) {
    create("new", "new");
    const int previous = create("current", "old");
    const ino_t inode = status("new").st_ino;
    OK(SYS(renameat, AT_FDCWD, "new", AT_FDCWD, "current"));
    EQ(listing("."), "current");
    EQ(status("current").st_ino, inode);
    EQ(status(previous).st_nlink, 0);
    OK(lseek(previous, 0, SEEK_SET));
    EQ(take(previous), "old");
}

TEST(paths, rename_checks_types_and_ancestry) {
    for (const char* path : {"a", "a/b", "empty"}) OK(mkdir(path, 0777));
    create("file");
    FAILS(rename("missing", "x"), ENOENT);
    FAILS(rename("file", "empty"), EISDIR);
    FAILS(rename("empty", "file"), ENOTDIR);
    FAILS(rename("file", "x/"), ENOTDIR);
    FAILS(rename("empty", "a"), ENOTEMPTY);
    FAILS(rename("a", "a/b/c"), EINVAL);
    FAILS(rename("a/b", "a"), ENOTEMPTY);
    FAILS(rename("a/.", "x"), EBUSY);
    FAILS(rename("file", "/dev/shm/partita-conformance"), EXDEV);
    OK(rename("a", "a"));
    OK(rename("a", "empty"));
    EQ(listing("empty"), "b");
}

TEST(paths, renameat2_can_keep_or_exchange_the_target) {
    const auto move = [](const char* from, const char* to, unsigned flags) {
        return renameat2(AT_FDCWD, from, AT_FDCWD, to, flags);
    };
    create("a", "file");
    OK(mkdir("b", 0777));
    FAILS(move("a", "b", RENAME_NOREPLACE), EEXIST);
    FAILS(move("a", "c", RENAME_EXCHANGE), ENOENT);
    FAILS(move("a", "b", RENAME_EXCHANGE | RENAME_NOREPLACE), EINVAL);
    OK(move("a", "b", RENAME_EXCHANGE));
    CHECK(S_ISDIR(status("a").st_mode));
    OK(move("b", "c", RENAME_NOREPLACE));
    EQ(contents("c"), "file");
}

TEST(paths, a_removed_file_stays_usable) {
    const int file = create("a", std::string(2 * page, 'x'));
    FAILS(unlink("a/"), ENOTDIR);
    OK(OLD_SYS(unlink, "a"));
    FAILS(unlink("a"), ENOENT);
    put(file, "y");
    EQ(status(file).st_nlink, 0);
    EQ(status(file).st_size, 2 * page + 1);
    CHECK(status(file).st_blocks > 0);
    CHECK(status(create("a")).st_ino != status(file).st_ino);
}

TEST(paths, mknod_makes_files_and_sockets_but_no_devices) {
    drop_root();
    OK(mknod("file", 0600, 0));
    OK(mknod("socket", S_IFSOCK | 0600, 0));
    EQ(status("file").st_mode, S_IFREG | 0600);
    FAILS(open("socket", O_RDONLY), ENXIO);
    FAILS(mknod("file", S_IFIFO, 0), EEXIST);
    FAILS(mknod("null", S_IFCHR | 0600, status("/dev/null").st_rdev), EPERM);
}

TEST(paths, chroot_confines_absolute_paths) {
    NEEDS_ROOT();
    create("file", "abc");
    OK(symlink("/file", "link"));
    OK(chroot("."));
    EQ(working_directory(), "/");
    EQ(contents("/../link"), "abc");
}

TEST(paths, a_user_cannot_change_its_root) {
    drop_root();
    FAILS(chroot("."), EPERM);
}

}  // namespace
}  // namespace conformance
