// These tests need Linux 5.19 or later, with io_uring allowed.

#include <sys/signalfd.h>

#include <array>
#include <map>
#include <random>

#include "ring_support.hpp"
#include "socket_support.hpp"

namespace conformance {
namespace {

constexpr std::uint64_t own_position = ~0UL;
constexpr timespec long_ring_time{1000, 0};

/// Submits what is queued, and returns this many results, ordered by their submission.
std::string ring_results(ring& queue, int count) {
    OK(queue.submit());
    std::multimap<std::uint64_t, int> results;
    for (; count > 0; --count) {
        const ring::completion next = queue.next();
        results.emplace(next.id, next.result);
    }
    std::string text;
    for (const auto& [id, result] : results) {
        text += text.empty() ? "" : " ";
        text += result < 0 ? strerrorname_np(-result) : std::to_string(result);
    }
    return text;
}

TEST(io_uring, setup_rounds_its_sizes_and_checks_its_arguments) {
    ring queue(5);
    EQ(queue.parameters.sq_entries, 8);
    EQ(queue.parameters.cq_entries, 16);
    EQ(link_target(descriptor_path(queue.descriptor)), "anon_inode:[io_uring]");
    io_uring_params parameters{};
    FAILS(SYS(io_uring_setup, 0, &parameters), EINVAL);
    FAILS(SYS(io_uring_setup, 1 << 20, &parameters), EINVAL);
    FAILS(SYS(io_uring_setup, 8, bad_address()), EFAULT);
    parameters.flags = 1U << 31;
    FAILS(SYS(io_uring_setup, 8, &parameters), EINVAL);
    FAILS(SYS(io_uring_enter, make_pipe().reader, 0, 0, 0, nullptr, 0L), EOPNOTSUPP);
    FAILS(queue.enter(0, 0, 1U << 31), EINVAL);
    FAILS(queue.control(1000), EINVAL);
    EQ(queue.run(UINT8_MAX), -EINVAL);
    // The first two entries take the place of the header.
    std::array<io_uring_probe_op, 2 + IORING_OP_RECV> probe{};
    OK(queue.control(IORING_REGISTER_PROBE, probe.data(), IORING_OP_RECV));
    EQ(probe[2 + IORING_OP_SEND].flags, IO_URING_OP_SUPPORTED);
}

TEST(io_uring, a_chain_works_on_files_in_order) {
    ring queue;
    queue.add(IORING_OP_OPENAT, {AT_FDCWD, "file", S_IRWXU}).open_flags = O_RDWR | O_CREAT;
    OK(queue.submit());
    const int file = OK(queue.next().result);
    std::string bytes(4, '-');
    struct statx status {};
    queue.add(IORING_OP_WRITE, {file, "abc", 3, own_position, IOSQE_IO_LINK});
    queue.add(IORING_OP_WRITE, {file, "xy", 2, 2, IOSQE_IO_LINK});
    queue.add(IORING_OP_FSYNC, {.file = file, .flags = IOSQE_IO_LINK});
    queue.add(IORING_OP_READ, {file, bytes.data(), 4, 0, IOSQE_IO_LINK});
    queue.add(IORING_OP_STATX, {AT_FDCWD, "file", STATX_SIZE, address_of(&status), IOSQE_IO_LINK});
    queue.add(IORING_OP_RENAMEAT, {AT_FDCWD, "file", static_cast<unsigned>(AT_FDCWD),
                                   address_of("new"), IOSQE_IO_LINK});
    queue.add(IORING_OP_CLOSE, {file});
    EQ(ring_results(queue, 7), "3 2 0 4 0 0 0");
    EQ(bytes, "abxy");
    EQ(status.stx_size, 4);
    EQ(listing("."), "new");
    EQ(queue.run(IORING_OP_READ, {file, bytes.data(), 4}), -EBADF);
    EQ(queue.run(IORING_OP_UNLINKAT, {AT_FDCWD, "file"}), -ENOENT);
}

TEST(io_uring, buffered_writes_to_one_file_keep_their_order) {
    ring queue;
    const int file = create("file", "", O_APPEND);
    const std::string text = "abcdefgh";
    for (const char& each : text) queue.add(IORING_OP_WRITE, {file, &each, 1});
    EQ(ring_results(queue, 8), "1 1 1 1 1 1 1 1");
    EQ(contents("file"), text);
}

TEST(io_uring, a_failure_or_a_short_read_cancels_the_rest_of_its_chain) {
    ring queue;
    std::string bytes(4, '-');
    const int file = create("file", "ab");
    for (const unsigned link : {IOSQE_IO_LINK, IOSQE_IO_HARDLINK}) {
        queue.add(IORING_OP_READ, {file, bytes.data(), 4, 0, static_cast<std::uint8_t>(link)});
        queue.add(IORING_OP_NOP);
    }
    EQ(ring_results(queue, 4), "2 ECANCELED 2 0");
    queue.add(IORING_OP_NOP, {.flags = IOSQE_IO_LINK});
    queue.add(IORING_OP_READV, {file, bad_address(), 1});
    EQ(ring_results(queue, 2), "ECANCELED EFAULT");
}

TEST(io_uring, a_chain_continues_after_most_failed_calls_on_files_and_names) {
    ring queue;
    const auto [reader, writer] = make_pipe();
    const auto directory = static_cast<unsigned>(AT_FDCWD);
    struct statx status {};
    const auto next_after = [&](std::uint8_t opcode, ring_entry fields) {
        fields.flags = IOSQE_IO_LINK;
        queue.add(opcode, fields);
        queue.add(IORING_OP_NOP);
        return ring_results(queue, 2);
    };
    // Some kernels end all such chains. The simulated one, which has this variable, does not.
    const bool ends_chains = getenv("PARTITA_REPORT") == nullptr &&
                             next_after(IORING_OP_FSYNC, {reader}) == "EINVAL ECANCELED";
    const std::string next = ends_chains ? "ECANCELED" : "0";
    EQ(next_after(IORING_OP_FSYNC, {reader}), "EINVAL " + next);
    EQ(next_after(IORING_OP_SYNC_FILE_RANGE, {reader}), "ESPIPE " + next);
    EQ(next_after(IORING_OP_FALLOCATE, {writer}), "EINVAL " + next);
    EQ(next_after(IORING_OP_SHUTDOWN, {writer}), "ENOTSOCK ECANCELED");
    EQ(next_after(IORING_OP_UNLINKAT, {AT_FDCWD, "a"}), "ENOENT " + next);
    EQ(next_after(IORING_OP_MKDIRAT, {AT_FDCWD, "a/b"}), "ENOENT " + next);
    EQ(next_after(IORING_OP_SYMLINKAT, {AT_FDCWD, "a", 0, address_of("a/b")}), "ENOENT " + next);
    EQ(next_after(IORING_OP_RENAMEAT, {AT_FDCWD, "a", directory, address_of("b")}),
       "ENOENT " + next);
    EQ(next_after(IORING_OP_LINKAT, {AT_FDCWD, "a", directory, address_of("b")}), "ENOENT " + next);
    EQ(next_after(IORING_OP_STATX, {AT_FDCWD, "a", 0, address_of(&status)}), "ENOENT " + next);
    EQ(next_after(IORING_OP_OPENAT, {AT_FDCWD, "a"}), "ENOENT ECANCELED");
    EQ(next_after(IORING_OP_FSYNC, {-1}), "EBADF ECANCELED");
}

TEST(io_uring, a_signalfd_has_the_signals_of_the_submitting_thread) {
    ring queue;
    sigset_t signals{};
    sigaddset(&signals, SIGUSR1);
    OK(sigprocmask(SIG_BLOCK, &signals, nullptr));
    const int file = OK(signalfd(-1, &signals, 0));
    OK(raise(SIGUSR1));
    queue.add(IORING_OP_POLL_ADD, {file}).poll32_events = POLLIN;
    EQ(ring_results(queue, 1), "1");
}

TEST(io_uring, recvmsg_without_a_list_takes_a_whole_selected_buffer) {
    ring queue;
    std::array<int, 2> ends{};
    OK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()));
    std::string bytes(4, '-');
    EQ(queue.run(IORING_OP_PROVIDE_BUFFERS, {1, bytes.data(), 4}), 0);
    put(ends.back(), "ab");
    msghdr header{};
    EQ(queue.run(IORING_OP_RECVMSG, {ends.front(), &header, 1, 0, IOSQE_BUFFER_SELECT}), 2);
    EQ(bytes, "ab--");
}

