#include <sys/times.h>
#include <sys/timex.h>

#include "support.hpp"

namespace conformance {
namespace {

int create_timer(clockid_t clock, sigevent* event) {
    int timer = -1;
    OK(SYS(timer_create, clock, event, &timer));
    return timer;
}

sigevent signal_event(int signal) {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = signal;
    event.sigev_value.sival_int = 7;
    return event;
}

TEST(clocks, all_clocks_advance) {
    for (const clockid_t clock :
         {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_REALTIME_COARSE,
          CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME, CLOCK_TAI}) {
        timespec time{};
        OK(SYS(clock_getres, clock, &time));
        CHECK(time.tv_sec == 0 && time.tv_nsec > 0);
        OK(SYS(clock_gettime, clock, &time));
        nap();
        CHECK(now(clock) > to_nanoseconds(time));
    }
    timespec time{};
    FAILS(SYS(clock_gettime, 99, &time), EINVAL);
    FAILS(SYS(clock_getres, 99, &time), EINVAL);
    FAILS(SYS(clock_gettime, CLOCK_REALTIME, bad_address()), EFAULT);
}

TEST(clocks, the_calls_for_the_date_agree) {
    const long before = now(CLOCK_REALTIME_COARSE) / second;
    long stored = 0;
    const long seconds = OLD_SYS(time, &stored);
    timeval date{};
    OK(SYS(gettimeofday, &date, nullptr));
    EQ(stored, seconds);
    CHECK(before <= seconds && seconds <= date.tv_sec &&
          date.tv_sec <= now(CLOCK_REALTIME) / second);
    CHECK(now() < now(CLOCK_REALTIME) / 2);
}

TEST(clocks, a_loop_of_clock_reads_reaches_its_deadline_in_uneven_steps) {
    std::vector<long> steps;
    for (long time = now(), end = time + millisecond; time < end || steps.size() < 100;) {
        steps.push_back(now() - time);
        time += steps.back();
    }
    std::sort(steps.begin(), steps.end());
    CHECK(steps.front() >= 0 && steps.front() != steps.back());
}

TEST(clocks, a_sleep_lasts_at_least_its_time) {
    const long start = now();
    OK(SYS(nanosleep, &short_time, nullptr));
    CHECK(now() - start >= to_nanoseconds(short_time));
    for (const clockid_t clock : {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME}) {
        const timespec end = to_timespec(now(clock) + 5 * millisecond);
        EQ(clock_nanosleep(clock, TIMER_ABSTIME, &end, nullptr), 0);
        CHECK(now(clock) >= to_nanoseconds(end));
        EQ(clock_nanosleep(clock, TIMER_ABSTIME, &no_time, nullptr), 0);
    }
    FAILS(SYS(nanosleep, &malformed_time, nullptr), EINVAL);
    EQ(clock_nanosleep(99, 0, &short_time, nullptr), EINVAL);
}

TEST(clocks, an_interrupted_sleep_reports_the_rest) {
    interrupt_repeatedly(SA_RESTART);
    timespec rest{1000, 0};
    FAILS(SYS(nanosleep, &rest, &rest), EINTR);
    CHECK(rest.tv_sec > 0 && rest.tv_sec <= 1000);
}

TEST(clocks, processor_time_does_not_advance_during_a_sleep) {
    const long before = now(CLOCK_PROCESS_CPUTIME_ID);
    usleep(300'000);
    CHECK(now(CLOCK_PROCESS_CPUTIME_ID) - before < 150 * millisecond);
}

TEST(clocks, processor_time_is_counted_per_thread_and_process) {
    const long before = now(CLOCK_THREAD_CPUTIME_ID);
    background([] {
        while (now(CLOCK_THREAD_CPUTIME_ID) < 50 * millisecond) work();
    }).join();
    clockid_t clock = 0;
    EQ(pthread_getcpuclockid(pthread_self(), &clock), 0);
    CHECK(now(clock) - before < 40 * millisecond);
    EQ(clock_getcpuclockid(getpid(), &clock), 0);
    CHECK(now(clock) >= 50 * millisecond);
    EQ(clock_getcpuclockid(unused_pid >> 4, &clock), ESRCH);
}

TEST(clocks, usage_includes_children_that_were_reaped) {
    const auto used = [](int target) {
        rusage usage{};
        OK(SYS(getrusage, target, &usage));
        timeradd(&usage.ru_utime, &usage.ru_stime, &usage.ru_utime);
        return usage.ru_utime.tv_sec * second + usage.ru_utime.tv_usec * 1000;
    };
    EQ(used(RUSAGE_CHILDREN), 0);
    EQ(run_child([&] {
           while (used(RUSAGE_SELF) < 50 * millisecond) work();
       }),
       0);
    CHECK(used(RUSAGE_CHILDREN) >= 40 * millisecond);
    CHECK(used(RUSAGE_THREAD) < used(RUSAGE_CHILDREN));
    tms ticks{};
    const long start = times(&ticks);
    CHECK(ticks.tms_cutime + ticks.tms_cstime >= 3);
    nap();
    CHECK(times(&ticks) > start);
    rusage usage{};
    FAILS(SYS(getrusage, 5, &usage), EINVAL);
}

TEST(clocks, alarm_and_the_real_timer_are_the_same) {
    EQ(OLD_SYS(alarm, 1000), 0);
    itimerval setting{};
    OK(getitimer(ITIMER_REAL, &setting));
    CHECK(setting.it_value.tv_sec > 0 && setting.it_value.tv_sec <= 1000);
    EQ(run_child([] { EQ(alarm(0), 0); }), 0);
    CHECK(alarm(0) > 0);
    block_signal(SIGALRM);
    setting = {{0, 0}, {0, 1000}};
    OK(setitimer(ITIMER_REAL, &setting, nullptr));
    EQ(take_signal(SIGALRM).si_code, SI_KERNEL);
    FAILS(SYS(setitimer, 9, &setting, nullptr), EINVAL);
}

TEST(clocks, timers_of_processor_time_expire_during_work) {
    catch_signal(SIGVTALRM);
    catch_signal(SIGPROF);
    catch_signal(SIGUSR1);
    const itimerval setting{{0, 5000}, {0, 5000}};
    OK(setitimer(ITIMER_VIRTUAL, &setting, nullptr));
    OK(setitimer(ITIMER_PROF, &setting, nullptr));
    while (caught(SIGVTALRM) < 2 || caught(SIGPROF) < 2) work();
    sigevent event = signal_event(SIGUSR1);
    const itimerspec once{no_time, short_time};
    OK(SYS(timer_settime, create_timer(CLOCK_THREAD_CPUTIME_ID, &event), 0, &once, nullptr));
    while (caught(SIGUSR1) == 0) work();
}

TEST(clocks, a_posix_timer_counts_overruns) {
    block_signal(SIGUSR1);
    sigevent event = signal_event(SIGUSR1);
    const int timer = create_timer(CLOCK_MONOTONIC, &event);
    itimerspec setting{{0, millisecond}, {0, millisecond}};
    OK(SYS(timer_settime, timer, 0, &setting, nullptr));
    nap();
    const siginfo_t info = take_signal(SIGUSR1);
    EQ(info.si_code, SI_TIMER);
    EQ(info.si_int, 7);
    CHECK(info.si_overrun >= 10);
    EQ(SYS(timer_getoverrun, timer), info.si_overrun);
    OK(SYS(timer_gettime, timer, &setting));
    EQ(setting.it_interval.tv_nsec, millisecond);
    EQ(run_child([&] { FAILS(SYS(timer_delete, timer), EINVAL); }), 0);
    OK(SYS(timer_delete, timer));
    FAILS(SYS(timer_gettime, timer, &setting), EINVAL);
}

TEST(clocks, a_posix_timer_sends_sigalrm_by_default) {
    block_signal(SIGALRM);
    const itimerspec setting{no_time, to_timespec(now(CLOCK_REALTIME) + millisecond)};
    OK(SYS(timer_settime, create_timer(CLOCK_REALTIME, nullptr), TIMER_ABSTIME, &setting, nullptr));
    take_signal(SIGALRM);
}

TEST(clocks, a_posix_timer_can_start_a_thread) {
    static std::atomic<bool> has_run = false;
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD;
    event.sigev_notify_function = [](sigval) { has_run = true; };
    timer_t timer{};
    OK(timer_create(CLOCK_MONOTONIC, &event, &timer));
    const itimerspec setting{no_time, short_time};
    OK(timer_settime(timer, 0, &setting, nullptr));
    eventually([] { return has_run.load(); });
}

TEST(clocks, the_state_of_the_clock_can_be_read) {
    timex state{};
    OK(SYS(adjtimex, &state));
    CHECK(state.tick > 0 && state.time.tv_sec > 0);
    state = {};
    OK(SYS(clock_adjtime, CLOCK_REALTIME, &state));
}

TEST(clocks, the_cycle_counter_advances) {
    const auto before = read_counter();
    nap();
    CHECK(read_counter() > before);
}

}  // namespace
}  // namespace conformance
