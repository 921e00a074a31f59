#include "clock.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <partita/text/hash.hpp>

#include "../base/heap.hpp"
#include "../host/machine.hpp"

namespace partita::guest {
namespace {

struct clock_state {
    long monotonic = 0;  ///< slightly ahead of `simulator_time`
    long simulator_time = 0;
    long wall_offset = 0;
    std::uint64_t timers_set = 0;
    long longest_timer = 0;
    /// By time and sequence: first the timers of the monotonic clock, then those of the date.
    std::array<std::map<std::pair<long, std::uint64_t>, timer*>, 2> timers;
    wait_queue date_changes;
};
constinit shared_state<clock_state> clocks;

long checked_time(long seconds, long fraction, long unit) {
    constexpr long seconds_max = 4'000'000'000;  // keeps sums of times from overflowing
    if (seconds < 0 || fraction < 0 || fraction >= second / unit) return -EINVAL;
    return seconds >= seconds_max ? never : seconds * second + fraction * unit;
}

}  // namespace

long now() { return clocks->monotonic; }
long wall_time() { return clocks->monotonic + clocks->wall_offset; }

long read_wall_time() {
    machine().uses_chance = true;
    return wall_time();
}

void spend_time(long time) { clocks->monotonic += time; }
long clock_lead() { return now() - clocks->simulator_time; }

/// A read takes time, so that a loop that waits for a time ends. Its length is uneven, because a
/// program that measures a clock's resolution may never see a step if all reads are equally long.
long spend_clock_read(long work_time) {
    constexpr long read_time_min = microsecond / 2;
    const auto extra = as<long>(mix_bits(as<std::uint64_t>(now())) % microsecond);
    const long time = work_time + read_time_min + extra;
    clocks->monotonic += time;
    return time;
}

bool skip_to(long deadline) {
    constexpr long skip_max = millisecond / 10;
    constexpr long lead_max = millisecond;
    if (deadline >= now() + skip_max || deadline >= clocks->simulator_time + lead_max) return false;
    clocks->monotonic = std::max(now(), deadline);
    return true;
}

void set_time(const protocol::run& time) {
    clocks->simulator_time = time.monotonic;
    clocks->monotonic = std::max(now(), time.monotonic);
    // Smaller differences come from rounding while the clock drifts.
    const long offset = time.wall - time.monotonic;
    if (std::abs(offset - clocks->wall_offset) < microsecond) return;
    clocks->wall_offset = offset;
    clocks->date_changes.wake();
}

wait_queue& date_changes() { return clocks->date_changes; }

long nanoseconds(const timespec& time) { return checked_time(time.tv_sec, time.tv_nsec, 1); }
long nanoseconds(const timeval& time) {
    return checked_time(time.tv_sec, time.tv_usec, microsecond);
}

void timer::set(long time, bool is_date) {
    cancel();
    if (time == never) return;
    time_ = time;
    is_date_ = is_date;
    sequence_ = ++clocks->timers_set;
    clocks->timers[is_date_].emplace(std::pair(time_, sequence_), this);
    constexpr long counted_length_max = 600 * second;
    if (const long length = deadline() - now(); length <= counted_length_max)
        clocks->longest_timer = std::max(clocks->longest_timer, length);
}

long take_longest_timer() { return std::exchange(clocks->longest_timer, 0); }

void timer::cancel() {
    if (time_ != never) clocks->timers[is_date_].erase({std::exchange(time_, never), sequence_});
}

long timer::deadline() const {
    return is_date_ && time_ != never ? time_ - clocks->wall_offset : time_;
}

long fire_timers() {
    for (;;) {
        timer* first = nullptr;
        for (const auto& queue : clocks->timers) {
            timer* const candidate = queue.empty() ? nullptr : queue.begin()->second;
            if (candidate != nullptr &&
                (first == nullptr || candidate->deadline() < first->deadline()))
                first = candidate;
        }
        if (first == nullptr) return never;
        if (first->deadline() > now()) return first->deadline();
        first->cancel();
        first->on_expiry();
    }
}

}  // namespace partita::guest