TEST(io_uring, arguments_may_be_reused_after_the_submission) {
    ring queue;
    const auto [reader, writer] = make_pipe(O_NONBLOCK);
    std::string bytes(4, '-');
    iovec part = buffer_of(bytes);
    std::string path = "first";
    queue.add(IORING_OP_READV, {reader, &part, 1, 0, IOSQE_IO_HARDLINK});
    queue.add(IORING_OP_MKDIRAT, {AT_FDCWD, path.c_str(), S_IRWXU});
    OK(queue.submit());
    part = {};
    path.front() = 'w';
    OK(close(reader));
    put(writer, "ab");
    EQ(ring_results(queue, 2), "2 0");
    EQ(bytes, "ab--");
    EQ(listing("."), "first");
}

TEST(io_uring, sockets_connect_accept_and_transfer) {
    ring queue;
    const int listener = listening_socket();
    const address target = local_address(listener);
    const int client = tcp_socket(SOCK_NONBLOCK);
    queue.add(IORING_OP_ACCEPT, {listener});
    queue.add(IORING_OP_CONNECT, {client, target.data(), 0, target.size});
    OK(queue.submit());
    const int server = queue.next().result + queue.next().result;
    std::string bytes(4, '-');
    queue.add(IORING_OP_RECV, {server, bytes.data(), 4}).msg_flags = MSG_WAITALL;
    queue.add(IORING_OP_SEND, {client, "ab", 2});
    EQ(ring_results(queue, 1), "2");
    const std::string rest = "cd";
    iovec part = buffer_of(rest);
    msghdr header{};
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    queue.add(IORING_OP_SENDMSG, {client, &header, 1});
    EQ(ring_results(queue, 2), "4 2");
    EQ(bytes, "abcd");
    queue.add(IORING_OP_RECV, {server, bytes.data(), 4}).msg_flags = MSG_DONTWAIT;
    EQ(ring_results(queue, 1), "EAGAIN");
    queue.add(IORING_OP_RECVMSG, {server, &header, 1});
    queue.add(IORING_OP_SHUTDOWN, {client, nullptr, SHUT_WR});
    EQ(ring_results(queue, 2), "0 0");
    EQ(queue.run(IORING_OP_SEND, {client, "ab", 2}), -EPIPE);
}

