#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include "support.hpp"

namespace conformance {
namespace {

/// Some rules depend on the file system; the simulated one is ext4.
bool is_on_ext4() {
    struct statfs result {};
    OK(statfs(".", &result));
    return result.f_type == EXT4_SUPER_MAGIC;
}

TEST(file_data, positioned_calls_keep_the_position) {
    const int file = create("a");
    EQ(pwrite(file, "xyz", 3, 2), 3);
    char text[8];
    EQ(pread(file, text, sizeof text, 3), 2);
    EQ(pread(file, text, sizeof text, 99), 0);
    FAILS(pread(file, text, 1, -1), EINVAL);
    EQ(query(file, FIONREAD), 5);
    EQ(take(file), std::string("\0\0xyz", 5));
}

TEST(file_data, seeking_does_not_extend_a_file) {
    const int file = create("a", "abc");
    EQ(lseek(file, -1, SEEK_END), 2);
    EQ(lseek(file, 10, SEEK_CUR), 12);
    EQ(write(file, "", 0), 0);
    EQ(status(file).st_size, 3);
    FAILS(lseek(file, -9, SEEK_END), EINVAL);
    FAILS(lseek(file, 0, 99), EINVAL);
}

TEST(file_data, append_mode_overrides_every_offset) {
    const int file = create("a", "old", O_APPEND);
    EQ(pwrite(file, "new", 3, 0), 3);
    OK(lseek(file, 0, SEEK_SET));
    put(file, "!");
    EQ(lseek(file, 0, SEEK_CUR), 7);
    EQ(contents("a"), "oldnew!");
}

TEST(file_data, vectors_gather_and_scatter) {
    const int file = create("a");
    std::string head = "ab";
    std::string tail = "cde";
    const iovec parts[] = {buffer_of(head), {nullptr, 0}, buffer_of(tail)};
    EQ(writev(file, parts, 3), 5);
    EQ(pwritev(file, parts, 3, 3), 5);
    EQ(SYS(pwritev2, file, parts, 1, 0L, 0L, RWF_APPEND | RWF_DSYNC), 2);
    EQ(contents("a"), "abcabcdeab");
    EQ(preadv(file, parts, 3, 1), 5);
    EQ(head + tail, "bcabc");
    EQ(readv(file, parts, 1), 2);
    EQ(SYS(preadv2, file, parts, 3, -1L, 0L, 0L), 3);
    EQ(head + tail, "eabbc");
    FAILS(SYS(writev, file, parts, IOV_MAX + 1), EINVAL);
    FAILS(SYS(preadv2, file, parts, 1, 0L, 0L, 1L << 30), EOPNOTSUPP);
}

TEST(file_data, truncation_discards_data) {
    const int file = create("a", "abcdef");
    OK(ftruncate(file, 2));
    OK(truncate("a", 4));
    EQ(contents("a"), std::string("ab\0\0", 4));
    EQ(lseek(file, 0, SEEK_CUR), 6);
    FAILS(ftruncate(file, -1), EINVAL);
    FAILS(ftruncate(open("a", O_RDONLY), 0), EINVAL);
    FAILS(truncate(".", 0), EISDIR);
}

TEST(file_data, a_large_file_reads_back) {
    const std::string text = pattern(3'000'000);
    create("a", text);
    EQ(take(open("a", O_RDONLY), 4'000'000), text);
}

TEST(file_data, holes_take_no_blocks) {
    constexpr long far = 1L << 36;
    const int file = create("a", "x");
    EQ(pwrite(file, "y", 1, far), 1);
    EQ(status(file).st_size, far + 1);
    CHECK(status(file).st_blocks < 1000);
    const long hole = lseek(file, 0, SEEK_HOLE);
    CHECK(hole > 0 && hole < far);
    EQ(take(file, 2), std::string(2, '\0'));
    EQ(lseek(file, far / 2, SEEK_DATA), far);
    EQ(lseek(file, far, SEEK_HOLE), far + 1);
    FAILS(lseek(file, far + 1, SEEK_DATA), ENXIO);
}

TEST(file_data, fallocate_reserves_and_punches) {
    const int file = create("a", "abcdef");
    OK(fallocate(file, FALLOC_FL_KEEP_SIZE, 0, page));
    OK(fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 1, 2));
    EQ(contents("a"), std::string("a\0\0def", 6));
    OK(fallocate(file, 0, 0, 16 * page));
    EQ(status(file).st_size, 16 * page);
    CHECK(status(file).st_blocks >= 128);
    FAILS(fallocate(file, 0, 0, 0), EINVAL);
    FAILS(fallocate(file, FALLOC_FL_PUNCH_HOLE, 0, 1), EOPNOTSUPP);
    FAILS(fallocate(open("a", O_RDONLY), 0, 0, 1), EBADF);
    FAILS(fallocate(make_pipe().writer, 0, 0, 1), ESPIPE);
}

TEST(file_data, fallocate_zeroes_a_range) {
    if (!is_on_ext4()) GTEST_SKIP() << "needs ext4";
    OK(fallocate(create("a", "abc"), FALLOC_FL_ZERO_RANGE, 2, 2));
    EQ(contents("a"), std::string("ab\0\0", 4));
}

TEST(file_data, direct_transfers_must_be_aligned) {
    if (!is_on_ext4()) GTEST_SKIP() << "needs ext4";
    const int file = create("a", "", O_DIRECT);
    alignas(page) static char block[page];
    FAILS(write(file, block, 3), EINVAL);
    FAILS(pwrite(file, block, page, 1), EINVAL);
    EQ(write(file, block, page), page);
    EQ(pread(file, block, page, 0), page);
}

TEST(file_data, syncing_and_advice_check_their_arguments) {
    const int file = create("a", "abc", O_SYNC);
    EQ(fcntl(file, F_GETFL) & O_SYNC, O_SYNC);
    OK(fsync(file));
    OK(fdatasync(open("a", O_RDONLY)));
    OK(fsync(open(".", O_RDONLY)));
    OK(sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE));
    FAILS(sync_file_range(file, 0, 0, 8), EINVAL);
    FAILS(sync_file_range(make_pipe().writer, 0, 0, 0), ESPIPE);
    OK(readahead(file, 0, page));
    EQ(posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED), 0);
    EQ(posix_fadvise(file, 0, 0, 99), EINVAL);
    EQ(posix_fadvise(make_pipe().reader, 0, 0, POSIX_FADV_NORMAL), ESPIPE);
    EQ(contents("a"), "abc");
}

