#include "work_time.hpp"

#include <algorithm>

#include "../base/abi.hpp"
#include "../base/heap.hpp"
#include "../host/machine.hpp"

namespace partita::guest {
namespace {

/// Few tests that are no stress tests have more events without a rest.
constexpr long free_events = 10'000;
/// The time of an event grows with the stretch: a second has passed after 55,000 events, and ten
/// seconds after 160,000. So a long test costs little more than a short one.
constexpr long growth_per_event = 1;  // in nanoseconds
constexpr long event_time_max = 100 * microsecond;
/// A rest of this length takes one event off the stretch.
constexpr long rest_per_event = 10 * microsecond;

struct work_state {
    long events = 0;
    bool is_suspended = false;
};
constinit shared_state<work_state> stretch;

}  // namespace

long time_of_work(long events) {
    if (!machine().has_work_time || stretch->is_suspended) return 0;
    stretch->events =
        std::min(stretch->events + events, free_events + event_time_max / growth_per_event);
    return events * std::max(stretch->events - free_events, 0L) * growth_per_event;
}

void count_rest(long time) {
    stretch->events = std::max(stretch->events - time / rest_per_event, 0L);
}

void suspend_work_time(bool is_suspended) { stretch->is_suspended = is_suspended; }

}  // namespace partita::guest