TEST(io_uring, a_timeout_expires_counts_or_is_removed) {
    ring queue;
    const long start = now();
    EQ(queue.run(IORING_OP_TIMEOUT, {-1, &short_time, 1}), -ETIME);
    CHECK(now() - start >= to_nanoseconds(short_time));
    queue.add(IORING_OP_TIMEOUT, {-1, &long_ring_time, 1, 1});
    queue.add(IORING_OP_NOP);
    EQ(ring_results(queue, 2), "0 0");
    const std::uint64_t id = queue.add(IORING_OP_TIMEOUT, {-1, &long_ring_time, 1}).user_data;
    queue.add(IORING_OP_TIMEOUT_REMOVE).addr = id;
    queue.add(IORING_OP_TIMEOUT_REMOVE).addr = id;
    EQ(ring_results(queue, 3), "ECANCELED 0 ENOENT");
    const io_uring_getevents_arg options{0, 0, 0, address_of(&short_time)};
    FAILS(
        queue.enter(0, 1, IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG, &options, sizeof options),
        ETIME);
    interrupt_repeatedly(SA_RESTART);
    FAILS(queue.enter(0, 1, IORING_ENTER_GETEVENTS), EINTR);
}

TEST(io_uring, a_linked_timeout_limits_its_request) {
    ring queue;
    const auto [reader, writer] = make_pipe();
    char byte = 0;
    const auto read_within = [&, file = reader](const timespec& time) {
        queue.add(IORING_OP_READ, {file, &byte, 1, 0, IOSQE_IO_LINK});
        queue.add(IORING_OP_LINK_TIMEOUT, {-1, &time, 1, 0, IOSQE_IO_LINK});
        queue.add(IORING_OP_NOP);
        return ring_results(queue, 3);
    };
    EQ(read_within(short_time), "ECANCELED ETIME ECANCELED");
    put(writer, "a");
    EQ(read_within(long_ring_time), "1 ECANCELED 0");
    EQ(queue.run(IORING_OP_LINK_TIMEOUT, {-1, &short_time, 1}), -EINVAL);
}

