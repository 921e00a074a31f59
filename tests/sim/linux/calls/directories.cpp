#include "support.hpp"

namespace conformance {
namespace {

std::vector<dirent> entries_of(const char* path) {
    DIR* directory = opendir(path);
    std::vector<dirent> entries;
    while (const dirent* entry = readdir(directory))
        std::memcpy(&entries.emplace_back(), entry,
                    std::min<std::size_t>(entry->d_reclen, sizeof *entry));
    return entries;
}

void create_files(int count) {
    for (int number = 0; number < count; ++number) close(create(std::to_string(1000 + number)));
}

TEST(directories, only_an_empty_directory_can_be_removed) {
    OK(OLD_SYS(mkdir, "a/", 0777));
    FAILS(mkdirat(AT_FDCWD, "a", 0777), EEXIST);
    FAILS(mkdir("b/c", 0777), ENOENT);
    create("a/file");
    FAILS(OLD_SYS(rmdir, "a"), ENOTEMPTY);
    FAILS(rmdir("a/file"), ENOTDIR);
    FAILS(rmdir("a/."), EINVAL);
    FAILS(unlink("a"), EISDIR);
    FAILS(unlinkat(AT_FDCWD, "a", 1), EINVAL);
    OK(unlinkat(AT_FDCWD, "a/file", 0));
    OK(unlinkat(AT_FDCWD, "a", AT_REMOVEDIR));
    EQ(listing("."), "");
}

TEST(directories, subdirectories_count_as_links) {
    if (status(".").st_nlink == 1) GTEST_SKIP() << "this file system does not count them";
    for (const char* path : {"a", "b", "a/c"}) OK(mkdir(path, 0777));
    EQ(status("a").st_nlink, 3);
    OK(rename("a/c", "b/c"));
    EQ(status("a").st_nlink, 2);
    EQ(status("b").st_nlink, 3);
    EQ(status("b/c/..").st_ino, status("b").st_ino);
}

TEST(directories, entries_have_the_inode_and_type_of_their_file) {
    OK(mkdir("d", 0777));
    OK(chdir("d"));
    create("file");
    OK(mkdir("folder", 0777));
    OK(symlink("file", "link"));
    OK(mkfifo("fifo", 0600));
    const auto entries = entries_of(".");
    EQ(entries.size(), 6);
    for (const dirent& entry : entries) {
        EQ(entry.d_ino, status(entry.d_name).st_ino);
        EQ(entry.d_type, IFTODT(status(entry.d_name).st_mode));
    }
}

TEST(directories, a_listing_is_not_sorted) {
    for (int step = 0; step < 30; ++step) create(std::to_string(100 + step * 7 % 30));
    std::vector<std::string> names;
    for (const dirent& entry : entries_of(".")) {
        if (entry.d_name[0] != '.') names.emplace_back(entry.d_name);
    }
    CHECK(!std::is_sorted(names.begin(), names.end()));
}

TEST(directories, removing_while_listing_skips_nothing) {
    create_files(200);
    const int directory = OK(open(".", O_RDONLY));
    alignas(dirent) char buffer[sizeof(dirent)];
    while (const int size = OK(SYS(getdents64, directory, buffer, 100))) {
        for (int offset = 0; offset < size;) {
            const auto* entry = reinterpret_cast<const dirent*>(buffer + offset);
            if (entry->d_name[0] != '.') OK(unlink(entry->d_name));
            offset += entry->d_reclen;
        }
    }
    EQ(listing("."), "");
}

TEST(directories, a_position_can_be_restored) {
    create_files(10);
    DIR* directory = opendir(".");
    for (int index = 0; index < 5; ++index) CHECK(readdir(directory) != nullptr);
    const long position = telldir(directory);
    const std::string name = readdir(directory)->d_name;
    seekdir(directory, position);
    EQ(readdir(directory)->d_name, name);
    create("new");
    rewinddir(directory);
    int count = 0;
    while (readdir(directory) != nullptr) ++count;
    EQ(count, 13);
}

TEST(directories, getdents_needs_a_directory_and_enough_space) {
    OK(mkdir("a", 0777));
    const int directory = OK(open("a", O_RDONLY));
    char buffer[page];
    EQ(take(directory), "EISDIR");
    FAILS(SYS(getdents64, directory, buffer, 8), EINVAL);
    FAILS(SYS(getdents64, create("file"), buffer, page), ENOTDIR);
#ifdef SYS_getdents
    EQ(SYS(getdents, directory, buffer, page), 48);
    EQ(buffer[23], DT_DIR);  // the old layout has the type in the last byte
    EQ(SYS(getdents, directory, buffer, page), 0);
#endif
    OK(rmdir("a"));
    FAILS(SYS(getdents64, directory, buffer, page), ENOENT);
}

}  // namespace
}  // namespace conformance
