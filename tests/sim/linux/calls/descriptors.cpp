#include <termios.h>

#include "support.hpp"

namespace conformance {
namespace {

TEST(descriptors, the_lowest_free_number_is_used) {
    EQ(create("a"), 3);
    EQ(dup(3), 4);
    OK(close(3));
    EQ(dup(4), 3);
    EQ(fcntl(3, F_DUPFD, 20), 20);
    EQ(fcntl(3, F_DUPFD, 20), 21);
    FAILS(fcntl(3, F_DUPFD, -1), EINVAL);
}

TEST(descriptors, a_closed_descriptor_is_refused) {
    for (const long call :
         {SYS_read,       SYS_write,    SYS_close,           SYS_dup,       SYS_fstat,
          SYS_lseek,      SYS_fsync,    SYS_fdatasync,       SYS_syncfs,    SYS_fchdir,
          SYS_fchmod,     SYS_fchown,   SYS_ftruncate,       SYS_ioctl,     SYS_fcntl,
          SYS_getdents64, SYS_fstatfs,  SYS_sync_file_range, SYS_fadvise64, SYS_readahead,
          SYS_pread64,    SYS_pwrite64, SYS_readv,           SYS_writev,    SYS_listen,
          SYS_accept,     SYS_shutdown, SYS_flistxattr}) {
        SCOPED_TRACE(call);
        FAILS(syscall(call, closed_descriptor, 0L, 0L, 0L), EBADF);
    }
}

TEST(descriptors, duplicates_share_the_position_and_the_status_flags) {
    const int file = create("a", "abc");
    const int copy = OK(dup(file));
    OK(lseek(copy, 1, SEEK_SET));
    EQ(take(file), "bc");
    OK(fcntl(copy, F_SETFL, O_APPEND | O_NONBLOCK | O_RDONLY | O_TRUNC));
    EQ(fcntl(file, F_GETFL) & (O_ACCMODE | O_APPEND | O_NONBLOCK | O_CREAT | O_TRUNC),
       O_RDWR | O_APPEND | O_NONBLOCK);
}

TEST(descriptors, close_on_exec_belongs_to_one_descriptor) {
    const int file = create("a", "", O_CLOEXEC);
    EQ(fcntl(file, F_GETFD), FD_CLOEXEC);
    EQ(fcntl(dup(file), F_GETFD), 0);
    EQ(fcntl(fcntl(file, F_DUPFD_CLOEXEC, 0), F_GETFD), FD_CLOEXEC);
    OK(fcntl(file, F_SETFD, 0));
    EQ(fcntl(file, F_GETFD), 0);
    OK(ioctl(file, FIOCLEX));
    EQ(fcntl(file, F_GETFD), FD_CLOEXEC);
    OK(ioctl(file, FIONCLEX));
    EQ(fcntl(file, F_GETFD), 0);
}

TEST(descriptors, dup2_closes_its_target) {
    const auto ends = make_pipe();
    EQ(OLD_SYS(dup2, STDIN_FILENO, ends.writer), ends.writer);
    EQ(take(ends.reader), "");
    EQ(OLD_SYS(dup2, ends.reader, ends.reader), ends.reader);
    FAILS(OLD_SYS(dup2, closed_descriptor, closed_descriptor), EBADF);
    FAILS(OLD_SYS(dup2, ends.reader, -1), EBADF);
}

TEST(descriptors, dup3_refuses_equal_numbers_and_unknown_flags) {
    FAILS(dup3(1, 1, 0), EINVAL);
    FAILS(dup3(1, 9, O_APPEND), EINVAL);
    EQ(dup3(1, 9, O_CLOEXEC), 9);
    EQ(fcntl(9, F_GETFD), FD_CLOEXEC);
}

TEST(descriptors, close_range_closes_both_bounds) {
    for (int number = 10; number < 14; ++number) OK(dup2(0, number));
    OK(SYS(close_range, 11, 12, 0));
    for (int number = 10; number < 14; ++number)
        EQ(fcntl(number, F_GETFD) == 0, number == 10 || number == 13);
    FAILS(SYS(close_range, 12, 11, 0), EINVAL);
}

TEST(descriptors, the_limit_bounds_new_numbers) {
    const rlimit limit{5, 5};
    OK(setrlimit(RLIMIT_NOFILE, &limit));
    EQ(dup(0), 3);
    int ends[2];
    FAILS(pipe(ends), EMFILE);
    EQ(dup(0), 4);
    FAILS(dup(0), EMFILE);
    FAILS(open("a", O_CREAT, 0600), EMFILE);
    FAILS(access("a", F_OK), ENOENT);
    FAILS(dup2(0, 5), EBADF);
    FAILS(fcntl(0, F_DUPFD, 5), EINVAL);
}

TEST(descriptors, the_access_mode_is_enforced) {
    create("a", "abc");
    FAILS(write(open("a", O_RDONLY), "x", 1), EBADF);
    EQ(take(open("a", O_WRONLY)), "EBADF");
}

TEST(descriptors, a_path_descriptor_only_names_a_file) {
    create("a", "abc");
    const int path = OK(open("a", O_PATH));
    EQ(status(path).st_size, 3);
    EQ(fcntl(path, F_GETFL), O_PATH);
    EQ(take(path), "EBADF");
    FAILS(fchmod(path, 0600), EBADF);
    EQ(ready(path), POLLNVAL);
    EQ(contents(descriptor_path(path)), "abc");
}

TEST(descriptors, a_child_shares_the_position_but_not_the_table) {
    const int file = create("a");
    EQ(run_child([&] {
           put(file, "one");
           close(file);
       }),
       0);
    put(file, "two");
    EQ(contents("a"), "onetwo");
}

TEST(descriptors, a_bad_buffer_is_refused) {
    const int file = create("a", "abc");
    FAILS(pread(file, bad_address(), 1, 0), EFAULT);
    FAILS(write(file, bad_address(), 1), EFAULT);
    FAILS(SYS(fstat, file, bad_address()), EFAULT);
    FAILS(SYS(readv, file, bad_address(), 1), EFAULT);
    FAILS(open(bad_address(), O_RDONLY), EFAULT);
    FAILS(OLD_SYS(pipe, reinterpret_cast<int*>(bad_address())), EFAULT);
}

TEST(descriptors, fionbio_switches_blocking) {
    const auto ends = make_pipe();
    int value = 1;
    OK(ioctl(ends.reader, FIONBIO, &value));
    EQ(take(ends.reader), "EAGAIN");
    value = 0;
    OK(ioctl(ends.reader, FIONBIO, &value));
    EQ(fcntl(ends.reader, F_GETFL) & O_NONBLOCK, 0);
}

TEST(descriptors, files_and_pipes_are_not_terminals) {
    char buffer[256]{};
    for (const int descriptor : {create("a"), make_pipe().reader, STDIN_FILENO}) {
        for (const int request : {TCGETS, TCSETS, TIOCGWINSZ, TIOCGPGRP})
            FAILS(SYS(ioctl, descriptor, request, buffer), ENOTTY);
    }
}

TEST(descriptors, the_owner_and_its_signal_are_stored) {
    const int end = OK(socket(AF_INET, SOCK_STREAM, 0));
    EQ(fcntl(end, F_GETOWN), 0);
    OK(fcntl(end, F_SETOWN, getpid()));
    EQ(SYS(fcntl, end, F_GETOWN), getpid());
    f_owner_ex owner{F_OWNER_TID, gettid()};
    OK(fcntl(end, F_SETOWN_EX, &owner));
    owner = {};
    OK(fcntl(end, F_GETOWN_EX, &owner));
    EQ(owner.type, F_OWNER_TID);
    EQ(owner.pid, gettid());
    OK(fcntl(end, F_SETSIG, SIGUSR1));
    EQ(fcntl(end, F_GETSIG), SIGUSR1);
    FAILS(fcntl(end, F_SETSIG, 999), EINVAL);
    FAILS(fcntl(end, F_SETOWN, unused_pid), ESRCH);
}

TEST(descriptors, an_asynchronous_descriptor_signals_its_owner) {
    int ends[2];
    OK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
    block_signal(SIGIO);
    const int enabled = 1;
    OK(ioctl(ends[0], FIOASYNC, &enabled));
    OK(fcntl(ends[0], F_SETOWN, getpid()));
    EQ(fcntl(ends[0], F_GETFL) & O_ASYNC, O_ASYNC);
    put(ends[1], "x");
    take_signal(SIGIO);
}

TEST(descriptors, a_transfer_ends_where_its_buffer_becomes_invalid) {
    auto* pages = static_cast<char*>(
        mmap(nullptr, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    OK(mprotect(pages + page, page, PROT_NONE));
    const int file = create("a", pattern(2 * page));
    EQ(pread(file, pages, 2 * page, 0), page);
    EQ(write(file, pages, 2 * page), page);
    const auto ends = make_pipe();
    put(ends.writer, "abc");
    FAILS(read(ends.reader, pages + page, 3), EFAULT);
    EQ(take(ends.reader), "abc");
}

TEST(descriptors, a_chosen_signal_names_the_descriptor) {
    const auto ends = make_pipe();
    block_signal(SIGRTMIN);
    OK(fcntl(ends.reader, F_SETOWN, getpid()));
    OK(fcntl(ends.reader, F_SETSIG, SIGRTMIN));
    OK(fcntl(ends.reader, F_SETFL, O_ASYNC));
    put(ends.writer, "x");
    const siginfo_t info = take_signal(SIGRTMIN);
    EQ(info.si_code, POLL_IN);
    EQ(info.si_fd, ends.reader);
}

}  // namespace
}  // namespace conformance
