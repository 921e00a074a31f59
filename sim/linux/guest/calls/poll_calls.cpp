// poll, select and epoll.

#include <bit>
#include <climits>

#include "../files/descriptor_table.hpp"
#include "../files/epoll.hpp"
#include "../tasks/signals.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr unsigned always_polled = POLLERR | POLLHUP;

long deadline_in_ms(int timeout) { return timeout < 0 ? never : now() + timeout * millisecond; }

long deadline_of(user<timespec> timeout) {
    return timeout.is_null() ? never : deadline_after(TRY(nanoseconds(TRY(timeout.read()))));
}

/// The time that is left of the call's timeout. `deadline` is that of this attempt.
long time_left(long deadline) {
    const call_state& call = this_thread().call;
    return std::max((call.is_retry ? call.deadline : deadline) - now(), 0L);
}

long apply_call_mask(user<signal_set> mask, std::size_t size) {
    if (mask.is_null()) return 0;
    if (size != sizeof(signal_set)) return -EINVAL;
    mask_during_call(TRY(mask.read()));
    return 0;
}

/// Whether poll or select returns `blocked` if nothing is ready. A pending signal interrupts them
/// even after the deadline.
bool blocks_until(long deadline) {
    return wait_until(deadline, 0) == blocked || next_signal(this_thread()) != 0;
}

/// Returns null unless the number is open. The call does not hold the description.
description* polled(int number) {
    const descriptor_table::entry* const slot = this_process().descriptors->find(number);
    return slot == nullptr || has(slot->target->flags, O_PATH) ? nullptr : slot->target.get();
}

// ---- poll ----

long poll_until(user<pollfd> list, unsigned size, long deadline) {
    if (size > this_process().limits[RLIMIT_NOFILE].rlim_cur) return -EINVAL;
    std::vector<pollfd> entries(size);
    TRY(copy_from_user(entries.data(), list.address, size * sizeof(pollfd)));
    const auto wanted = [](const pollfd& it) {
        return as<unsigned short>(it.events) | always_polled;
    };
    long count = 0;
    for (pollfd& each : entries) {
        description* const target = polled(each.fd);
        each.revents = as<short>(each.fd < 0         ? 0
                                 : target == nullptr ? POLLNVAL
                                                     : target->events() & wanted(each));
        if (each.revents != 0) ++count;
    }
    TRY(copy_to_user(list.address, entries.data(), size * sizeof(pollfd)));
    if (count != 0 || !blocks_until(deadline)) return count;
    for (const pollfd& each : entries) {
        if (each.fd >= 0) watch(polled(each.fd)->waiters, wanted(each));
    }
    return blocked;
}

long poll_with_mask(user<pollfd> list, unsigned size, user<timespec> timeout, user<signal_set> mask,
                    std::size_t mask_size) {
    const long deadline = TRY(deadline_of(timeout));
    TRY(apply_call_mask(mask, mask_size));
    const long count = poll_until(list, size, deadline);
    if (deadline != never) (void)timeout.write(to_timespec(time_left(deadline)));
    return count;
}

// ---- select ----

using bit_words = std::vector<unsigned long>;
using descriptor_sets = std::array<user<unsigned long>, 3>;
constexpr int bits_per_word = sizeof(unsigned long) * CHAR_BIT;
constexpr std::array<unsigned, 3> select_events{readable | always_polled, writable | POLLERR,
                                                POLLPRI};

/// Calls `visit(number)` for each bit below `size`, until that fails.
long for_each_bit(const bit_words& words, int size, const auto& visit) {
    for (std::size_t index = 0; index < words.size(); ++index) {
        for (unsigned long rest = words[index]; rest != 0; rest &= rest - 1) {
            const int number = as<int>(index) * bits_per_word + __builtin_ctzl(rest);
            if (number < size) TRY(visit(number));
        }
    }
    return 0;
}

