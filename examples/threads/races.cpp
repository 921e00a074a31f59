// Four usual mistakes with threads. `races NAME` makes the mistake, and `races NAME fixed` does
// not. Both exit with 0 if the result is right.

#include <condition_variable>
#include <cstdio>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace {

void run_together(const std::function<void()>& one, const std::function<void()>& other) {
    std::thread first(one);
    std::thread second(other);
    first.join();
    second.join();
}

/// The check and the update each hold the lock, but another thread can come between them.
bool lock_gap(bool is_fixed) {
    std::mutex guard;
    int stock = 1;
    const auto sell = [&] {
        std::unique_lock lock(guard);
        if (stock == 0) return;
        if (!is_fixed) {
            lock.unlock();
            lock.lock();
        }
        --stock;
    };
    run_together(sell, sell);
    return stock == 0;
}

/// Two transfers take the same locks in opposite orders.
bool lock_inversion(bool is_fixed) {
    std::mutex left;
    std::mutex right;
    const auto transfer = [](std::mutex& source, std::mutex& target) {
        const std::lock_guard outer(source);
        const std::lock_guard inner(target);
    };
    run_together([&] { transfer(left, right); },
                 [&] { transfer(is_fixed ? left : right, is_fixed ? right : left); });
    return true;
}

/// The signal can come between the check and the wait.
bool lost_wake_up(bool is_fixed) {
    std::mutex guard;
    std::condition_variable changed;
    bool is_ready = false;
    const auto consume = [&] {
        std::unique_lock lock(guard);
        if (is_fixed) return changed.wait(lock, [&] { return is_ready; });
        if (is_ready) return;
        lock.unlock();
        lock.lock();
        changed.wait(lock);
    };
    run_together(consume, [&] {
        const std::lock_guard lock(guard);
        is_ready = true;
        changed.notify_one();
    });
    return true;
}

/// An increment reads and then writes, even if it is one instruction.
bool unlocked_increment(bool is_fixed) {
    constexpr int rounds = 100;
    std::mutex guard;
    int total = 0;
    const auto count = [&] {
        for (int round = 0; round < rounds; ++round) {
            const auto lock = is_fixed ? std::unique_lock(guard) : std::unique_lock<std::mutex>();
            ++total;
        }
    };
    run_together(count, count);
    return total == 2 * rounds;
}

}  // namespace

int main(int count, char** arguments) {
    const std::map<std::string, bool (*)(bool)> tests{{"gap", lock_gap},
                                                      {"inversion", lock_inversion},
                                                      {"wake-up", lost_wake_up},
                                                      {"increment", unlocked_increment}};
    if (count < 2 || !tests.contains(arguments[1])) {
        std::fputs("usage: races gap|inversion|wake-up|increment [fixed]\n", stderr);
        return 2;
    }
    if (tests.at(arguments[1])(count > 2)) return 0;
    std::fputs("wrong result\n", stderr);
    return 1;
}
