#include <sys/file.h>

#include "support.hpp"

namespace conformance {
namespace {

struct flock byte_range(short type, off_t start = 0, off_t length = 0) {
    return {.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = length, .l_pid = 0};
}

int lock(int file, int command, short type, off_t start = 0, off_t length = 0) {
    struct flock range = byte_range(type, start, length);
    return fcntl(file, command, &range);
}

/// The lock that would block a writer of this byte, as "TYPE START LENGTH".
std::string holder(int file, off_t byte) {
    struct flock range = byte_range(F_WRLCK, byte, 1);
    OK(fcntl(file, F_OFD_GETLK, &range));
    if (range.l_type == F_UNLCK) return "none";
    return (range.l_type == F_RDLCK ? "read " : "write ") + std::to_string(range.l_start) + " " +
           std::to_string(range.l_len);
}

TEST(locks, a_record_lock_excludes_other_processes_only) {
    const int file = create("a");
    OK(lock(file, F_SETLK, F_WRLCK, 10, 5));
    OK(lock(open("a", O_RDWR), F_SETLK, F_WRLCK, 10, 5));
    EQ(run_child([&] {
           FAILS(lock(file, F_SETLK, F_RDLCK, 14, 1), EAGAIN);
           OK(lock(file, F_SETLK, F_WRLCK, 15));
           struct flock range = byte_range(F_RDLCK);
           OK(fcntl(file, F_GETLK, &range));
           EQ(range.l_type, F_WRLCK);
           EQ(range.l_pid, getppid());
       }),
       0);
    EQ(holder(file, 15), "none");
}

TEST(locks, ranges_split_and_merge) {
    const int file = create("a");
    OK(lock(file, F_SETLK, F_WRLCK, 0, 10));
    OK(lock(file, F_SETLK, F_WRLCK, 10, 10));
    EQ(holder(file, 0), "write 0 20");
    OK(lock(file, F_SETLK, F_RDLCK, 5, 5));
    OK(lock(file, F_SETLK, F_UNLCK, 15, -3));
    EQ(holder(file, 0), "write 0 5");
    EQ(holder(file, 5), "read 5 5");
    EQ(holder(file, 10), "write 10 2");
    EQ(holder(file, 12), "none");
    OK(lock(file, F_SETLK, F_WRLCK, 20));
    EQ(holder(file, 99), "write 15 0");
}

TEST(locks, closing_any_descriptor_releases_record_locks) {
    const int file = create("a");
    OK(lock(file, F_SETLK, F_WRLCK));
    close(open("a", O_RDONLY));
    EQ(holder(file, 0), "none");
}

TEST(locks, bad_record_locks_are_refused) {
    const int file = create("a");
    FAILS(lock(open("a", O_RDONLY), F_SETLK, F_WRLCK), EBADF);
    FAILS(lock(open("a", O_WRONLY), F_SETLK, F_RDLCK), EBADF);
    FAILS(lock(file, F_SETLK, F_WRLCK, -1), EINVAL);
    FAILS(lock(file, F_SETLK, 99), EINVAL);
    FAILS(lock(file, F_SETLK, F_WRLCK, LONG_MAX, 2), EOVERFLOW);
}

TEST(locks, a_waiter_gets_the_lock_when_the_holder_is_killed) {
    const int file = create("a");
    const pid_t child = spawn([&] {
        OK(lock(file, F_SETLK, F_WRLCK));
        pause();
    });
    eventually([&] { return holder(file, 0) != "none"; });
    const auto killer = later([&] { kill(child, SIGKILL); });
    OK(lock(file, F_SETLKW, F_WRLCK));
    EQ(finish(child), -SIGKILL);
}

TEST(locks, one_of_two_deadlocked_processes_is_refused) {
    const int file = create("a");
    const auto is_refused = [&](off_t byte) {
        const bool has_failed = lock(file, F_SETLKW, F_WRLCK, byte, 1) < 0 && errno == EDEADLK;
        OK(lock(file, F_SETLK, F_UNLCK));
        return has_failed ? 1 : 0;
    };
    OK(lock(file, F_SETLK, F_WRLCK, 0, 1));
    const pid_t child = spawn([&] {
        OK(lock(file, F_SETLK, F_WRLCK, 1, 1));
        _exit(is_refused(0));
    });
    eventually([&] { return holder(file, 1) != "none"; });
    const int refusals = is_refused(1);
    EQ(refusals + finish(child), 1);
}

TEST(locks, an_open_file_lock_belongs_to_the_description) {
    const int one = create("a");
    const int other = OK(open("a", O_RDWR));
    OK(lock(one, F_OFD_SETLK, F_WRLCK));
    close(dup(one));
    FAILS(lock(other, F_OFD_SETLK, F_RDLCK), EAGAIN);
    FAILS(lock(one, F_SETLK, F_RDLCK), EAGAIN);
    struct flock range = byte_range(F_WRLCK);
    OK(fcntl(other, F_GETLK, &range));
    EQ(range.l_pid, -1);
    FAILS(fcntl(other, F_OFD_SETLK, &range), EINVAL);
    const auto closer = later([&] { close(one); });
    OK(lock(other, F_OFD_SETLKW, F_WRLCK));
}

TEST(locks, flock_is_shared_or_exclusive) {
    const int one = create("a");
    const int other = OK(open("a", O_RDONLY));
    OK(flock(one, LOCK_SH));
    OK(flock(other, LOCK_SH | LOCK_NB));
    FAILS(flock(other, LOCK_EX | LOCK_NB), EAGAIN);
    FAILS(flock(other, 0), EINVAL);
    EQ(holder(other, 0), "none");
    EQ(run_shell("flock -n a true"), 1);
    const auto closer = later([&] { close(one); });
    OK(flock(other, LOCK_EX));
    EQ(run_child([&] { OK(flock(other, LOCK_UN)); }), 0);
    EQ(run_shell("flock -n a true"), 0);
}

TEST(locks, flock_works_on_directories_and_pipes) {
    OK(flock(open(".", O_RDONLY), LOCK_EX));
    FAILS(flock(open(".", O_RDONLY), LOCK_SH | LOCK_NB), EAGAIN);
    OK(flock(make_pipe().reader, LOCK_SH));
}

TEST(locks, a_signal_interrupts_a_waiter) {
    const int one = create("a");
    const int other = OK(open("a", O_RDWR));
    OK(flock(one, LOCK_EX));
    OK(lock(one, F_OFD_SETLK, F_WRLCK));
    interrupt_repeatedly();
    FAILS(flock(other, LOCK_EX), EINTR);
    FAILS(lock(other, F_SETLKW, F_WRLCK), EINTR);
}

TEST(locks, a_file_has_no_lease_at_first) { EQ(fcntl(create("a"), F_GETLEASE), F_UNLCK); }

TEST(locks, a_wait_for_a_lock_fails_if_its_descriptor_was_closed) {
    const int holder = create("a");
    const int file = OK(open("a", O_RDWR));
    OK(lock(holder, F_OFD_SETLK, F_WRLCK));
    const auto closer = later([&] {
        close(file);
        OK(lock(holder, F_OFD_SETLK, F_UNLCK));
    });
    FAILS(lock(file, F_SETLKW, F_WRLCK), EBADF);
}

}  // namespace
}  // namespace conformance