/// Changes the sets only when it returns, because a blocked call is repeated.
long select_until(int size, const descriptor_sets& sets, long deadline) {
    if (size < 0) return -EINVAL;
    // Linux looks no further than the table of descriptors, which grows in powers of two.
    const auto table_size = std::bit_ceil(as<unsigned>(this_process().descriptors->end()));
    size = std::min(size, std::max(as<int>(table_size), bits_per_word));
    const auto word_count = as<std::size_t>((size + bits_per_word - 1) / bits_per_word);
    std::array<bit_words, 3> wanted;
    std::array<bit_words, 3> ready;
    long count = 0;
    for (std::size_t kind = 0; kind < sets.size(); ++kind) {
        if (sets[kind].is_null()) continue;
        wanted[kind].resize(word_count);
        ready[kind].resize(word_count);
        TRY(copy_from_user(wanted[kind].data(), sets[kind].address, word_count * sizeof(long)));
        TRY(for_each_bit(wanted[kind], size, [&](int number) -> long {
            if (polled(number) == nullptr) return -EBADF;
            if (!has(polled(number)->events(), select_events[kind])) return 0;
            ready[kind][as<std::size_t>(number / bits_per_word)] |= 1UL << number % bits_per_word;
            return ++count;
        }));
    }
    const bool waits = count == 0 && blocks_until(deadline);
    for (std::size_t kind = 0; kind < sets.size(); ++kind) {
        if (!waits) {
            TRY(copy_to_user(sets[kind].address, ready[kind].data(),
                             ready[kind].size() * sizeof(long)));
            continue;
        }
        for_each_bit(wanted[kind], size, [&](int number) -> long {
            watch(polled(number)->waiters, select_events[kind]);
            return 0;
        });
    }
    return waits ? blocked : count;
}

long select_for(int size, user<unsigned long> reads, user<unsigned long> writes,
                user<unsigned long> errors, user<timeval> timeout) {
    constexpr long microseconds = second / microsecond;
    long deadline = never;
    if (!timeout.is_null()) {
        const timeval time = TRY(timeout.read());
        deadline = deadline_after(TRY(nanoseconds(
            timeval{time.tv_sec + time.tv_usec / microseconds, time.tv_usec % microseconds})));
    }
    const long count = select_until(size, {reads, writes, errors}, deadline);
    if (deadline != never) (void)timeout.write(to_timeval(time_left(deadline)));
    return count;
}

struct mask_argument {
    user<signal_set> mask;
    std::size_t size = 0;
};

long select_with_mask(int size, user<unsigned long> reads, user<unsigned long> writes,
                      user<unsigned long> errors, user<timespec> timeout,
                      user<mask_argument> mask) {
    const long deadline = TRY(deadline_of(timeout));
    if (!mask.is_null()) {
        const mask_argument argument = TRY(mask.read());
        TRY(apply_call_mask(argument.mask, argument.size));
    }
    const long count = select_until(size, {reads, writes, errors}, deadline);
    if (deadline != never) (void)timeout.write(to_timespec(time_left(deadline)));
    return count;
}

// ---- epoll ----

long open_epoll_set(int flags) {
    return has(flags, ~O_CLOEXEC) ? -EINVAL : add_descriptor(std::make_shared<epoll_set>(), flags);
}

long change_interest(int set_number, int operation, int number, user<epoll_event> request) {
    description& container = *TRY(description_of(set_number));
    description& target = *TRY(description_of(number));
    if (target.kind == description::category::file) return -EPERM;
    epoll_set* const set = as_kind<epoll_set>(container);
    if (set == nullptr || set == &target) return -EINVAL;
    if (operation == EPOLL_CTL_ADD) return set->add(target, number, TRY(request.read()));
    if (operation == EPOLL_CTL_MOD) return set->modify(target, number, TRY(request.read()));
    return operation == EPOLL_CTL_DEL ? set->remove(target, number) : -EINVAL;
}

long wait_for_events(int number, user<epoll_event> events, int capacity, int timeout) {
    if (capacity <= 0) return -EINVAL;
    epoll_set& set = *TRY(description_of<epoll_set>(number, -EINVAL));
    if (const long count = set.collect(events, capacity); count != 0) return count;
    watch(set.waiters);
    return wait_until(deadline_in_ms(timeout), 0, interruption::always_fails);
}

}  // namespace

void add_poll_calls() {
    on(SYS_poll, [](user<pollfd> list, unsigned size, int timeout) {
        return poll_until(list, size, deadline_in_ms(timeout));
    });
    on(SYS_ppoll, poll_with_mask);
    on(SYS_select, select_for);
    on(SYS_pselect6, select_with_mask);
    on(SYS_epoll_create, [](int size) { return size <= 0 ? -EINVAL : open_epoll_set(0); });
    on(SYS_epoll_create1, open_epoll_set);
    on(SYS_epoll_ctl, change_interest);
    on(SYS_epoll_wait, wait_for_events);
    on(SYS_epoll_pwait,
       [](int number, user<epoll_event> events, int capacity, int timeout, user<signal_set> mask,
          std::size_t mask_size) -> long {
           TRY(apply_call_mask(mask, mask_size));
           return wait_for_events(number, events, capacity, timeout);
       });
}

}  // namespace partita::guest
