#include <sys/select.h>

#include "support.hpp"

namespace conformance {
namespace {

fd_set descriptor_set(std::initializer_list<int> descriptors) {
    fd_set set;
    FD_ZERO(&set);
    for (const int descriptor : descriptors) FD_SET(descriptor, &set);
    return set;
}

TEST(polling, poll_reports_each_entry) {
    const auto ends = make_pipe();
    pollfd entries[] = {{ends.reader, POLLIN, -1},
                        {ends.writer, POLLIN | POLLOUT | POLLWRNORM, 0},
                        {-1, POLLIN, -1},
                        {closed_descriptor, 0, 0},
                        {create("a"), POLLIN | POLLOUT | POLLPRI, 0}};
    EQ(OLD_SYS(poll, entries, 5, -1), 3);
    EQ(entries[0].revents, 0);
    EQ(entries[1].revents, POLLOUT | POLLWRNORM);
    EQ(entries[2].revents, 0);
    EQ(entries[3].revents, POLLNVAL);
    EQ(entries[4].revents, POLLIN | POLLOUT);
}

TEST(polling, poll_waits_for_data_or_its_timeout) {
    const auto ends = make_pipe();
    pollfd entry{ends.reader, POLLRDNORM, 0};
    const long start = now();
    EQ(poll(&entry, 1, 10), 0);
    CHECK(now() - start >= 10 * millisecond);
    const auto writer = later([&] { put(ends.writer, "x"); });
    EQ(poll(&entry, 1, -1), 1);
    EQ(entry.revents, POLLRDNORM);
}

TEST(polling, bad_arguments_are_refused) {
    FAILS(OLD_SYS(poll, reinterpret_cast<pollfd*>(bad_address()), 1, 0), EFAULT);
    FAILS(OLD_SYS(poll, nullptr, INT_MAX, 0), EINVAL);
    FAILS(ppoll(nullptr, 0, &malformed_time, nullptr), EINVAL);
    timeval negative{-1, 0};
    FAILS(OLD_SYS(select, 0, nullptr, nullptr, nullptr, &negative), EINVAL);
    FAILS(OLD_SYS(select, -1, nullptr, nullptr, nullptr, nullptr), EINVAL);
    fd_set set = descriptor_set({20});
    FAILS(OLD_SYS(select, 21, &set, nullptr, nullptr, nullptr), EBADF);
}

TEST(polling, select_keeps_only_ready_descriptors) {
    const auto empty = make_pipe();
    const auto ended = make_pipe();
    const int file = create("a");
    close(ended.writer);
    fd_set readers = descriptor_set({empty.reader, ended.reader, file});
    fd_set writers = descriptor_set({empty.writer, file});
    fd_set urgent = descriptor_set({empty.reader});
    EQ(OLD_SYS(select, file + 1, &readers, &writers, &urgent, nullptr), 4);
    CHECK(!FD_ISSET(empty.reader, &readers) && FD_ISSET(ended.reader, &readers));
    CHECK(FD_ISSET(empty.writer, &writers) && !FD_ISSET(empty.reader, &urgent));
}

TEST(polling, select_and_ppoll_store_the_remaining_time) {
    const auto ends = make_pipe();
    fd_set set = descriptor_set({ends.reader});
    timeval timeout{0, 10'000};
    EQ(OLD_SYS(select, ends.reader + 1, &set, nullptr, nullptr, &timeout), 0);
    EQ(timeout.tv_usec, 0);
    CHECK(!FD_ISSET(ends.reader, &set));
    const auto writer = later([&] { put(ends.writer, "x"); });
    pollfd entry{ends.reader, POLLIN, 0};
    timespec rest{1000, 0};
    EQ(SYS(ppoll, &entry, 1, &rest, nullptr, mask_size), 1);
    CHECK(rest.tv_sec > 0 && rest.tv_sec <= 1000);
}

TEST(polling, a_handler_interrupts_even_with_sa_restart) {
    interrupt_repeatedly(SA_RESTART);
    FAILS(poll(nullptr, 0, -1), EINTR);
    FAILS(OLD_SYS(select, 0, nullptr, nullptr, nullptr, nullptr), EINTR);
}

TEST(polling, ppoll_and_pselect_unblock_signals_while_they_wait) {
    catch_signal(SIGUSR1);
    block_signal(SIGUSR1);
    const sigset_t empty = signal_set({});
    raise(SIGUSR1);
    FAILS(ppoll(nullptr, 0, nullptr, &empty), EINTR);
    raise(SIGUSR1);
    FAILS(pselect(0, nullptr, nullptr, nullptr, nullptr, &empty), EINTR);
    EQ(caught(SIGUSR1), 2);
    EQ(pselect(0, nullptr, nullptr, nullptr, &short_time, &empty), 0);
    CHECK(is_blocked(SIGUSR1));
}

TEST(polling, a_loop_of_empty_polls_sees_a_later_change) {
    const auto ends = make_pipe(O_NONBLOCK);
    const int counter = OK(eventfd(0, EFD_NONBLOCK));
    const auto writer = later([&] { put(ends.writer, "x"); });
    while (take(ends.reader) == "EAGAIN") EQ(take(counter), "EAGAIN");
}

// If the simulator paused this as a loop that polls, it would reach the time limit of a test.
TEST(polling, sweeps_over_many_idle_descriptors_finish) {
    std::vector<int> counters(900);
    for (int& counter : counters) counter = OK(eventfd(0, EFD_NONBLOCK));
    for (int sweep = 0; sweep < 10; ++sweep) {
        for (const int counter : counters) EQ(take(counter, 8), "EAGAIN");
    }
}

TEST(polling, a_ready_descriptor_takes_precedence_over_an_unblocked_signal) {
    catch_signal(SIGUSR1);
    block_signal(SIGUSR1);
    raise(SIGUSR1);
    const sigset_t empty = signal_set({});
    pollfd entry{make_pipe().writer, POLLOUT, 0};
    EQ(ppoll(&entry, 1, nullptr, &empty), 1);
    EQ(caught(SIGUSR1), 0);
    FAILS(ppoll(nullptr, 0, &no_time, &empty), EINTR);
    EQ(caught(SIGUSR1), 1);
}

}  // namespace
}  // namespace conformance
