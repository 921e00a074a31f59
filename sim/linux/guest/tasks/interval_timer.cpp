#include "interval_timer.hpp"

#include <algorithm>

#include "signals.hpp"

namespace partita::guest {

long program_clock::read() const {
    if (kind == source::monotonic) return now();
    if (kind == source::date) return read_wall_time();
    if (kind == source::process) {
        const process* const target = find_process(owner);
        return target == nullptr ? 0 : target->processor_time;
    }
    const guest::thread* const target = find_thread(owner);
    return target == nullptr ? 0 : target->processor_time;
}

result<program_clock> clock_of(int id) {
    using source = program_clock::source;
    switch (id) {
        case CLOCK_MONOTONIC:
        case CLOCK_MONOTONIC_RAW:
        case CLOCK_MONOTONIC_COARSE:
        case CLOCK_BOOTTIME:
            return program_clock{source::monotonic};
        case CLOCK_REALTIME:
        case CLOCK_REALTIME_COARSE:
        case CLOCK_TAI:
            return program_clock{source::date};
        case CLOCK_PROCESS_CPUTIME_ID:
            return program_clock{source::process, this_process().id};
        case CLOCK_THREAD_CPUTIME_ID:
            return program_clock{source::thread, this_thread().id};
        default:
            break;
    }
    // A negative id is the complement of a process or thread id, followed by three bits.
    constexpr int thread_bit = 4;
    constexpr int kind_bits = 3;
    const int owner = ~(id >> 3);
    if (id >= 0 || (id & kind_bits) == kind_bits) return -EINVAL;
    if (has(id, thread_bit)) {
        const thread* const target = owner == 0 ? &this_thread() : find_thread(owner);
        if (target == nullptr || target->owner != &this_process()) return -EINVAL;
        return program_clock{source::thread, target->id};
    }
    if (owner != 0 && find_process(owner) == nullptr) return -EINVAL;
    return program_clock{source::process, owner == 0 ? this_process().id : owner};
}

long interval_timer::reading() const {
    return is_date_ || clock_.counts_processor_time() ? clock_.read() : now();
}

long interval_timer::set(const itimerspec& value, bool is_absolute) {
    const long first = TRY(nanoseconds(value.it_value));
    interval_ = TRY(nanoseconds(value.it_interval));
    is_date_ = is_absolute && clock_.kind == program_clock::source::date;
    due_ = first == 0 || first == never ? never : is_absolute ? first : reading() + first;
    arm();
    return 0;
}

void interval_timer::arm() {
    if (!clock_.counts_processor_time()) timer::set(due_, is_date_);
}

itimerspec interval_timer::remaining() const {
    const long rest = due_ == never ? 0 : std::max(due_ - reading(), microsecond);
    return {to_timespec(interval_), to_timespec(rest)};
}

void interval_timer::check_processor_time() {
    if (clock_.counts_processor_time() && due_ <= reading()) on_expiry();
}

void interval_timer::on_expiry() {
    const bool repeats = interval_ != 0 && interval_ != never;
    const long count = repeats ? 1 + (reading() - due_) / interval_ : 1;
    due_ = repeats ? due_ + count * interval_ : never;
    arm();
    on_expirations(count);
}

void signal_timer::on_expirations(long count) {
    if (details_.si_signo == 0) return;
    thread* const receiver = thread_id_ == 0 ? nullptr : find_thread(thread_id_);
    if (thread_id_ != 0 && receiver == nullptr) return;
    if (details_.si_code == SI_TIMER) {
        // While its signal is pending, a timer only counts.
        for (siginfo_t& each : (receiver != nullptr ? receiver->pending : owner_.pending).queue) {
            if (each.si_code != SI_TIMER || each.si_timerid != details_.si_timerid) continue;
            each.si_overrun += as<int>(count);
            details_.si_overrun = each.si_overrun;
            return;
        }
        details_.si_overrun = as<int>(count - 1);
    }
    if (receiver != nullptr) {
        send_signal(*receiver, details_);
    } else {
        send_signal(owner_, details_);
    }
}

bool has_timer(const process& owner) {
    return std::ranges::any_of(owner.timers, [](const auto& it) {
        const timespec left = it.second->remaining().it_value;
        return left.tv_sec != 0 || left.tv_nsec != 0;
    });
}

}  // namespace partita::guest
