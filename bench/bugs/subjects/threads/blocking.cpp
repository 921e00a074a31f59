// Components with mutexes and condition variables.

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include "mutant.h"
#include "testing.hpp"

const bool waits_once = mutant("barrier-join");
const bool reads_submitted_first = mutant("pool-shutdown");
const bool retries_once = mutant("table-resize");
const bool locks_source_first = mutant("transfer-fallback");

/// A barrier that threads can join and leave. Some phases end with a checkpoint, which runs
/// without the lock while no member works.
class phase_barrier {
   public:
    explicit phase_barrier(std::function<void()> checkpoint) : checkpoint_(std::move(checkpoint)) {}

    void join() {
        std::unique_lock lock(mutex_);
        while (is_in_checkpoint_) {
            advanced_.wait(lock);
            if (waits_once) break;
        }
        ++members_;
    }

    void arrive_and_wait() {
        std::unique_lock lock(mutex_);
        const int phase = phase_;
        if (++arrivals_ == members_) advance(lock);
        advanced_.wait(lock, [&] { return phase_ != phase; });
    }

    void leave() {
        std::unique_lock lock(mutex_);
        if (--members_ == arrivals_ && members_ != 0) advance(lock);
    }

   private:
    static constexpr int phases_per_checkpoint = 5;

    void advance(std::unique_lock<std::mutex>& lock) {
        if ((phase_ + 1) % phases_per_checkpoint == 0) {
            is_in_checkpoint_ = true;
            lock.unlock();
            checkpoint_();
            lock.lock();
            is_in_checkpoint_ = false;
        }
        arrivals_ = 0;
        ++phase_;
        advanced_.notify_all();
    }

    std::function<void()> checkpoint_;
    std::mutex mutex_;
    std::condition_variable advanced_;
    int members_ = 0;
    int arrivals_ = 0;
    int phase_ = 0;
    bool is_in_checkpoint_ = false;
};

[[gnu::noinline]] void verify_checkpoint(const std::atomic<int>& steps, int copy) {
    require(steps == copy, "a member has worked during a checkpoint");
}

void test_barrier() {
    std::atomic<int> steps;
    phase_barrier barrier([&] { verify_checkpoint(steps, steps); });
    const auto work = [&](int phases) {
        barrier.join();
        for (int phase = 0; phase < phases; ++phase) {
            ++steps;
            barrier.arrive_and_wait();
        }
        barrier.leave();
    };
    run_together({[&] { work(16); }, [&] { work(4); }});
}

/// A pool whose tasks may submit further tasks, even after the shutdown has begun.
class task_pool {
   public:
    void submit(std::function<void()> task) {
        ++submitted_;
        const std::lock_guard lock(mutex_);
        tasks_.push_back(std::move(task));
        has_work_.notify_one();
    }

    void work() {
        while (const auto task = next_task()) {
            task();
            ++finished_;
        }
    }

    /// Stops the workers when all tasks have run.
    void shut_down() {
        const bool must_wait = !is_drained();
        std::unique_lock lock(mutex_);
        if (must_wait) has_idle_worker_.wait(lock, [&] { return is_drained(); });
        is_stopped_ = true;
        has_work_.notify_all();
    }

   private:
    [[gnu::noinline]] std::function<void()> next_task() {
        std::unique_lock lock(mutex_);
        if (tasks_.empty()) has_idle_worker_.notify_one();
        has_work_.wait(lock, [&] { return is_stopped_ || !tasks_.empty(); });
        if (is_stopped_) return {};
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        return task;
    }

    [[gnu::noinline]] static bool equals(int value, const std::atomic<int>& counter) {
        return value == counter;
    }

    /// Both counters only grow, so they were equal at one moment if the smaller is read first.
    bool is_drained() const {
        return reads_submitted_first ? equals(submitted_, finished_)
                                     : equals(finished_, submitted_);
    }

    std::atomic<int> submitted_;
    std::atomic<int> finished_;
    std::mutex mutex_;
    std::condition_variable has_work_;
    std::condition_variable has_idle_worker_;
    std::deque<std::function<void()>> tasks_;
    bool is_stopped_ = false;
};