TEST(io_uring, polls_repeat_until_they_are_cancelled) {
    ring queue;
    const int counter = OK(eventfd(0, 0));
    queue.add(IORING_OP_POLL_ADD, {counter, nullptr, IORING_POLL_ADD_MULTI}).poll32_events = POLLIN;
    OK(queue.submit());
    for (int round = 0; round < 2; ++round) {
        OK(eventfd_write(counter, 1));
        const ring::completion next = queue.next();
        EQ(next.result & POLLIN, POLLIN);
        EQ(next.flags, IORING_CQE_F_MORE);
    }
    queue.add(IORING_OP_ASYNC_CANCEL).addr = 1;
    EQ(ring_results(queue, 2), "ECANCELED 0");
    queue.add(IORING_OP_ASYNC_CANCEL).addr = 1;
    EQ(ring_results(queue, 1), "ENOENT");
}

TEST(io_uring, a_draining_request_separates_earlier_from_later_ones) {
    ring queue;
    queue.add(IORING_OP_TIMEOUT, {-1, &short_time, 1});
    queue.add(IORING_OP_NOP, {.flags = IOSQE_IO_DRAIN});
    queue.add(IORING_OP_NOP);
    OK(queue.submit());
    for (const int id : {1, 2, 3}) EQ(queue.next().id, id);
}

TEST(io_uring, registered_files_and_buffers_replace_descriptors_and_addresses) {
    ring queue;
    const std::array files{-1, create("file")};
    std::string bytes = "abcd";
    const iovec part = buffer_of(bytes);
    OK(queue.control(IORING_REGISTER_FILES, files.data(), 2));
    FAILS(queue.control(IORING_REGISTER_FILES, files.data(), 2), EBUSY);
    OK(queue.control(IORING_REGISTER_BUFFERS, &part, 1));
    OK(close(files[1]));
    EQ(queue.run(IORING_OP_WRITE_FIXED, {1, bytes.data() + 1, 3, 0, IOSQE_FIXED_FILE}), 3);
    EQ(queue.run(IORING_OP_WRITE_FIXED, {1, bytes.data() + 1, 4, 0, IOSQE_FIXED_FILE}), -EFAULT);
    EQ(queue.run(IORING_OP_FSYNC, {.file = 0, .flags = IOSQE_FIXED_FILE}), -EBADF);
    queue.add(IORING_OP_OPENAT, {AT_FDCWD, "file", 0, 0, IOSQE_IO_LINK}).file_index = 1;
    queue.add(IORING_OP_READ_FIXED, {0, bytes.data(), 3, 0, IOSQE_FIXED_FILE});
    EQ(ring_results(queue, 2), "0 3");
    EQ(bytes, "bcdd");
    OK(queue.control(IORING_UNREGISTER_FILES));
    FAILS(queue.control(IORING_UNREGISTER_FILES), ENXIO);
    OK(queue.control(IORING_UNREGISTER_BUFFERS));
}

