#include "support.hpp"

namespace conformance {
namespace {

constexpr long pipe_capacity = 65536;

TEST(pipes, bytes_arrive_in_order_and_then_the_end) {
    int ends[2];
    OK(OLD_SYS(pipe, ends));
    put(ends[1], "ab");
    put(ends[1], "cd");
    EQ(query(ends[0], FIONREAD), 4);
    EQ(take(ends[0], 3), "abc");
    close(ends[1]);
    EQ(take(ends[0]), "d");
    EQ(take(ends[0]), "");
}

TEST(pipes, each_end_has_one_direction_and_no_position) {
    const auto ends = make_pipe(O_CLOEXEC);
    char byte = 0;
    EQ(take(ends.writer), "EBADF");
    FAILS(write(ends.reader, "x", 1), EBADF);
    FAILS(lseek(ends.reader, 0, SEEK_SET), ESPIPE);
    FAILS(pread(ends.reader, &byte, 1, 0), ESPIPE);
    FAILS(fsync(ends.writer), EINVAL);
    EQ(read(ends.reader, &byte, 0), 0);
    EQ(status(ends.reader).st_mode, S_IFIFO | 0600);
    EQ(status(ends.reader).st_ino, status(ends.writer).st_ino);
    EQ(fcntl(ends.writer, F_GETFD), FD_CLOEXEC);
    int others[2];
    FAILS(pipe2(others, O_APPEND), EINVAL);
}

TEST(pipes, a_large_nonblocking_write_is_short) {
    const auto ends = make_pipe(O_NONBLOCK);
    const std::string text(1 << 20, 'x');
    EQ(take(ends.reader), "EAGAIN");
    EQ(write(ends.writer, text.data(), text.size()), pipe_capacity);
    FAILS(write(ends.writer, "x", 1), EAGAIN);
    EQ(ready(ends.writer), 0);
    take(ends.reader, page);
    EQ(ready(ends.writer), POLLOUT);
}

TEST(pipes, a_small_write_is_atomic) {
    const auto ends = make_pipe(O_NONBLOCK);
    put(ends.writer, std::string(pipe_capacity - 10, 'x'));
    FAILS(write(ends.writer, "more than ten bytes", 19), EAGAIN);
    EQ(query(ends.reader, FIONREAD), pipe_capacity - 10);
}

TEST(pipes, a_blocking_write_waits_for_the_reader) {
    const auto ends = make_pipe();
    const std::string text = pattern(300'000);
    const pid_t child = spawn([&] { put(ends.writer, text); });
    close(ends.writer);
    EQ(take_all(ends.reader), text);
    EQ(finish(child), 0);
}

TEST(pipes, an_interrupted_write_returns_its_progress) {
    const auto ends = make_pipe();
    const std::string text(100'000, 'x');
    interrupt_repeatedly(SA_RESTART);
    EQ(write(ends.writer, text.data(), text.size()), pipe_capacity);
}

TEST(pipes, a_write_without_readers_raises_sigpipe) {
    const auto ends = make_pipe();
    close(ends.reader);
    EQ(ready(ends.writer), POLLOUT | POLLERR);
    EQ(run_child([&] { put(ends.writer, "x"); }), -SIGPIPE);
    catch_signal(SIGPIPE);
    FAILS(write(ends.writer, "x", 1), EPIPE);
    EQ(caught(SIGPIPE), 1);
}

TEST(pipes, closing_the_last_writer_wakes_the_reader) {
    const auto ends = make_pipe();
    const int copy = dup(ends.writer);
    close(ends.writer);
    EQ(ready(ends.reader), 0);
    const auto closer = later([&] { close(copy); });
    EQ(take(ends.reader), "");
    EQ(ready(ends.reader), POLLHUP);
}

TEST(pipes, the_capacity_is_a_power_of_two_pages) {
    const auto ends = make_pipe();
    EQ(fcntl(ends.reader, F_GETPIPE_SZ), pipe_capacity);
    EQ(fcntl(ends.writer, F_SETPIPE_SZ, 1), page);
    EQ(fcntl(ends.writer, F_SETPIPE_SZ, 3 * page), 4 * page);
    EQ(fill(ends.writer), 4 * page);
    FAILS(fcntl(ends.writer, F_SETPIPE_SZ, page), EBUSY);
    FAILS(fcntl(create("a"), F_GETPIPE_SZ), EBADF);
}

TEST(pipes, opening_a_fifo_waits_for_the_other_side) {
    OK(OLD_SYS(mknod, "fifo", S_IFIFO | 0666, 0));
    EQ(status("fifo").st_mode, S_IFIFO | 0644);
    const pid_t child = spawn([] { put(OK(open("fifo", O_WRONLY)), "abc"); });
    EQ(contents("fifo"), "abc");
    EQ(finish(child), 0);
}

TEST(pipes, a_nonblocking_fifo_needs_a_reader_first) {
    OK(SYS(mknodat, AT_FDCWD, "fifo", S_IFIFO | 0600, 0));
    FAILS(open("fifo", O_WRONLY | O_NONBLOCK), ENXIO);
    const int reader = OK(open("fifo", O_RDONLY | O_NONBLOCK));
    EQ(take(reader), "");
    EQ(ready(reader), 0);
    const int writer = OK(open("fifo", O_WRONLY | O_NONBLOCK));
    EQ(take(reader), "EAGAIN");
    put(writer, "lost");
    close(writer);
    EQ(ready(reader), POLLIN | POLLHUP);
    close(reader);
    EQ(take(open("fifo", O_RDWR | O_NONBLOCK)), "EAGAIN");
}

TEST(pipes, shell_pipelines_work) {
    EQ(run_shell("yes | head -n 2 > out; test $(wc -l < out) = 2"), 0);
    EQ(run_shell("bash -c 'cmp -s <(echo a) <(echo b)'"), 1);
}

}  // namespace
}  // namespace conformance
