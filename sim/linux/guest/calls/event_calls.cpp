// eventfd, timerfd and signalfd.

#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include "../files/descriptor_table.hpp"
#include "../files/event_files.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr int descriptor_options = O_CLOEXEC | O_NONBLOCK;

long open_counter(unsigned count, int flags) {
    if (has(flags, ~(descriptor_options | EFD_SEMAPHORE))) return -EINVAL;
    return add_descriptor(std::make_shared<event_counter>(count, has(flags, EFD_SEMAPHORE)), flags);
}

long open_timer_file(int clock, int flags) {
    if (has(flags, ~descriptor_options) ||
        (clock != CLOCK_MONOTONIC && clock != CLOCK_REALTIME && clock != CLOCK_BOOTTIME))
        return -EINVAL;
    return add_descriptor(std::make_shared<timer_file>(TRY(clock_of(clock))), flags);
}

long set_timer_file(int number, int flags, user<itimerspec> value, user<itimerspec> old_value) {
    if (has(flags, ~(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET))) return -EINVAL;
    timer_file& file = *TRY(description_of<timer_file>(number, -EINVAL));
    const itimerspec previous = file.remaining();
    TRY(file.start(TRY(value.read()), flags));
    return old_value.write_if_set(previous);
}

long open_signal_file(int number, user<signal_set> signals, std::size_t size, int flags) {
    if (size != sizeof(signal_set) || has(flags, ~descriptor_options)) return -EINVAL;
    const signal_set mask = TRY(signals.read()) & ~(signal_bit(SIGKILL) | signal_bit(SIGSTOP));
    if (number == -1) number = as<int>(TRY(add_descriptor(std::make_shared<signal_file>(), flags)));
    signal_file& file = *TRY(description_of<signal_file>(number, -EINVAL));
    file.mask = mask;
    file.notify(readable);
    return number;
}

}  // namespace

void add_event_calls() {
    on(SYS_eventfd, [](unsigned count) { return open_counter(count, 0); });
    on(SYS_eventfd2, open_counter);
    on(SYS_timerfd_create, open_timer_file);
    on(SYS_timerfd_settime, set_timer_file);
    on(SYS_timerfd_gettime, [](int number, user<itimerspec> value) -> long {
        return value.write(TRY(description_of<timer_file>(number, -EINVAL))->remaining());
    });
    on(SYS_signalfd, [](int number, user<signal_set> signals, std::size_t size) {
        return open_signal_file(number, signals, size, 0);
    });
    on(SYS_signalfd4, open_signal_file);
}

}  // namespace partita::guest
