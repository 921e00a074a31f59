// Clocks, sleeps and the timers that send signals.

#include <sys/timex.h>

#include "../tasks/gaps.hpp"
#include "../tasks/interval_timer.hpp"
#include "../tasks/scheduler.hpp"
#include "../tasks/signals.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

long read_date() {
    count_clock_read();
    return read_wall_time();
}

bool is_coarse_clock(int id) { return id == CLOCK_REALTIME_COARSE || id == CLOCK_MONOTONIC_COARSE; }

/// Linux has no timers on the clocks that only offer another way to read the time.
bool has_timers(int id) { return id != CLOCK_MONOTONIC_RAW && !is_coarse_clock(id); }

long sleep_on_clock(int id, int flags, user<timespec> request, user<timespec> rest) {
    if (!has_timers(id) || id == CLOCK_THREAD_CPUTIME_ID) return -EOPNOTSUPP;
    const program_clock clock = TRY(clock_of(id));
    if (clock.kind == program_clock::source::thread) return -EINVAL;
    if (clock.counts_processor_time()) return missing("a sleep on processor time", -EOPNOTSUPP);
    const long time = TRY(nanoseconds(TRY(request.read())));
    if (has(flags, TIMER_ABSTIME))
        return clock.kind == program_clock::source::date ? wait_until_date(time, 0)
                                                         : wait_until(time, 0);
    const long outcome = wait_until(deadline_after(time), 0);
    // A signal wakes the thread for one more attempt, so the rest is current when it is needed.
    thread& self = this_thread();
    if (outcome == blocked && next_signal(self) != 0)
        TRY(rest.write_if_set(to_timespec(self.call.deadline - now())));
    return outcome;
}

// ---- setitimer ----

result<signal_timer*> interval_timer_of(int which) {
    constexpr std::array signals{SIGALRM, SIGVTALRM, SIGPROF};
    if (which < ITIMER_REAL || which > ITIMER_PROF) return -EINVAL;
    process& self = this_process();
    std::shared_ptr<signal_timer>& entry = self.timers[-1 - which];
    if (!entry) {
        entry = std::make_shared<signal_timer>(
            TRY(clock_of(which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID)), self,
            signal_from_kernel(signals[as<std::size_t>(which)]));
    }
    return entry.get();
}

itimerval in_microseconds(const itimerspec& value) {
    return {to_timeval(nanoseconds(value.it_interval)), to_timeval(nanoseconds(value.it_value))};
}

long set_interval_timer(int which, user<itimerval> value, user<itimerval> old_value) {
    signal_timer& target = *TRY(interval_timer_of(which));
    const itimerval next = value.is_null() ? itimerval{} : TRY(value.read());
    const itimerval previous = in_microseconds(target.remaining());
    TRY(target.set({to_timespec(TRY(nanoseconds(next.it_interval))),
                    to_timespec(TRY(nanoseconds(next.it_value)))},
                   false));
    return old_value.write_if_set(previous);
}

long set_alarm(unsigned seconds) {
    signal_timer& target = *TRY(interval_timer_of(ITIMER_REAL));
    const long rest = nanoseconds(target.remaining().it_value);
    TRY(target.set({{}, {seconds, 0}}, false));
    return rest == 0 ? 0 : std::max((rest + second / 2) / second, 1L);
}

// ---- timer_create ----

long create_timer(int clock_id, user<sigevent> request, user<int> id_of_timer) {
    if (!has_timers(clock_id)) return -EOPNOTSUPP;
    const program_clock clock = TRY(clock_of(clock_id));
    process& self = this_process();
    const int id = self.timers.empty() ? 0 : std::max(self.timers.rbegin()->first + 1, 0);
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = SIGALRM;
    event.sigev_value.sival_int = id;
    if (!request.is_null()) event = TRY(request.read());
    const bool sends = event.sigev_notify != SIGEV_NONE;
    const int thread_id = event.sigev_notify == SIGEV_THREAD_ID ? event._sigev_un._tid : 0;
    const thread* const receiver = find_thread(thread_id);
    if ((sends && (event.sigev_signo < 1 || event.sigev_signo > signal_max)) ||
        as<unsigned>(event.sigev_notify) > SIGEV_THREAD_ID ||
        (event.sigev_notify == SIGEV_THREAD_ID &&
         (receiver == nullptr || receiver->owner != &self)))
        return -EINVAL;
    siginfo_t details = signal_from_kernel(sends ? event.sigev_signo : 0);
    details.si_code = SI_TIMER;
    details.si_timerid = id;
    details.si_value = event.sigev_value;
    TRY(id_of_timer.write(id));
    self.timers[id] = std::make_shared<signal_timer>(clock, self, details, thread_id);
    return 0;
}