TEST(io_uring, a_receive_takes_a_provided_buffer) {
    ring queue;
    const auto [one, other] = unix_pair();
    std::string bytes(4, '-');
    constexpr unsigned first_id = 5;
    EQ(queue.run(IORING_OP_PROVIDE_BUFFERS, {1, bytes.data(), 4, first_id}), 0);
    queue.add(IORING_OP_RECV, {one, nullptr, 4, 0, IOSQE_BUFFER_SELECT});
    OK(queue.submit());
    put(other, "abcdef");
    const ring::completion next = queue.next();
    EQ(next.flags >> IORING_CQE_BUFFER_SHIFT, first_id);
    EQ(bytes, "abcd");
    EQ(queue.run(IORING_OP_RECV, {one, nullptr, 4, 0, IOSQE_BUFFER_SELECT}), -ENOBUFS);
}

TEST(io_uring, completions_notify_and_are_never_dropped) {
    ring queue(1);
    const int counter = OK(eventfd(0, 0));
    OK(queue.control(IORING_REGISTER_EVENTFD, &counter, 1));
    EQ(ready(queue.descriptor), POLLOUT);
    for (int count = 0; count < 5; ++count) {
        queue.add(IORING_OP_NOP);
        EQ(queue.submit(), 1);
    }
    EQ(ready(queue.descriptor), POLLIN | POLLOUT);
    EQ(ready(counter, POLLIN), POLLIN);
    EQ(queue.completions(), 2);
    EQ(queue.word(queue.parameters.sq_off.flags).load(), IORING_SQ_CQ_OVERFLOW);
    for (const int id : {1, 2, 3, 4, 5}) EQ(queue.next().id, id);
}

TEST(io_uring, another_process_sees_the_completion_and_the_submitter_gets_the_data) {
    ring queue;
    const auto [reader, writer] = make_pipe();
    const pipe_ends reaped = make_pipe();
    char byte = '-';
    const pid_t child = spawn([&, file = reader] {
        queue.add(IORING_OP_READ, {file, &byte, 1});
        OK(queue.submit());
        EQ(take(reaped.reader), "done");
        EQ(byte, 'a');
    });
    nap();
    put(writer, "a");
    EQ(queue.next().result, 1);
    EQ(byte, '-');
    put(reaped.writer, "done");
    EQ(finish(child), 0);
}

TEST(io_uring, the_exit_of_a_process_cancels_its_requests) {
    ring queue;
    EQ(run_child([&] {
           queue.add(IORING_OP_POLL_ADD, {make_pipe().reader}).poll32_events = POLLPRI;
           OK(queue.submit());
           OK(queue.enter(0, 0, IORING_ENTER_GETEVENTS));
       }),
       0);
    const int result = queue.next().result;
    // The exit also closes the other end of the pipe.
    CHECK(result == -ECANCELED || result == POLLHUP);
}

TEST(io_uring, garbage_in_the_queues_does_no_harm) {
    ring queue;
    queue.add(IORING_OP_NOP);
    queue.word(queue.parameters.sq_off.array) = UINT_MAX;
    EQ(queue.submit(), 0);
    EQ(queue.word(queue.parameters.sq_off.dropped).load(), 1);
    constexpr std::array opcodes{
        IORING_OP_NOP,      IORING_OP_TIMEOUT,     IORING_OP_LINK_TIMEOUT,  IORING_OP_ASYNC_CANCEL,
        IORING_OP_POLL_ADD, IORING_OP_POLL_REMOVE, IORING_OP_TIMEOUT_REMOVE};
    std::minstd_rand random;  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same in every run
    for (int round = 0; round < 2000; ++round) {
        io_uring_sqe& entry = queue.add(opcodes[random() % opcodes.size()], {queue.descriptor});
        entry.flags = static_cast<std::uint8_t>(random() % 4 == 0 ? random() : IOSQE_IO_LINK);
        entry.addr = random() % 2 == 0 ? address_of(&short_time) : random() % 2;
        entry.len = static_cast<unsigned>(random() % 2);
        entry.user_data = random() % 2;
        if (random() % 2 == 0) continue;
        queue.word(queue.parameters.cq_off.head) = static_cast<unsigned>(random());
        OK(queue.enter(UINT_MAX, 0, 0));
    }
    EQ(ring().run(IORING_OP_NOP), 0);
}

}  // namespace
}  // namespace conformance
