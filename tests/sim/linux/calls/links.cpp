#include "support.hpp"

namespace conformance {
namespace {

TEST(links, hard_links_share_one_file) {
    const int file = create("a");
    OK(OLD_SYS(link, "a", "b"));
    put(file, "abc");
    EQ(status("b").st_ino, status("a").st_ino);
    EQ(status("b").st_nlink, 2);
    OK(rename("a", "b"));
    EQ(listing("."), "a b");
    OK(unlink("a"));
    EQ(contents("b"), "abc");
    EQ(status(file).st_nlink, 1);
}

TEST(links, bad_hard_links_are_refused) {
    create("a");
    OK(mkdir("folder", 0777));
    FAILS(link("a", "folder"), EEXIST);
    FAILS(link("folder", "b"), EPERM);
    FAILS(link("missing", "b"), ENOENT);
    FAILS(link("a", "/dev/shm/partita-conformance"), EXDEV);
    FAILS(linkat(AT_FDCWD, "a", AT_FDCWD, "b", 1), EINVAL);
}

TEST(links, a_symbolic_link_stores_its_text) {
    OK(OLD_SYS(symlink, "some/target", "link"));
    EQ(status("link").st_mode, S_IFLNK | 0777);
    EQ(status("link").st_size, 11);
    char text[4];
    EQ(OLD_SYS(readlink, "link", text, sizeof text), 4);
    EQ(readlinkat(AT_FDCWD, "link", text, sizeof text), 4);
    EQ(std::string(text, 4), "some");
    EQ(link_target("."), "EINVAL");
    EQ(contents("link"), "ENOENT");
    FAILS(symlink("x", "link"), EEXIST);
    FAILS(symlink("", "empty"), ENOENT);
    FAILS(mkdir("link", 0777), EEXIST);
}

TEST(links, a_linked_directory_lists_its_files) {
    OK(mkdir("real", 0777));
    OK(symlinkat("real", AT_FDCWD, "data"));
    create("data/log");
    EQ(listing("data"), "log");
    CHECK(S_ISDIR(status("data/").st_mode));
    FAILS(rmdir("data"), ENOTDIR);
    OK(unlink("data"));
    EQ(listing("real"), "log");
}

TEST(links, targets_are_relative_to_the_link_and_parents_are_physical) {
    for (const char* path : {"a", "a/b"}) OK(mkdir(path, 0777));
    create("a/file", "inner");
    OK(symlink("file", "a/near"));
    OK(symlink((working_directory() + "/a/b").c_str(), "deep"));
    EQ(contents("a/near"), "inner");
    EQ(contents("deep/../file"), "inner");
}

TEST(links, creating_through_a_dangling_link_creates_the_target) {
    OK(symlink("target", "link"));
    FAILS(open("link", O_CREAT | O_EXCL, 0600), EEXIST);
    create("link", "abc");
    EQ(contents("target"), "abc");
}

TEST(links, following_can_be_switched_off) {
    create("file");
    OK(symlink("file", "link"));
    FAILS(open("link", O_NOFOLLOW), ELOOP);
    CHECK(S_ISLNK(status(OK(open("link", O_PATH | O_NOFOLLOW))).st_mode));
    struct stat result {};
    OK(OLD_SYS(stat, "link", &result));
    CHECK(S_ISREG(result.st_mode));
    OK(OLD_SYS(lstat, "link", &result));
    CHECK(S_ISLNK(result.st_mode));
    OK(link("link", "same"));
    OK(linkat(AT_FDCWD, "link", AT_FDCWD, "followed", AT_SYMLINK_FOLLOW));
    EQ(link_target("same"), "file");
    EQ(status("followed").st_ino, status("file").st_ino);
}

TEST(links, a_walk_follows_at_most_forty_links) {
    create("0", "abc");
    for (int number = 1; number <= 41; ++number)
        OK(symlink(std::to_string(number - 1).c_str(), std::to_string(number).c_str()));
    EQ(contents("20"), "abc");
    EQ(contents("41"), "ELOOP");
    OK(symlink("loop", "loop"));
    EQ(contents("loop"), "ELOOP");
}

TEST(links, an_unnamed_file_can_get_a_name) {
    const int file = OK(open(".", O_TMPFILE | O_RDWR, 0600));
    put(file, "abc");
    EQ(status(file).st_nlink, 0);
    EQ(listing("."), "");
    OK(linkat(AT_FDCWD, descriptor_path(file).c_str(), AT_FDCWD, "a", AT_SYMLINK_FOLLOW));
    EQ(contents("a"), "abc");
    OK(unlink("a"));
    FAILS(linkat(AT_FDCWD, descriptor_path(file).c_str(), AT_FDCWD, "a", AT_SYMLINK_FOLLOW),
          ENOENT);
}

}  // namespace
}  // namespace conformance
