// poll, select and epoll.

#include <sys/epoll.h>

#include "kernel.hpp"

namespace partita::guest {
namespace {

constexpr unsigned always_reported = POLLERR | POLLHUP;

long deadline_in_ms(int timeout) {
    return timeout < 0 ? never : state().now + timeout * millisecond;
}

struct interest {
    std::weak_ptr<description> target;
    epoll_event request{};
    long edges = -1;  ///< the target's count of changes at the last report
    bool is_armed = true;

    [[nodiscard]] unsigned events() const {
        const auto source = target.lock();
        if (!source || !is_armed) return 0;
        const unsigned bits = source->events() & (request.events | always_reported);
        return (request.events & EPOLLET) != 0 && edges == source->edges ? 0 : bits;
    }
};

struct epoll_set final : description {
    static constexpr category own_kind = category::epoll;
    epoll_set() { kind = own_kind; }
    unsigned events() override {
        if (is_in_poll) return 0;
        is_in_poll = true;
        const bool is_ready =
            std::ranges::any_of(interests, [](const auto& it) { return it.second.events() != 0; });
        edges = 0;
        for (const auto& [number, each] : interests) {
            if (const auto source = each.target.lock()) edges += source->edges + 1;
        }
        is_in_poll = false;
        return is_ready ? POLLIN : 0;
    }
    std::map<int, interest> interests;
    int last_reported = -1;
    bool is_in_poll = false;  ///< guards against recursion: sets may contain each other
};

long change_interest(int set_number, int operation, int number, const epoll_event* request) {
    auto& interests = description_of<epoll_set>(set_number, EINVAL).interests;
    const auto& target = description_of(number);
    if (target->kind == description::category::file) return -EPERM;
    const bool exists = interests.contains(number) && interests[number].target.lock() == target;
    if (exists == (operation == EPOLL_CTL_ADD)) return exists ? -EEXIST : -ENOENT;
    if (operation == EPOLL_CTL_DEL) {
        interests.erase(number);
        return 0;
    }
    const epoll_event copy = *request;
    interests[number] = {target, copy};
    if (interests[number].events() != 0) wake_watchers();
    return 0;
}

long wait_for_events(int number, epoll_event* events, int capacity, int timeout) {
    auto& set = description_of<epoll_set>(number, EINVAL);
    if (capacity <= 0) return -EINVAL;
    long count = 0;
    auto it = set.interests.upper_bound(set.last_reported);
    for (std::size_t left = set.interests.size(); left > 0 && count < capacity; --left, ++it) {
        if (it == set.interests.end()) it = set.interests.begin();
        interest& each = it->second;
        const unsigned bits = each.events();
        if (bits == 0) continue;
        events[count++] = {bits, each.request.data};
        each.edges = each.target.lock()->edges;
        each.is_armed = (each.request.events & EPOLLONESHOT) == 0;
        set.last_reported = it->first;
    }
    return count != 0 ? count : watch_until(deadline_in_ms(timeout), 0);
}

long poll_until(pollfd* entries, unsigned size, long deadline) {
    if (size > descriptors_max) return -EINVAL;
    long count = 0;
    for (pollfd& each : std::span(entries, size)) {
        each.revents = each.fd < 0 ? 0 : POLLNVAL;
        if (this_process().descriptors.contains(each.fd)) {
            unsigned bits = description_of(each.fd)->events();
            bits |=
                ((bits & POLLIN) != 0 ? POLLRDNORM : 0) | ((bits & POLLOUT) != 0 ? POLLWRNORM : 0);
            each.revents = as<short>(bits & (as<unsigned>(each.events) | always_reported));
        }
        if (each.revents != 0) ++count;
    }
    return count != 0 ? count : watch_until(deadline, 0);
}

using bit_set = unsigned char*;

/// Changes the sets only when it returns, because a blocked call is repeated.
long select_for(int size, std::array<bit_set, 3> sets, timespec* timeout) {
    if (size < 0) return -EINVAL;
    const long deadline = deadline_after(timeout);
    constexpr std::array<unsigned, 3> conditions{POLLIN | always_reported, POLLOUT | POLLERR, 0};
    const auto scan = [&](bool clears) {
        long count = 0;
        for (std::size_t index = 0; index < sets.size(); ++index) {
            for (int number = 0; sets[index] != nullptr && number < std::min(size, descriptors_max);
                 ++number) {
                const auto bit = as<unsigned char>(1 << number % 8);
                if ((sets[index][number / 8] & bit) == 0) continue;
                if ((description_of(number)->events() & conditions[index]) != 0) {
                    ++count;
                } else if (clears) {
                    sets[index][number / 8] ^= bit;
                }
            }
        }
        return count;
    };
    if (scan(false) == 0 && watch_until(deadline, 0) == blocked) return blocked;
    if (timeout != nullptr && deadline != never) {
        const thread& self = this_thread();
        const long rest = std::max((self.is_retry ? self.deadline : deadline) - state().now, 0L);
        *timeout = {rest / second, rest % second};
    }
    return scan(true);
}

}  // namespace

void add_poll_calls() {
    using mask = const std::uint64_t*;
    on(SYS_epoll_create, [] { return add_descriptor(std::make_shared<epoll_set>(), 0); });
    on(SYS_epoll_create1,
       [](int flags) { return add_descriptor(std::make_shared<epoll_set>(), flags); });
    on(SYS_epoll_ctl, change_interest);
    on(SYS_epoll_wait, wait_for_events);
    on(SYS_epoll_pwait, [](int number, epoll_event* events, int size, int timeout, mask signals) {
        mask_during_call(signals);
        return wait_for_events(number, events, size, timeout);
    });
    on(SYS_poll, [](pollfd* entries, unsigned size, int timeout) {
        return poll_until(entries, size, deadline_in_ms(timeout));
    });
    on(SYS_ppoll, [](pollfd* entries, unsigned size, const timespec* timeout, mask signals) {
        mask_during_call(signals);
        return poll_until(entries, size, deadline_after(timeout));
    });
    on(SYS_select, [](int size, bit_set reads, bit_set writes, bit_set errors, timeval* timeout) {
        if (timeout == nullptr) return select_for(size, {reads, writes, errors}, nullptr);
        timespec time{timeout->tv_sec + timeout->tv_usec / 1'000'000,
                      timeout->tv_usec % 1'000'000 * 1000};
        const long result = select_for(size, {reads, writes, errors}, &time);
        if (result != blocked) *timeout = {time.tv_sec, time.tv_nsec / 1000};
        return result;
    });
    on(SYS_pselect6, [](int size, bit_set reads, bit_set writes, bit_set errors, timespec* timeout,
                        const mask* signals) {
        if (signals != nullptr) mask_during_call(*signals);
        return select_for(size, {reads, writes, errors}, timeout);
    });
}

}  // namespace partita::guest
