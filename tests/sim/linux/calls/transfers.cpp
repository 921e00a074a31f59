#include <sys/sendfile.h>

#include "socket_support.hpp"

namespace conformance {
namespace {

TEST(transfers, sendfile_moves_the_offset_or_the_position) {
    const int source = create("a", "abcdef");
    const int target = create("b");
    off_t offset = 4;
    EQ(sendfile(target, source, &offset, 100), 2);
    EQ(offset, 6);
    EQ(sendfile(target, source, &offset, 100), 0);
    OK(lseek(source, 0, SEEK_SET));
    EQ(sendfile(target, source, nullptr, 2), 2);
    EQ(take(source), "cdef");
    EQ(contents("b"), "efab");
    FAILS(sendfile(create("c", "", O_APPEND), source, nullptr, 1), EINVAL);
    FAILS(sendfile(open("b", O_RDONLY), source, nullptr, 1), EBADF);
    offset = -1;
    FAILS(sendfile(target, source, &offset, 1), EINVAL);
}

TEST(transfers, sendfile_sends_a_large_file_over_tcp) {
    const std::string text = pattern(1'000'000);
    const int file = create("a", text);
    const auto ends = tcp_pair();
    const background sender([&] {
        off_t offset = 0;
        while (OK(sendfile(ends.one, file, &offset, text.size())) > 0) continue;
        close(ends.one);
    });
    EQ(take_all(ends.other), text);
}

TEST(transfers, sendfile_consumes_only_what_fits) {
    const int file = create("a", pattern(1'000'000));
    const auto ends = unix_pair(SOCK_STREAM | SOCK_NONBLOCK);
    OK(lseek(file, 0, SEEK_SET));
    const int size = OK(sendfile(ends.one, file, nullptr, 1'000'000));
    CHECK(size < 1'000'000);
    EQ(lseek(file, 0, SEEK_CUR), size);
    EQ(query(ends.other, FIONREAD), size);
}

TEST(transfers, splice_needs_a_pipe_on_one_side) {
    const int source = create("a", "abcdef");
    const int target = create("b");
    const auto ends = make_pipe();
    loff_t offset = 2;
    EQ(splice(source, &offset, ends.writer, nullptr, 3, 0), 3);
    EQ(offset, 5);
    EQ(splice(ends.reader, nullptr, target, nullptr, 100, 0), 3);
    EQ(contents("b"), "cde");
    FAILS(splice(ends.reader, nullptr, target, nullptr, 1, SPLICE_F_NONBLOCK), EAGAIN);
    FAILS(splice(source, nullptr, target, nullptr, 1, 0), EINVAL);
    FAILS(splice(ends.reader, &offset, target, nullptr, 1, 0), ESPIPE);
}

TEST(transfers, splice_relays_between_sockets) {
    const auto input = tcp_pair();
    const auto output = unix_pair();
    const auto ends = make_pipe();
    const auto sender = later([&] {
        put(input.one, "x");
        close(input.one);
    });
    EQ(splice(input.other, nullptr, ends.writer, nullptr, page, 0), 1);
    EQ(splice(ends.reader, nullptr, output.one, nullptr, page, 0), 1);
    EQ(take(output.other), "x");
    EQ(splice(input.other, nullptr, ends.writer, nullptr, page, 0), 0);
}

TEST(transfers, copy_file_range_copies_between_regular_files) {
    const int source = create("a", "abcdef");
    const int target = create("b", "12");
    loff_t offset = 3;
    EQ(copy_file_range(source, &offset, target, nullptr, 100, 0), 3);
    EQ(offset, 6);
    EQ(lseek(target, 0, SEEK_CUR), 5);
    EQ(contents("b"), "12def");
    EQ(copy_file_range(source, nullptr, target, nullptr, 100, 0), 0);
    FAILS(copy_file_range(source, nullptr, target, nullptr, 1, 1), EINVAL);
    FAILS(copy_file_range(source, nullptr, make_pipe().writer, nullptr, 1, 0), EINVAL);
    FAILS(copy_file_range(source, nullptr, create("c", "", O_APPEND), nullptr, 1, 0), EBADF);
    loff_t start = 0;
    offset = 1;
    FAILS(copy_file_range(source, &start, source, &offset, 3, 0), EINVAL);
}

TEST(transfers, cp_preserves_data_mode_and_time) {
    OK(fchmod(create("a", "abc"), 0640));
    nap();
    EQ(run_shell("cp -p a b"), 0);
    EQ(contents("b"), "abc");
    EQ(status("b").st_mode, S_IFREG | 0640);
    EQ(to_nanoseconds(status("b").st_mtim), to_nanoseconds(status("a").st_mtim));
}

TEST(transfers, tee_copies_a_pipe_without_consuming_it) {
    const auto source = make_pipe();
    const auto target = make_pipe();
    const std::string text = "abc";
    const iovec part = buffer_of(text);
    FAILS(tee(source.reader, target.writer, 2, SPLICE_F_NONBLOCK), EAGAIN);
    EQ(vmsplice(source.writer, &part, 1, 0), 3);
    EQ(tee(source.reader, target.writer, 2, 0), 2);
    EQ(take(source.reader), "abc");
    EQ(take(target.reader), "ab");
    FAILS(tee(source.reader, create("a"), 1, 0), EINVAL);
}

TEST(transfers, a_blocking_sendfile_sends_everything) {
    const std::string text = pattern(1'000'000);
    const int file = create("a", text);
    const auto ends = unix_pair();
    const background reader([&] { EQ(take_all(ends.other), text); });
    off_t offset = 0;
    EQ(sendfile(ends.one, file, &offset, text.size()), text.size());
    close(ends.one);
}

TEST(transfers, splice_reports_a_reset_after_the_data_before_it) {
    const auto sockets = tcp_pair();
    const auto ends = make_pipe();
    put(sockets.one, "abc");
    await(sockets.other);
    abort_connection(sockets.one);
    await(sockets.other, POLLRDHUP);
    EQ(splice(sockets.other, nullptr, ends.writer, nullptr, page, 0), 3);
    FAILS(splice(sockets.other, nullptr, ends.writer, nullptr, page, 0), ECONNRESET);
}

}  // namespace
}  // namespace conformance
