#pragma once

#include <sys/time.h>
#include <time.h>

#include <protocol/machine_records.hpp>

#include "../base/result.hpp"
#include "wait_queue.hpp"

// Virtual time and timers. A deadline is a time of the monotonic clock, or `never`.
namespace partita::guest {

/// The monotonic clock. Reading it here takes no time.
long now();
/// The date, in nanoseconds since 1970.
long wall_time();
/// The same for a program that asks for it.
long read_wall_time();
/// Lets this time pass without the simulator.
void spend_time(long time);
/// How far the clock is ahead of the simulator's.
long clock_lead();
/// Lets the time of one clock read and of the preceding work pass, and returns it.
long spend_clock_read(long work_time);
/// Moves the monotonic clock forward without the simulator. Returns false if the deadline is too
/// far away for that.
bool skip_to(long deadline);
void set_time(const protocol::run&);
/// Wakes when a fault sets the date.
wait_queue& date_changes();

constexpr timespec to_timespec(long time) {
    const long seconds = time / second - (time % second < 0 ? 1 : 0);
    return {seconds, time - seconds * second};
}
constexpr timeval to_timeval(long time) { return {time / second, time % second / microsecond}; }
/// Both return -EINVAL for a negative or malformed time, and `never` for more than a century.
long nanoseconds(const timespec&);
long nanoseconds(const timeval&);
/// Requires: `time` is not negative.
inline long deadline_after(long time) { return time == never ? never : now() + time; }

/// Calls on_expiry() once when its time has come, between two system calls.
class timer {
   public:
    timer() = default;
    timer(const timer&) = delete;
    timer& operator=(const timer&) = delete;
    virtual ~timer() { cancel(); }

    /// `never` cancels it. With `is_date`, `time` is a wall time, and follows changes of the date.
    void set(long time, bool is_date = false);
    void cancel();
    /// On the monotonic clock; `never` unless the timer is set.
    [[nodiscard]] long deadline() const;

   protected:
    /// May set timers, send() and ask(). There is no current thread.
    virtual void on_expiry() = 0;

   private:
    friend long fire_timers();
    long time_ = never;
    bool is_date_ = false;
    std::uint64_t sequence_ = 0;  // orders timers with equal times
};

/// Fires the timers that are due and returns the next deadline.
long fire_timers();
/// The length of the longest timer that was set since the last call, or 0. One of more than ten
/// minutes does not count, because programs use such lengths in place of none.
long take_longest_timer();

}  // namespace partita::guest
