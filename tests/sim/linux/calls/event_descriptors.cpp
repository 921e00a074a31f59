#include <sys/signalfd.h>
#include <sys/timerfd.h>

#include "support.hpp"

namespace conformance {
namespace {

/// Returns -1 if the read fails.
long read_count(int descriptor) {
    eventfd_t count = 0;
    return eventfd_read(descriptor, &count) < 0 ? -1 : static_cast<long>(count);
}

TEST(event_descriptors, an_eventfd_adds_up_its_writes) {
    const int counter = OK(eventfd(2, EFD_NONBLOCK));
    OK(eventfd_write(counter, 3));
    EQ(ready(counter), POLLIN | POLLOUT);
    EQ(take(counter, 7), "EINVAL");
    EQ(read_count(counter), 5);
    FAILS(read_count(counter), EAGAIN);
    FAILS(eventfd_write(counter, UINT64_MAX), EINVAL);
    OK(eventfd_write(counter, UINT64_MAX - 1));
    EQ(ready(counter), POLLIN);
    FAILS(eventfd_write(counter, 1), EAGAIN);
    FAILS(eventfd(0, 2), EINVAL);
}

TEST(event_descriptors, a_semaphore_eventfd_counts_down) {
    const int counter = OK(eventfd(2, EFD_SEMAPHORE | EFD_NONBLOCK));
    EQ(read_count(counter), 1);
    EQ(read_count(counter), 1);
    FAILS(read_count(counter), EAGAIN);
}

TEST(event_descriptors, an_eventfd_wakes_another_process) {
    const int counter = OK(OLD_SYS(eventfd, 0, 0));
    const pid_t child = spawn([&] { EQ(read_count(counter), 7); });
    nap();
    OK(eventfd_write(counter, 7));
    EQ(finish(child), 0);
}

TEST(event_descriptors, a_timerfd_expires_once) {
    const int timer = OK(timerfd_create(CLOCK_MONOTONIC, 0));
    itimerspec setting{no_time, short_time};
    const long start = now();
    OK(timerfd_settime(timer, 0, &setting, nullptr));
    EQ(read_count(timer), 1);
    CHECK(now() - start >= to_nanoseconds(short_time));
    EQ(ready(timer), 0);
    OK(timerfd_gettime(timer, &setting));
    EQ(to_nanoseconds(setting.it_value), 0);
}

TEST(event_descriptors, a_timerfd_counts_missed_periods) {
    const int timer = OK(timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK));
    const itimerspec setting{short_time, short_time};
    OK(timerfd_settime(timer, 0, &setting, nullptr));
    nap();
    await(timer);
    CHECK(read_count(timer) >= 2);
    await(timer);
    const itimerspec disarmed{};
    itimerspec previous{};
    OK(timerfd_settime(timer, 0, &disarmed, &previous));
    EQ(previous.it_interval.tv_nsec, short_time.tv_nsec);
    FAILS(read_count(timer), EAGAIN);
}

TEST(event_descriptors, a_timerfd_takes_a_date) {
    const int timer = OK(timerfd_create(CLOCK_REALTIME, 0));
    itimerspec setting{no_time, to_timespec(now(CLOCK_REALTIME) + 1000 * second)};
    OK(timerfd_settime(timer, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &setting, nullptr));
    OK(timerfd_gettime(timer, &setting));
    CHECK(setting.it_value.tv_sec > 0 && setting.it_value.tv_sec <= 1000);
    setting.it_value = {1, 0};
    OK(timerfd_settime(timer, TFD_TIMER_ABSTIME, &setting, nullptr));
    EQ(read_count(timer), 1);
    setting.it_value = malformed_time;
    FAILS(timerfd_settime(timer, 0, &setting, nullptr), EINVAL);
    FAILS(timerfd_gettime(STDIN_FILENO, &setting), EINVAL);
    FAILS(timerfd_create(CLOCK_PROCESS_CPUTIME_ID, 0), EINVAL);
}

TEST(event_descriptors, a_signalfd_consumes_the_signals_of_its_mask) {
    block_signal(SIGUSR1);
    block_signal(SIGUSR2);
    sigset_t set = signal_set({SIGUSR1});
    const int signals = OK(signalfd(-1, &set, SFD_NONBLOCK));
    OK(sigqueue(getpid(), SIGUSR2, {.sival_int = 7}));
    EQ(take(signals), "EAGAIN");
    OK(kill(getpid(), SIGUSR1));
    EQ(ready(signals), POLLIN);
    EQ(take(signals, 8), "EINVAL");
    set = signal_set({SIGUSR1, SIGUSR2});
#ifdef SYS_signalfd
    EQ(SYS(signalfd, signals, &set, mask_size), signals);
#else
    EQ(signalfd(signals, &set, 0), signals);
#endif
    signalfd_siginfo infos[3];
    EQ(read(signals, infos, sizeof infos), 2 * sizeof infos[0]);
    EQ(infos[0].ssi_signo, SIGUSR1);
    EQ(infos[0].ssi_pid, getpid());
    EQ(infos[1].ssi_code, SI_QUEUE);
    EQ(infos[1].ssi_int, 7);
    CHECK(!is_pending(SIGUSR1));
    FAILS(signalfd(STDIN_FILENO, &set, 0), EINVAL);
}

TEST(event_descriptors, a_signalfd_wakes_epoll) {
    block_signal(SIGCHLD);
    const sigset_t set = signal_set({SIGCHLD});
    const int signals = OK(signalfd(-1, &set, 0));
    const int poller = OK(epoll_create1(0));
    epoll_event event{EPOLLIN, {}};
    OK(epoll_ctl(poller, EPOLL_CTL_ADD, signals, &event));
    const pid_t child = spawn([] {
        nap();
        _exit(3);
    });
    EQ(epoll_wait(poller, &event, 1, -1), 1);
    signalfd_siginfo info{};
    OK(read(signals, &info, sizeof info));
    EQ(info.ssi_pid, child);
    EQ(info.ssi_status, 3);
}

TEST(event_descriptors, an_inherited_signalfd_reads_the_signals_of_the_child) {
    block_signal(SIGURG);
    const sigset_t set = signal_set({SIGURG});
    const int signals = OK(signalfd(-1, &set, 0));
    const pid_t child = spawn([&] { EQ(take(signals).size(), sizeof(signalfd_siginfo)); });
    nap();
    OK(kill(child, SIGURG));
    EQ(finish(child), 0);
}

TEST(event_descriptors, a_pidfd_signals_and_awaits_its_process) {
    const pid_t child = spawn_idle();
    const int process = OK(SYS(pidfd_open, child, 0));
    EQ(fcntl(process, F_GETFD), FD_CLOEXEC);
    EQ(ready(process), 0);
    OK(SYS(pidfd_send_signal, process, SIGTERM, nullptr, 0));
    EQ(await(process), POLLIN);
    siginfo_t info{};
    OK(waitid(P_PIDFD, static_cast<id_t>(process), &info, WEXITED));
    EQ(info.si_pid, child);
    EQ(info.si_status, SIGTERM);
    FAILS(SYS(pidfd_send_signal, process, 0, nullptr, 0), ESRCH);
    FAILS(SYS(pidfd_open, unused_pid, 0), ESRCH);
    FAILS(SYS(pidfd_send_signal, STDIN_FILENO, 0, nullptr, 0), EBADF);
}

}  // namespace
}  // namespace conformance