result<signal_timer*> timer_of(int id) {
    const auto it = this_process().timers.find(id);
    if (id < 0 || it == this_process().timers.end()) return -EINVAL;
    return it->second.get();
}

long set_timer(int id, int flags, user<itimerspec> value, user<itimerspec> old_value) {
    signal_timer& target = *TRY(timer_of(id));
    if (value.is_null()) return -EINVAL;
    const itimerspec previous = target.remaining();
    TRY(target.set(TRY(value.read()), has(flags, TIMER_ABSTIME)));
    return old_value.write_if_set(previous);
}

/// Describes a clock that is synchronised. As in a container, no program may adjust it.
long describe_adjustment(user<timex> request) {
    constexpr long usual_tick_us = 10'000;
    const unsigned modes = TRY(request.read()).modes;
    if (modes != 0 && modes != ADJ_OFFSET_SS_READ) return -EPERM;
    timex state{};
    state.time = to_timeval(read_date());
    state.precision = 1;
    state.tick = usual_tick_us;
    TRY(request.write(state));
    return TIME_OK;
}

void add_clock_calls() {
    on(SYS_clock_gettime, [](int id, user<timespec> time) -> long {
        const program_clock clock = TRY(clock_of(id));
        count_clock_read();
        return time.write(to_timespec(clock.read()));
    });
    on(SYS_clock_getres, [](int id, user<timespec> resolution) -> long {
        TRY(clock_of(id));
        // A coarse clock has the resolution of the timer interrupt, here that of CONFIG_HZ=1000.
        return resolution.write_if_set({0, is_coarse_clock(id) ? millisecond : 1});
    });
    on(SYS_gettimeofday, [](user<timeval> time, user<struct timezone> zone) -> long {
        TRY(time.write_if_set(to_timeval(read_date())));
        return zone.write_if_set({});
    });
    on(SYS_time, [](user<long> time) -> long {
        const long seconds = read_date() / second;
        TRY(time.write_if_set(seconds));
        return seconds;
    });
    on(SYS_adjtimex, describe_adjustment);
    on(SYS_clock_adjtime, [](int id, user<timex> request) {
        return id == CLOCK_REALTIME ? describe_adjustment(request) : -EOPNOTSUPP;
    });
    on(SYS_clock_nanosleep, sleep_on_clock);
    on(SYS_nanosleep, [](user<timespec> request, user<timespec> rest) {
        return sleep_on_clock(CLOCK_MONOTONIC, 0, request, rest);
    });
}

}  // namespace

void add_time_calls() {
    add_clock_calls();
    on(SYS_setitimer, set_interval_timer);
    on(SYS_getitimer, [](int which, user<itimerval> value) -> long {
        return value.write(in_microseconds(TRY(interval_timer_of(which))->remaining()));
    });
    on(SYS_alarm, set_alarm);
    on(SYS_timer_create, create_timer);
    on(SYS_timer_settime, set_timer);
    on(SYS_timer_gettime, [](int id, user<itimerspec> value) -> long {
        return value.write(TRY(timer_of(id))->remaining());
    });
    on(SYS_timer_getoverrun, [](int id) -> long { return TRY(timer_of(id))->overruns(); });
    on(SYS_timer_delete, [](int id) -> long {
        TRY(timer_of(id));
        this_process().timers.erase(id);
        return 0;
    });
}

}  // namespace partita::guest