TEST(file_data, whole_file_systems_can_be_synced) {
    OK(syncfs(create("a", "abc")));
    EQ(SYS(sync), 0);
}

TEST(file_data, the_size_limit_shortens_a_write_and_then_signals) {
    const int file = create("a");
    const rlimit limit{page, page};
    catch_signal(SIGXFSZ);
    OK(setrlimit(RLIMIT_FSIZE, &limit));
    EQ(pwrite(file, "abc", 3, page - 2), 2);
    FAILS(pwrite(file, "c", 1, page), EFBIG);
    FAILS(ftruncate(file, page + 1), EFBIG);
    EQ(caught(SIGXFSZ), 2);
}

TEST(file_data, a_copy_signals_at_the_size_limit_unless_it_copies_a_range) {
    const int source = create("a", "abcdef");
    const rlimit limit{4, 4};
    catch_signal(SIGXFSZ);
    OK(setrlimit(RLIMIT_FSIZE, &limit));
    off_t offset = 0;
    EQ(copy_file_range(source, &offset, create("b"), nullptr, 6, 0), 4);
    EQ(caught(SIGXFSZ), 0);
    offset = 0;
    EQ(SYS(sendfile, create("c"), source, &offset, 6), 4);
    EQ(caught(SIGXFSZ), 1);
}

TEST(file_data, statfs_describes_the_file_system) {
    struct statfs result {};
    OK(fstatfs(create("a"), &result));
    EQ(result.f_namelen, NAME_MAX);
    CHECK(result.f_bsize > 0 && result.f_bavail > 0 && result.f_blocks >= result.f_bfree);
    OK(statfs("/proc", &result));
    EQ(result.f_type, PROC_SUPER_MAGIC);
    OK(statfs("/dev/shm", &result));
    EQ(result.f_type, TMPFS_MAGIC);
    FAILS(statfs("missing", &result), ENOENT);
}

TEST(file_data, a_file_reports_its_block_size_and_flags) {
    if (!is_on_ext4()) GTEST_SKIP() << "needs ext4";
    const int file = create("a");
    EQ(query(file, FIGETBSZ), status(file).st_blksize);
    EQ(query(file, FS_IOC_GETFLAGS) & (FS_IMMUTABLE_FL | FS_APPEND_FL), 0);
}

}  // namespace
}  // namespace conformance
