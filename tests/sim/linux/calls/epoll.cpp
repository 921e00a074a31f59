#include "support.hpp"

namespace conformance {
namespace {

int control(int poller, int operation, int descriptor, std::uint32_t events = EPOLLIN) {
    epoll_event event{events, {.fd = descriptor}};
    return epoll_ctl(poller, operation, descriptor, &event);
}

int watching(int descriptor, std::uint32_t events) {
    const int poller = OK(epoll_create1(0));
    OK(control(poller, EPOLL_CTL_ADD, descriptor, events));
    return poller;
}

/// All zero if there is no event.
epoll_event next_event(int poller, int timeout_ms = 0) {
    epoll_event event{};
    OK(OLD_SYS(epoll_wait, poller, &event, 1, timeout_ms));
    return event;
}

TEST(epoll, a_level_is_reported_until_it_ends) {
    const auto ends = make_pipe();
    const int poller = watching(ends.reader, EPOLLIN | EPOLLRDNORM);
    EQ(next_event(poller, 5).events, 0);
    put(ends.writer, "x");
    EQ(next_event(poller).events, EPOLLIN | EPOLLRDNORM);
    EQ(next_event(poller).data.fd, ends.reader);
    take(ends.reader);
    EQ(next_event(poller).events, 0);
}

TEST(epoll, an_edge_is_reported_once_per_write) {
    const auto ends = make_pipe();
    const int poller = watching(ends.reader, EPOLLIN | EPOLLET);
    for (int round = 0; round < 2; ++round) {
        put(ends.writer, "ab");
        EQ(next_event(poller).events, EPOLLIN);
        EQ(next_event(poller).events, 0);
    }
    OK(control(poller, EPOLL_CTL_MOD, ends.reader, EPOLLIN | EPOLLET));
    EQ(next_event(poller).events, EPOLLIN);
}

TEST(epoll, a_single_shot_needs_rearming) {
    const auto ends = make_pipe();
    const int poller = watching(ends.reader, EPOLLIN | EPOLLONESHOT);
    put(ends.writer, "x");
    EQ(next_event(poller).events, EPOLLIN);
    close(ends.writer);
    EQ(next_event(poller).events, 0);
    OK(control(poller, EPOLL_CTL_MOD, ends.reader, 0));
    EQ(next_event(poller).events, EPOLLHUP);
}

TEST(epoll, bad_requests_are_refused) {
    const auto ends = make_pipe();
    const int poller = watching(ends.reader, EPOLLIN);
    FAILS(control(poller, EPOLL_CTL_ADD, ends.reader), EEXIST);
    FAILS(control(poller, EPOLL_CTL_MOD, ends.writer), ENOENT);
    FAILS(control(poller, EPOLL_CTL_DEL, ends.writer), ENOENT);
    FAILS(control(poller, EPOLL_CTL_ADD, poller), EINVAL);
    FAILS(control(poller, EPOLL_CTL_ADD, create("a")), EPERM);
    FAILS(control(poller, EPOLL_CTL_ADD, STDIN_FILENO), EPERM);
    FAILS(control(poller, EPOLL_CTL_ADD, closed_descriptor), EBADF);
    FAILS(control(ends.reader, EPOLL_CTL_ADD, ends.writer), EINVAL);
    FAILS(control(poller, EPOLL_CTL_MOD, ends.reader, EPOLLIN | EPOLLEXCLUSIVE), EINVAL);
    epoll_event event{};
    FAILS(OLD_SYS(epoll_wait, poller, &event, 0, 0), EINVAL);
    FAILS(OLD_SYS(epoll_create, 0), EINVAL);
    FAILS(epoll_create1(1), EINVAL);
    EQ(fcntl(epoll_create1(EPOLL_CLOEXEC), F_GETFD), FD_CLOEXEC);
}

TEST(epoll, an_interest_lasts_as_long_as_its_open_file) {
    const auto ends = make_pipe();
    const int poller = watching(ends.writer, EPOLLOUT);
    const int copy = dup(ends.writer);
    close(ends.writer);
    EQ(next_event(poller).data.fd, ends.writer);
    close(copy);
    EQ(next_event(poller).events, 0);
    EQ(take(ends.reader), "");
}

TEST(epoll, a_removed_interest_reports_nothing) {
    const int counter = eventfd(1, 0);
    const int poller = watching(counter, EPOLLIN);
    OK(epoll_ctl(poller, EPOLL_CTL_DEL, counter, nullptr));
    EQ(next_event(poller).events, 0);
}

TEST(epoll, ready_descriptors_take_turns) {
    const int poller = OK(OLD_SYS(epoll_create, 1));
    const int counters[] = {eventfd(1, 0), eventfd(1, 0), eventfd(1, 0)};
    for (const int counter : counters) OK(control(poller, EPOLL_CTL_ADD, counter));
    for (int turn = 0; turn < 6; ++turn) EQ(next_event(poller).data.fd, counters[turn % 3]);
}

TEST(epoll, instances_nest_but_not_in_a_cycle) {
    const auto ends = make_pipe();
    const int inner = watching(ends.reader, EPOLLIN);
    const int outer = watching(inner, EPOLLIN);
    FAILS(control(inner, EPOLL_CTL_ADD, outer), ELOOP);
    EQ(ready(outer), 0);
    const auto writer = later([&] { put(ends.writer, "x"); });
    EQ(next_event(outer, -1).data.fd, inner);
    EQ(ready(outer), POLLIN);
    take(ends.reader);
    EQ(ready(outer), 0);
}

TEST(epoll, adding_a_ready_descriptor_wakes_a_waiter) {
    const int poller = OK(epoll_create1(0));
    const auto adder = later([&] { OK(control(poller, EPOLL_CTL_ADD, eventfd(1, 0))); });
    EQ(next_event(poller, -1).events, EPOLLIN);
}

TEST(epoll, a_level_wakes_all_waiters) {
    const auto ends = make_pipe();
    const int poller = watching(ends.reader, EPOLLIN | EPOLLEXCLUSIVE);
    const background other([&] { EQ(next_event(poller, -1).events, EPOLLIN); });
    const auto writer = later([&] { put(ends.writer, "x"); });
    EQ(next_event(poller, -1).events, EPOLLIN);
}

TEST(epoll, epoll_pwait_unblocks_signals_while_it_waits) {
    catch_signal(SIGUSR1, SA_RESTART);
    block_signal(SIGUSR1);
    raise(SIGUSR1);
    const sigset_t empty = signal_set({});
    epoll_event event{};
    FAILS(epoll_pwait(epoll_create1(0), &event, 1, -1, &empty), EINTR);
    EQ(caught(SIGUSR1), 1);
    CHECK(is_blocked(SIGUSR1));
}

TEST(epoll, a_child_shares_the_instance) {
    const int counter = eventfd(0, 0);
    const int poller = OK(epoll_create1(0));
    EQ(run_child([&] { OK(control(poller, EPOLL_CTL_ADD, counter, EPOLLIN | EPOLLET)); }), 0);
    for (int round = 0; round < 2; ++round) {
        OK(eventfd_write(counter, 1));
        EQ(next_event(poller).events, EPOLLIN);
    }
}

TEST(epoll, an_edge_reports_new_space_in_a_pipe) {
    const auto ends = make_pipe(O_NONBLOCK);
    const int poller = watching(ends.writer, EPOLLOUT | EPOLLET);
    fill(ends.writer);
    EQ(next_event(poller).events, 0);
    take_all(ends.reader);
    EQ(next_event(poller).events, EPOLLOUT);
    close(ends.reader);
    EQ(next_event(poller).events, EPOLLOUT | EPOLLERR);
}

}  // namespace
}  // namespace conformance