void test_pool() {
    constexpr int jobs = 6;
    task_pool pool;
    std::atomic<int> results;
    for (int job = 0; job < jobs; ++job) pool.submit([&] { pool.submit([&] { ++results; }); });
    run_together({[&] { pool.shut_down(); }, [&] { pool.work(); }, [&] { pool.work(); }});
    require(results == jobs, "the shutdown has dropped a task");
}

/// A hash set of positive keys. It keeps its old tables, so that lookups need no lock.
class growing_set {
   public:
    [[gnu::noinline]] void insert(int key) {
        table* target = current_;
        auto lock = lock_table(*target);
        while (target != current_) {
            lock.unlock();
            target = current_;
            lock = lock_table(*target);
            if (retries_once) break;
        }
        target->add(key);
        if (2 * target->size == target->slots.size()) grow(*target);
    }

    bool contains(int key) const { return current_.load()->slot_for(key) == key; }

   private:
    static constexpr std::size_t slots_min = 16;
    struct table {
        explicit table(std::size_t capacity) : slots(capacity) {}

        std::atomic<int>& slot_for(int key) {
            std::size_t index = key % slots.size();
            while (slots[index] != 0 && slots[index] != key) index = (index + 1) % slots.size();
            return slots[index];
        }
        void add(int key) {
            if (slot_for(key).exchange(key) == 0) ++size;
        }

        std::mutex mutex;
        std::vector<std::atomic<int>> slots;
        std::size_t size = 0;
        std::unique_ptr<table> successor;
    };

    [[gnu::noinline]] static std::unique_lock<std::mutex> lock_table(table& target) {
        return std::unique_lock(target.mutex);
    }

    void grow(table& full) {
        full.successor = std::make_unique<table>(2 * full.slots.size());
        for (const int key : full.slots) {
            if (key != 0) full.successor->add(key);
        }
        current_ = full.successor.get();
    }

    table first_{slots_min};
    std::atomic<table*> current_{&first_};
};

void test_growing_set() {
    constexpr int keys = 24;
    growing_set set;
    const auto insert = [&](int first) {
        for (int key = first; key <= keys; key += 2) set.insert(key);
    };
    run_together({[&] { insert(1); }, [&] { insert(2); }});
    for (int key = 1; key <= keys; ++key) require(set.contains(key), "a key is lost");
}

/// A transfer computes its amount without locks. After a conflict, it does so again with them.
class bank {
   public:
    static constexpr int account_count = 6;
    static constexpr int opening_balance = 1000;

    void transfer_half(int from, int to) {
        if (try_commit(from, to, accounts_[from].balance)) return;
        const auto first = lock_account(locks_source_first ? from : std::min(from, to));
        const auto second = lock_account(locks_source_first ? to : std::max(from, to));
        move(from, to, accounts_[from].balance / 2);
    }

    [[gnu::noinline]] int total() {
        std::array<std::unique_lock<std::mutex>, account_count> locks;
        int sum = 0;
        for (int index = 0; index < account_count; ++index) {
            locks[index] = lock_account(index);
            sum += accounts_[index].balance;
        }
        return sum;
    }

   private:
    struct account {
        std::mutex mutex;
        std::atomic<int> balance{opening_balance};
    };

    [[gnu::noinline]] std::unique_lock<std::mutex> lock_account(int index) {
        return std::unique_lock(accounts_[index].mutex);
    }

    [[gnu::noinline]] bool try_commit(int from, int to, int balance) {
        const auto first = lock_account(std::min(from, to));
        const auto second = lock_account(std::max(from, to));
        if (accounts_[from].balance != balance) return false;
        move(from, to, balance / 2);
        return true;
    }

    void move(int from, int to, int amount) {
        accounts_[from].balance -= amount;
        accounts_[to].balance += amount;
    }

    std::array<account, account_count> accounts_;
};

void test_bank() {
    bank accounts;
    const auto pay_along = [&](const std::vector<int>& path) {
        for (std::size_t index = 1; index < path.size(); ++index)
            accounts.transfer_half(path[index - 1], path[index]);
        require(accounts.total() == bank::account_count * bank::opening_balance, "money is lost");
    };
    run_together({[&] { pay_along({0, 1, 2, 3, 0}); }, [&] { pay_along({1, 3, 4, 5}); }});
}

test_table blocking_tests() {
    return {{"barrier-join", test_barrier},
            {"pool-shutdown", test_pool},
            {"table-resize", test_growing_set},
            {"transfer-fallback", test_bank}};
}
