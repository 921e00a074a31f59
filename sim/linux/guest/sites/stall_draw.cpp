#include "stall_draw.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <partita/text/hash.hpp>

#include "../base/heap.hpp"
#include "../tasks/clock.hpp"

namespace partita::guest {
namespace {

struct stall_draw_state {
    bool is_on = false;
    /// `first_place`, `stalls_max` and `delay_max` are what remains of them.
    protocol::draw_stalls odds;
    std::uint64_t draws = 0;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint32_t>
        visits{};                  ///< by code and point
    std::set<unsigned> stalled{};  ///< the threads whose last visit has drawn a stall
    unsigned last_thread = 0;
    long unspent_time = 0;  ///< of that thread's visits since it has last waited
};
constinit shared_state<stall_draw_state> stall_draw;

/// The same number for the same key, throughout the trial.
std::uint64_t bits_for(std::uint64_t key) {
    return mix_bits(stall_draw->odds.seed ^ mix_bits(key));
}

/// Not the node's random numbers, because a program would notice that these are missing.
std::uint64_t next_draw() { return mix_bits(bits_for(0) + ++stall_draw->draws); }

bool is_within(std::uint64_t bits, std::uint32_t chance) {
    return bits % protocol::draw_stalls::whole < chance;
}

/// Most races need only a few switches, and each further one can close their window. But the order
/// in which threads begin to run should vary in every trial.
bool takes_time(const protocol::point_visit& report, bool has_woken) {
    const protocol::draw_stalls& odds = stall_draw->odds;
    const std::uint32_t ordinal = ++stall_draw->visits[{report.code, report.point}];
    if (report.code == 0 && report.point == protocol::start_point) return true;
    if (has_woken && odds.is_eager == 0 && next_draw() % 2 == 0) return true;
    return is_within(next_draw(), odds.chance / (odds.favours_first_visits != 0 ? ordinal : 1));
}

/// A slow thread is like one with a low priority in PCT, and a long visit like a point at which the
/// priorities change.
long draw_visit_time(unsigned thread_number) {
    constexpr std::uint64_t doublings_max = 24;
    constexpr std::uint64_t fractions = 256;
    const protocol::draw_stalls& odds = stall_draw->odds;
    std::uint64_t doublings = bits_for(thread_number) % (odds.thread_doublings + 1);
    while (doublings < doublings_max && is_within(next_draw(), odds.doubling_chance)) ++doublings;
    const long time = odds.unit * as<long>(1 + next_draw() % (2 * fractions)) / as<long>(fractions);
    return std::min(time << doublings, odds.length_max);
}

/// When another thread of the program can next run, unless it waits for an event or a long timer.
long next_turn_of_rival(const thread& self) {
    // A thread of Go sleeps for a moment before it takes a goroutine from another.
    constexpr long short_sleep_max = 100 * microsecond;
    long time = never;
    for (const auto& [id, each] : all_processes()) {
        if (each.job != self.owner->job) continue;
        for (const thread* const other : each.threads) {
            if (other == &self) continue;
            if (other->state == thread::phase::runnable) return now();
            if (other->held_until >= now()) time = std::min(time, other->held_until);
            if (const long end = other->alarm.deadline(); end <= now() + short_sleep_max)
                time = std::min(time, std::max(end, now()));
        }
    }
    return time;
}

}  // namespace

void start_stall_draw(const protocol::draw_stalls& odds) {
    *stall_draw = {.is_on = true, .odds = odds};
}

bool draws_stalls() { return stall_draw->is_on; }

bool draws_at_point(std::uint32_t point) {
    return point == protocol::start_point ||
           is_within(bits_for(~std::uint64_t{point}), stall_draw->odds.call_share);
}

bool begin_draw_at(std::uint32_t place, std::uint64_t ordinal) {
    protocol::draw_stalls& odds = stall_draw->odds;
    if (place != odds.first_place || ordinal != odds.first_visit) return false;
    odds.first_place = 0;
    return true;
}

long draw_stall(const thread& self, const protocol::point_visit& report) {
    stall_draw_state& state = *stall_draw;
    protocol::draw_stalls& odds = state.odds;
    if (!state.is_on || odds.first_place != 0 || odds.stalls_max == 0) return 0;
    const bool is_switch = std::exchange(state.last_thread, self.number) != self.number;
    const bool has_stalled = state.stalled.erase(self.number) != 0;
    if (is_switch) state.unspent_time = 0;
    const long turn = odds.is_eager != 0 ? now() : next_turn_of_rival(self);
    if (turn == never || !takes_time(report, is_switch && !has_stalled)) return 0;
    state.unspent_time += draw_visit_time(self.number);
    if (state.unspent_time <= turn - now()) return 0;
    // A schedule is easier to read and to shorten in whole microseconds.
    const long time = (std::exchange(state.unspent_time, 0) / microsecond + 1) * microsecond;
    // Half of the delay remains for the stalls that follow.
    const long most = std::min(odds.length_max, odds.delay_max / 2 / microsecond * microsecond);
    const long length = std::max(std::min(time, most), odds.length_min);
    if (length > odds.delay_max) return 0;
    odds.delay_max -= length;
    --odds.stalls_max;
    state.stalled.insert(self.number);
    return length;
}

}  // namespace partita::guest
