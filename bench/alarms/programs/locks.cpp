// Correct spin locks and lock-free structures: `locks NAME` exits with 0 under any schedule.
#include <array>
#include <atomic>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

namespace {

constexpr int rounds = 20;

void require(bool condition) {
    if (!condition) std::abort();
}

void in_parallel(int count, const std::function<void(int)>& body) {
    std::vector<std::jthread> threads;
    threads.reserve(count);
    for (int id = 0; id < count; ++id) threads.emplace_back(body, id);
}

struct test_and_set_lock {
    void lock(int /*id*/) {
        while (is_held.exchange(true)) __builtin_ia32_pause();
    }
    void unlock(int /*id*/) { is_held = false; }
    std::atomic<bool> is_held;
};

struct yielding_lock {
    void lock(int /*id*/) {
        while (is_held || is_held.exchange(true)) std::this_thread::yield();
    }
    void unlock(int /*id*/) { is_held = false; }
    std::atomic<bool> is_held;
};

struct ticket_lock {
    void lock(int /*id*/) {
        const int ticket = next++;
        while (serving != ticket) continue;
    }
    void unlock(int /*id*/) { ++serving; }
    std::atomic<int> next, serving;
};

struct peterson_lock {
    void lock(int id) {
        wants[id] = true;
        yields = id;
        while (wants[1 - id] && yields == id) continue;
    }
    void unlock(int id) { wants[id] = false; }
    std::array<std::atomic<bool>, 2> wants;
    std::atomic<int> yields;
};

/// The lock of Mellor-Crummey and Scott: each waiter spins on its own flag.
struct queue_lock {
    struct waiter {
        std::atomic<waiter*> next;
        std::atomic<bool> waits;
    };
    void lock(int id) {
        waiter& own = waiters[id];
        own.next = nullptr;
        own.waits = true;
        waiter* const previous = tail.exchange(&own);
        if (previous == nullptr) return;
        previous->next = &own;
        while (own.waits) continue;
    }
    void unlock(int id) {
        waiter& own = waiters[id];
        waiter* expected = &own;
        if (tail.compare_exchange_strong(expected, nullptr)) return;
        while (own.next == nullptr) continue;
        own.next.load()->waits = false;
    }
    std::array<waiter, 3> waiters;
    std::atomic<waiter*> tail;
};

template <typename Lock, int Threads>
void count_under_lock() {
    Lock lock{};
    int count = 0;
    in_parallel(Threads, [&](int id) {
        for (int round = 0; round < rounds; ++round) {
            lock.lock(id);
            ++count;
            lock.unlock(id);
        }
    });
    require(count == Threads * rounds);
}

/// The reader repeats its read while the version is odd or has changed.
void sequence_lock() {
    std::atomic<int> version, left, right;
    in_parallel(2, [&](int id) {
        for (int round = 1; round <= rounds; ++round) {
            if (id == 0) {
                ++version;
                left = round;
                right = round;
                ++version;
                continue;
            }
            int before = 0;
            bool is_equal = false;
            do {
                before = version;
                is_equal = left == right;
            } while (before % 2 != 0 || version != before);
            require(is_equal);
        }
    });
}

void spinning_barrier() {
    constexpr int threads = 3;
    std::atomic<int> arrived;
    in_parallel(threads, [&](int /*id*/) {
        for (int round = 1; round <= threads; ++round) {
            ++arrived;
            while (arrived < round * threads) continue;
        }
    });
}

/// One producer and one consumer.
void ring() {
    constexpr int capacity = 8;
    std::array<int, capacity> slots{};
    std::atomic<int> produced, consumed;
    in_parallel(2, [&](int id) {
        for (int index = 0; index < rounds; ++index) {
            if (id == 0) {
                while (index - consumed == capacity) continue;
                slots[index % capacity] = index;
                ++produced;
            } else {
                while (produced == index) continue;
                require(slots[index % capacity] == index);
                ++consumed;
            }
        }
    });
}

/// In the next two structures no element is used twice, so an equal pointer is the same element.
struct element {
    std::atomic<element*> next;
    std::atomic<int> removals;
};

struct treiber_stack {
    void add(element& fresh) {
        element* first = top;
        do {
            fresh.next = first;
        } while (!top.compare_exchange_weak(first, &fresh));
    }
    element* remove() {
        element* first = top;
        while (first != nullptr && !top.compare_exchange_weak(first, first->next)) continue;
        return first;
    }
    std::atomic<element*> top;
};

struct michael_scott_queue {
    void add(element& fresh) {
        for (bool is_linked = false; !is_linked;) {
            element* last = tail;
            element* next = nullptr;
            is_linked = last->next.compare_exchange_strong(next, &fresh);
            tail.compare_exchange_strong(last, is_linked ? &fresh : next);
        }
    }
    element* remove() {
        element* first = head;
        for (;;) {
            element* const next = first->next;
            if (next == nullptr || head.compare_exchange_weak(first, next)) return next;
        }
    }
    element sentinel;
    std::atomic<element*> head = &sentinel, tail = &sentinel;
};

/// A thread adds before it removes, so it never finds the structure empty.
template <typename Structure>
void add_and_remove() {
    constexpr int threads = 3;
    Structure structure{};
    std::array<std::array<element, rounds>, threads> elements{};
    in_parallel(threads, [&](int id) {
        for (element& each : elements[id]) {
            structure.add(each);
            element* const removed = structure.remove();
            require(removed != nullptr && removed->removals++ == 0);
        }
    });
}

}  // namespace

int main(int count, char** words) {
    const std::map<std::string, void (*)()> tests{
        {"test-and-set", count_under_lock<test_and_set_lock, 3>},
        {"yielding", count_under_lock<yielding_lock, 3>},
        {"ticket", count_under_lock<ticket_lock, 3>},
        {"peterson", count_under_lock<peterson_lock, 2>},
        {"queue-lock", count_under_lock<queue_lock, 3>},
        {"sequence-lock", sequence_lock},
        {"barrier", spinning_barrier},
        {"ring", ring},
        {"treiber-stack", add_and_remove<treiber_stack>},
        {"michael-scott-queue", add_and_remove<michael_scott_queue>}};
    require(count == 2);
    tests.at(words[1])();
}
