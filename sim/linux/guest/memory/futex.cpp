#include "futex.hpp"

#include <linux/futex.h>

#include "../base/heap.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/scheduler.hpp"
#include "address_space.hpp"

namespace partita::guest {
namespace {

/// A memory object and an offset in it, or an address space and an address.
using futex_key = std::pair<std::uint64_t, long>;

struct futex_waiter;
/// Waiters with equal keys are in the order of their arrival.
using futex_table = std::multimap<futex_key, futex_waiter*>;
constinit shared_state<futex_table> futexes;

/// Belongs to a blocked call, and leaves the table when that ends.
struct futex_waiter {
    futex_waiter(const futex_key& key, unsigned wanted_bits)
        : sleeper(this_thread()), bits(wanted_bits), entry(futexes->emplace(key, this)) {}
    futex_waiter(const futex_waiter&) = delete;
    futex_waiter& operator=(const futex_waiter&) = delete;
    ~futex_waiter() {
        if (!is_woken) futexes->erase(entry);
    }

    thread& sleeper;
    unsigned bits;
    futex_table::iterator entry;
    bool is_woken = false;
};

futex_waiter* own_waiter() { return static_cast<futex_waiter*>(this_thread().call.scratch.get()); }

futex_key key_of(user<unsigned> word, bool is_private) {
    const address_space& memory = *this_process().memory;
    if (!is_private) {
        const auto it = memory.find(word.address);
        if (it != memory.ranges().end() && it->second.is_shared())
            return {it->second.source->object, it->second.offset + word.address - it->first};
    }
    return {memory.identity(), word.address};
}

futex_waiter* first_waiter(const futex_key& key) {
    const auto it = futexes->lower_bound(key);
    return it != futexes->end() && it->first == key ? it->second : nullptr;
}

/// A thread that releases a lock keeps running, so it can take the lock again before the waiter
/// runs. If it only gives way while it holds the lock, the waiter starves; on Linux, a wake-up
/// preempts. So the current thread yields to a waiter that has lost too often in a row.
void prevent_starvation(thread& sleeper) {
    constexpr long losses_max = 256;
    // A holder that waits for a helper, such as a collector of garbage, may compute for long
    // between two calls. No virtual time passes, so no timeout would end the starvation.
    constexpr long standstill_losses = losses_max / 4;
    if (sleeper.contention.word == 0 || current_thread() == nullptr) return;
    thread& self = this_thread();
    const long since = sleeper.call.blocked_since;
    const bool has_waited = std::exchange(self.has_waited, false);
    if (self.held_until > since) return;  // a stall is meant to make the waiter lose
    if (sleeper.contention.losses >= losses_max) self.yields_after_call = true;
    sleeper.contention.losses += has_waited && now() - since < millisecond ? standstill_losses : 1;
}

long wake_waiters(const futex_key& key, int count, unsigned bits = FUTEX_BITSET_MATCH_ANY) {
    long total = 0;
    for (auto it = futexes->lower_bound(key);
         it != futexes->end() && it->first == key && total < count;) {
        futex_waiter& each = *it->second;
        if (!has(each.bits, bits)) {
            ++it;
            continue;
        }
        it = futexes->erase(it);
        each.is_woken = true;
        wake(each.sleeper);
        prevent_starvation(each.sleeper);
        // On Linux a stopped thread has left the queue, so it must not use up a wake-up.
        if (!each.sleeper.owner->is_stopped) ++total;
    }
    return total;
}

struct futex_timeout {
    user<timespec> time;
    bool is_absolute = true;
    bool is_date = false;
};

long sleep_on_futex(const futex_timeout& timeout) {
    if (timeout.time.is_null()) return wait_until(never, 0, interruption::restarts);
    const long time = TRY(nanoseconds(TRY(timeout.time.read())));
    if (!timeout.is_absolute) return wait_until(deadline_after(time), -ETIMEDOUT);
    return timeout.is_date ? wait_until_date(time, -ETIMEDOUT) : wait_until(time, -ETIMEDOUT);
}

long wait_for_wake(user<unsigned> word, const futex_key& key, unsigned expected, unsigned bits,
                   const futex_timeout& timeout) {
    if (bits == 0) return -EINVAL;
    if (own_waiter() == nullptr) {
        if (TRY(word.read()) != expected) return -EAGAIN;
        this_thread().call.scratch = std::make_shared<futex_waiter>(key, bits);
    }
    return own_waiter()->is_woken ? 0 : sleep_on_futex(timeout);
}

long requeue(const futex_key& from, const futex_key& to, int wakes, int moves) {
    if (wakes < 0 || moves < 0) return -EINVAL;
    long total = wake_waiters(from, wakes);
    for (; moves > 0 && from != to && first_waiter(from) != nullptr; --moves, ++total) {
        futex_waiter& next = *first_waiter(from);
        futexes->erase(next.entry);
        next.entry = futexes->emplace(to, &next);
    }
    return total;
}

/// Applies the operation of FUTEX_WAKE_OP to the word. Returns 1 if its comparison holds.
long change_and_compare(user<unsigned> word, unsigned code) {
    // From the top: 4 bits of operation, 4 of comparison, and two signed arguments of 12 bits.
    const unsigned operation = code >> 28;
    const unsigned comparison = code >> 24 & 0xf;
    auto argument = as<unsigned>(as<int>(code << 8) >> 20);
    const int limit = as<int>(code << 20) >> 20;
    if (has(operation, FUTEX_OP_OPARG_SHIFT)) argument = 1U << (argument & 31);
    const unsigned old_value = TRY(word.read());
    const std::array changes{argument, old_value + argument, old_value | argument,
                             old_value & ~argument, old_value ^ argument};
    const int number = as<int>(old_value);
    const std::array comparisons{number == limit, number != limit,  (number < limit),
                                 number <= limit, (number > limit), number >= limit};
    const unsigned change = operation & ~unsigned{FUTEX_OP_OPARG_SHIFT};
    if (change >= changes.size() || comparison >= comparisons.size()) return -ENOSYS;
    TRY(word.write(changes[change]));
    return comparisons[comparison] ? 1 : 0;
}

// With one thread running at a time and no priorities, a mutex with priority inheritance is a word
// that holds its owner's id.

long lock_inheriting(user<unsigned> word, const futex_key& key, const futex_timeout* timeout) {
    thread& self = this_thread();
    const unsigned value = TRY(word.read());
    const int owner = as<int>(value & FUTEX_TID_MASK);
    if (owner == self.id) return self.call.is_retry ? 0 : -EDEADLK;
    if (owner == 0) {
        self.call.scratch.reset();
        return word.write(as<unsigned>(self.id) | (value & FUTEX_OWNER_DIED) |
                          (first_waiter(key) != nullptr ? FUTEX_WAITERS : 0));
    }
    if (timeout == nullptr) return -EAGAIN;
    if (find_thread(owner) == nullptr) return -ESRCH;
    TRY(word.write(value | FUTEX_WAITERS));
    if (own_waiter() == nullptr || own_waiter()->is_woken)
        self.call.scratch = std::make_shared<futex_waiter>(key, FUTEX_BITSET_MATCH_ANY);
    return sleep_on_futex(*timeout);
}

long unlock_inheriting(user<unsigned> word, const futex_key& key) {
    if (as<int>(TRY(word.read()) & FUTEX_TID_MASK) != this_thread().id) return -EPERM;
    const futex_waiter* const next = first_waiter(key);
    TRY(word.write(next == nullptr ? 0 : as<unsigned>(next->sleeper.id) | FUTEX_WAITERS));
    wake_waiters(key, 1);
    return 0;
}

long abandon_mutex(const thread& owner, user<unsigned> word) {
    const unsigned value = TRY(word.read());
    if (as<int>(value & FUTEX_TID_MASK) != owner.id) return 0;
    TRY(word.write((value & FUTEX_WAITERS) | FUTEX_OWNER_DIED));
    return wake_waiters(key_of(word, false), 1);
}

long abandon_robust_list(const thread& owner) {
    const robust_list_head head = TRY(user<robust_list_head>{owner.robust_list}.read());
    // The lowest bit of a link marks priority inheritance.
    const auto entry_at = [](auto link) { return as<long>(link) & ~1L; };
    long entry = entry_at(head.list.next);
    for (int count = 0; entry != owner.robust_list && count < ROBUST_LIST_LIMIT; ++count) {
        const long next = entry_at(TRY(user<long>{entry}.read()));
        TRY(abandon_mutex(owner, {entry + head.futex_offset}));
        entry = next;
    }
    if (head.list_op_pending == nullptr) return 0;
    return abandon_mutex(owner, {entry_at(head.list_op_pending) + head.futex_offset});
}

}  // namespace

long futex(user<unsigned> word, int operation, unsigned value, user<timespec> timeout,
           user<unsigned> other_word, unsigned third_value) {
    if (word.address % long{sizeof(unsigned)} != 0) return -EINVAL;
    const bool is_private = has(operation, FUTEX_PRIVATE_FLAG);
    // Linux needs the page to tell whether other processes share it.
    if (!is_private) TRY(word.read());
    const futex_key key = key_of(word, is_private);
    const int count = as<int>(value);
    const int other_count = as<int>(timeout.address);
    const futex_timeout date{timeout, true, true};
    const int command = operation & FUTEX_CMD_MASK;
    // The word of a lock that is held is not zero, unlike that of most conditions and semaphores.
    const bool waits_for_lock =
        (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) && value != 0;
    contention_state& contention = this_thread().contention;
    if (!waits_for_lock || contention.word != word.address)
        contention = {.word = waits_for_lock ? word.address : 0};
    switch (command) {
        case FUTEX_WAIT:
            return wait_for_wake(word, key, value, FUTEX_BITSET_MATCH_ANY, {timeout, false});
        case FUTEX_WAIT_BITSET:
            return wait_for_wake(word, key, value, third_value,
                                 {timeout, true, has(operation, FUTEX_CLOCK_REALTIME)});
        case FUTEX_WAKE:
            return wake_waiters(key, std::max(count, 1));
        case FUTEX_WAKE_BITSET:
            return third_value == 0 ? -EINVAL : wake_waiters(key, std::max(count, 1), third_value);
        case FUTEX_CMP_REQUEUE:
            if (TRY(word.read()) != third_value) return -EAGAIN;
            [[fallthrough]];
        case FUTEX_REQUEUE:
            if (!is_private) TRY(other_word.read());
            return requeue(key, key_of(other_word, is_private), count, other_count);
        case FUTEX_WAKE_OP: {
            const bool holds = TRY(change_and_compare(other_word, third_value)) != 0;
            const long total = wake_waiters(key, count);
            return total + (holds ? wake_waiters(key_of(other_word, is_private), other_count) : 0);
        }
        case FUTEX_LOCK_PI:
            return lock_inheriting(word, key, &date);
        case FUTEX_TRYLOCK_PI:
            return lock_inheriting(word, key, nullptr);
        case FUTEX_UNLOCK_PI:
            return unlock_inheriting(word, key);
        case FUTEX_WAIT_REQUEUE_PI:
        case FUTEX_CMP_REQUEUE_PI:
            return missing("requeueing to a mutex with priority inheritance", -ENOSYS);
        default:
            return -ENOSYS;
    }
}

void release_futexes(thread& owner) {
    if (owner.robust_list != 0) abandon_robust_list(owner);
    owner.robust_list = 0;
    const user<unsigned> word{std::exchange(owner.clear_at_exit, 0)};
    if (!word.is_null() && word.write(0) == 0) wake_waiters(key_of(word, false), 1);
}

}  // namespace partita::guest
