// Clocks, sleeps and timers in virtual time.

#include <sys/time.h>

#include <utility>

#include "kernel.hpp"

namespace partita::guest {

struct timer_file final : description {
    static constexpr category own_kind = category::timer;
    explicit timer_file(int clock) {
        kind = own_kind;
        countdown.clock = clock;
        state().timer_files.push_back(this);
    }
    ~timer_file() override { std::erase(state().timer_files, this); }
    long read(std::span<char> buffer) override {
        if (buffer.size() < sizeof expirations) return -EINVAL;
        if (expirations == 0) return -EAGAIN;
        *as<long*>(buffer.data()) = std::exchange(expirations, 0);
        return sizeof expirations;
    }
    unsigned events() override { return expirations != 0 ? POLLIN : 0; }

    timer countdown;
    long expirations = 0;
};

namespace {

/// Longer times are clamped, so that sums do not overflow.
constexpr long seconds_max = 4'000'000'000;

/// The value of a clock when virtual time is 0.
long origin_of(int clock) {
    constexpr long epoch = 1'700'000'000 * second;
    constexpr long uptime = 1'000 * second;
    const bool is_wall =
        clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
    return is_wall ? epoch + state().wall_offset : uptime;
}

timespec to_timespec(long time) { return {time / second, time % second}; }
timespec to_timespec(timeval time) { return {time.tv_sec, time.tv_usec * 1000}; }
timeval to_timeval(timespec time) { return {time.tv_sec, time.tv_nsec / 1000}; }

long sleep_for(int clock, int flags, const timespec* time, timespec* rest) {
    if (time == nullptr) return -EFAULT;
    if ((flags & TIMER_ABSTIME) != 0) return wait_until(deadline_at(clock, time), 0);
    const long result = wait_until(deadline_after(time), 0);
    if (result == blocked && rest != nullptr)
        *rest = to_timespec(this_thread().deadline - state().now);
    return result;
}

long set_interval_timer(int which, const itimerval* value, itimerval* old_value) {
    // The other timers count processor time, which does not pass.
    timer unused;
    itimerspec next{};
    itimerspec previous{};
    if (value != nullptr) next = {to_timespec(value->it_interval), to_timespec(value->it_value)};
    (which == ITIMER_REAL ? this_process().timers[0] : unused)
        .set(0, value != nullptr ? &next : nullptr, &previous);
    if (old_value != nullptr)
        *old_value = {to_timeval(previous.it_interval), to_timeval(previous.it_value)};
    return 0;
}

long create_timer(int clock, const sigevent* event, int* id) {
    if (event != nullptr && event->sigev_notify != SIGEV_SIGNAL)
        refuse("is simulated only with SIGEV_SIGNAL", SYS_timer_create);
    const int signal = event != nullptr ? event->sigev_signo : SIGALRM;
    if (signal < 1 || signal > 64) return -EINVAL;
    auto& timers = this_process().timers;
    *id = timers.empty() ? 1 : timers.rbegin()->first + 1;
    timers[*id] = {.clock = clock, .signal = signal};
    if (event != nullptr) timers[*id].signal_value = event->sigev_value;
    return 0;
}

long set_timer(int id, int flags, const itimerspec* value, itimerspec* old_value) {
    if (!this_process().timers.contains(id)) return -EINVAL;
    return this_process().timers[id].set(flags, value, old_value);
}

long set_timer_file(int number, int flags, const itimerspec* value, itimerspec* old_value) {
    auto& file = description_of<timer_file>(number, EINVAL);
    if (value != nullptr) file.expirations = 0;
    return file.countdown.set(flags, value, old_value);
}

}  // namespace

/// Each read takes a microsecond, so that a loop that waits for a time ends.
long read_clock(int clock) {
    ++this_thread().polling;
    state().now += 1000;
    return state().now + origin_of(clock);
}

long nanoseconds(const timespec& time) {
    if (time.tv_sec < 0 || time.tv_nsec < 0 || time.tv_nsec >= second) fail_call(EINVAL);
    return std::min(time.tv_sec, seconds_max) * second + time.tv_nsec;
}

long deadline_after(const timespec* time) {
    return time == nullptr || time->tv_sec >= seconds_max ? never
                                                          : state().now + nanoseconds(*time);
}

long deadline_at(int clock, const timespec* time) {
    return time == nullptr || time->tv_sec >= seconds_max ? never
                                                          : nanoseconds(*time) - origin_of(clock);
}

long timer::expire() {
    if (deadline > state().now) return 0;
    const long count = interval == 0 ? 1 : 1 + (state().now - deadline) / interval;
    deadline = interval == 0 ? never : deadline + count * interval;
    return count;
}

long timer::set(int flags, const itimerspec* value, itimerspec* old_value) {
    const long rest = deadline == never ? 0 : std::max(deadline - state().now, 1L);
    const itimerspec previous{to_timespec(interval), to_timespec(rest)};
    if (value != nullptr) {
        interval = nanoseconds(value->it_interval);
        deadline = nanoseconds(value->it_value) == 0 ? never
                   : (flags & TIMER_ABSTIME) != 0    ? deadline_at(clock, &value->it_value)
                                                     : deadline_after(&value->it_value);
    }
    if (old_value != nullptr) *old_value = previous;
    return 0;
}

long fire_timers() {
    long next = never;
    for (timer_file* const file : state().timer_files) {
        const long count = file->countdown.expire();
        file->expirations += count;
        if (count != 0) file->notify();
        next = std::min(next, file->countdown.deadline);
    }
    for (auto& [id, owner] : state().processes) {
        for (auto& [number, each] : owner.timers) {
            if (each.expire() != 0) {
                siginfo_t& details = raise_in(owner, each.signal);
                details.si_code = SI_TIMER;
                details.si_value = each.signal_value;
            }
            next = std::min(next, each.deadline);
        }
    }
    return next;
}

void add_time_calls() {
    on(SYS_clock_gettime, [](int clock, timespec* time) {
        *time = to_timespec(read_clock(clock));
        return 0;
    });
    on(SYS_clock_getres, [](int, timespec* time) {
        if (time != nullptr) *time = {0, 1};
        return 0;
    });
    on(SYS_gettimeofday, [](timeval* time, struct timezone* zone) {
        if (time != nullptr) *time = to_timeval(to_timespec(read_clock(CLOCK_REALTIME)));
        if (zone != nullptr) *zone = {};
        return 0;
    });
    on(SYS_time, [](long* time) {
        const long seconds = read_clock(CLOCK_REALTIME) / second;
        if (time != nullptr) *time = seconds;
        return seconds;
    });
    on(SYS_clock_nanosleep, sleep_for);
    on(SYS_nanosleep, [](timespec* time, timespec* rest) { return sleep_for(0, 0, time, rest); });
    on(SYS_setitimer, set_interval_timer);
    on(SYS_getitimer,
       [](int which, itimerval* value) { return set_interval_timer(which, nullptr, value); });
    on(SYS_alarm, [](unsigned seconds) {
        itimerval value{{}, {seconds, 0}};
        set_interval_timer(ITIMER_REAL, &value, &value);
        return value.it_value.tv_sec + (value.it_value.tv_usec != 0 ? 1 : 0);
    });
    on(SYS_timer_create, create_timer);
    on(SYS_timer_settime, set_timer);
    on(SYS_timer_gettime, [](int id, itimerspec* value) { return set_timer(id, 0, {}, value); });
    on(SYS_timer_delete, [](int id) { return this_process().timers.erase(id) != 0 ? 0 : -EINVAL; });
    on(SYS_timerfd_create, [](int clock, int flags) {
        return add_descriptor(std::make_shared<timer_file>(clock), flags);
    });
    on(SYS_timerfd_settime, set_timer_file);
    on(SYS_timerfd_gettime,
       [](int number, itimerspec* value) { return set_timer_file(number, 0, nullptr, value); });
}

}  // namespace partita::guest
