// Containers without locks. An operation retries only if another thread has made progress.

#include <algorithm>
#include <array>
#include <atomic>
#include <optional>
#include <vector>

#include "mutant.h"
#include "testing.hpp"

const bool keeps_tag = mutant("stack-tag");
const bool accepts_full_lap = mutant("seqlock-lap");
const bool reads_after_claim = mutant("deque-steal");
const bool checks_only_last_cell = mutant("queue-batch");

/// A stack of block numbers. Each removal changes the tag, which invalidates older reads of a link.
class free_list {
   public:
    static constexpr int blocks = 6;

    [[gnu::noinline]] void push(int block) {
        tagged head = head_;
        do {
            next_.at(block) = head.block;
        } while (!replace_head(head, {block, head.tag}));
    }

    std::optional<int> pop() {
        for (tagged head = head_; head.block != no_block;) {
            if (replace_head(head, {next_.at(head.block), head.tag + 1})) return head.block;
        }
        return std::nullopt;
    }

    std::vector<int> pop_all() {
        tagged head = head_;
        while (!replace_head(head, {no_block, keeps_tag ? head.tag : head.tag + 1})) continue;
        std::vector<int> result;
        for (int block = head.block; block != no_block; block = next_.at(block)) {
            require(result.size() < blocks, "the free list has a cycle");
            result.push_back(block);
        }
        return result;
    }

   private:
    static constexpr int no_block = -1;
    struct alignas(2 * sizeof(int)) tagged {
        int block;
        int tag;
    };

    [[gnu::noinline]] bool replace_head(tagged& expected, tagged desired) {
        return head_.compare_exchange_strong(expected, desired);
    }

    std::atomic<tagged> head_{{no_block, 0}};
    std::array<std::atomic<int>, blocks> next_{};
};

void test_free_list() {
    free_list list;
    for (int block = 0; block < free_list::blocks; ++block) list.push(block);
    const auto borrow = [&] {
        for (int round = 0; round < 6; ++round) {
            if (const auto block = list.pop()) list.push(*block);
        }
    };
    run_together({borrow, [&] {
                      borrow();
                      for (const int block : list.pop_all()) list.push(block);
                  }});
    require(list.pop_all().size() == free_list::blocks, "a block is lost");
}

/// A sequence lock for one writer. It has several copies, so that a reader never waits.
class sequence_lock {
   public:
    struct range {
        int begin;
        int end;
    };

    void write(range value) {
        copy& next = copies_[(version_ + 1) % copy_count];
        next.begin = value.begin;
        next.end = value.end;
        publish();
    }

    range read() const {
        while (true) {
            const int version = version_;
            const copy& current = copies_[version % copy_count];
            const range value{current.begin, end_of(current)};
            // The writer may already be working on the copy after the published one.
            const int newest = accepts_full_lap ? version_.load() : version_ + 1;
            if (newest - version < copy_count) return value;
        }
    }

   private:
    static constexpr int copy_count = 8;
    struct copy {
        std::atomic<int> begin;
        std::atomic<int> end;
    };

    [[gnu::noinline]] void publish() { ++version_; }
    [[gnu::noinline]] static int end_of(const copy& source) { return source.end; }

    std::atomic<int> version_;
    std::array<copy, copy_count> copies_{};
};

void test_sequence_lock() {
    sequence_lock lock;
    const auto read = [&] {
        for (int round = 0; round < 6; ++round) {
            const auto [begin, end] = lock.read();
            require(end == 2 * begin, "a read is torn");
        }
    };
    const auto write = [&] {
        for (int begin = 1; begin <= 20; ++begin) lock.write({begin, 2 * begin});
    };
    run_together({read, write});
}

/// Counts how often each task has run. Only one thread creates tasks.
class task_ledger {
   public:
    int create() { return count_++; }
    void run(int task) { ++runs_.at(task); }
    void check() const {
        require(std::count(runs_.begin(), runs_.end(), 1) == count_,
                "a task has not run exactly once");
    }

   private:
    static constexpr int tasks_max = 64;
    int count_ = 0;
    std::array<std::atomic<int>, tasks_max> runs_{};
};

/// A bounded deque after Chase and Lev. Its owner pushes and pops, and other threads steal.
class stealing_deque {
   public:
    [[gnu::noinline]] bool push(int task) {
        const int bottom = bottom_;
        if (bottom - top_ == capacity) return false;
        tasks_[bottom % capacity] = task;
        bottom_ = bottom + 1;
        return true;
    }

    std::optional<int> pop() {
        const int bottom = --bottom_;
        const int top = top_;
        if (top < bottom) return task_at(bottom);
        const bool has_last = top == bottom && claim(top);
        bottom_ = bottom + 1;
        return has_last ? std::optional(task_at(bottom)) : std::nullopt;
    }

    std::optional<int> steal() {
        const int top = top_;
        if (top >= bottom_) return std::nullopt;
        if (reads_after_claim) return claim(top) ? std::optional(task_at(top)) : std::nullopt;
        const int task = task_at(top);
        return claim(top) ? std::optional(task) : std::nullopt;
    }

   private:
    static constexpr int capacity = 8;

    bool claim(int top) { return top_.compare_exchange_strong(top, top + 1); }
    [[gnu::noinline]] int task_at(int index) const { return tasks_[index % capacity]; }

    std::atomic<int> top_;
    std::atomic<int> bottom_;
    std::array<std::atomic<int>, capacity> tasks_{};
};

void test_stealing_deque() {
    stealing_deque deque;
    task_ledger ledger;
    const auto work = [&] {
        for (const int burst : {2, 3, 2, 4, 6}) {
            for (int index = 0; index < burst; ++index) {
                if (const int task = ledger.create(); !deque.push(task)) ledger.run(task);
            }
            while (const auto task = deque.pop()) ledger.run(*task);
        }
    };
    const auto steal = [&] {
        while (const auto task = deque.steal()) ledger.run(*task);
    };
    run_together({work, steal});
    ledger.check();
}

/// A ring for one producer and many consumers. The turn of a cell is its position while it is
/// free, and one more while it is full.
class bounded_queue {
   public:
    bounded_queue() {
        for (int position = 0; position < capacity; ++position) cells_[position].turn = position;
    }

    /// Adds all tasks or none.
    [[gnu::noinline]] bool push(const std::vector<int>& tasks) {
        const int end = tail_ + static_cast<int>(tasks.size());
        for (int position = checks_only_last_cell ? end - 1 : tail_; position < end; ++position) {
            if (cells_[position % capacity].turn != position) return false;
        }
        for (const int task : tasks) {
            cell& target = cells_[tail_ % capacity];
            target.task = task;
            target.turn = ++tail_;
        }
        return true;
    }

    std::optional<int> pop() {
        while (true) {
            int head = head_;
            if (cells_[head % capacity].turn <= head) return std::nullopt;
            if (head_.compare_exchange_strong(head, head + 1)) return vacate(head);
        }
    }

   private:
    static constexpr int capacity = 8;
    struct cell {
        std::atomic<int> turn;
        int task;
    };

    [[gnu::noinline]] int vacate(int position) {
        cell& source = cells_[position % capacity];
        const int task = source.task;
        source.turn = position + capacity;
        return task;
    }

    std::atomic<int> head_;
    int tail_ = 0;
    std::array<cell, capacity> cells_{};
};

void test_bounded_queue() {
    bounded_queue queue;
    task_ledger ledger;
    const auto consume = [&] {
        while (const auto task = queue.pop()) ledger.run(*task);
    };
    const auto produce = [&] {
        for (const int size : {3, 2, 1, 2, 1, 1, 1, 1, 2, 1}) {
            std::vector<int> batch(size);
            for (int& task : batch) task = ledger.create();
            if (queue.push(batch)) continue;
            for (const int task : batch) ledger.run(task);
        }
    };
    run_together({produce, consume, consume});
    consume();
    ledger.check();
}

test_table lock_free_tests() {
    return {{"stack-tag", test_free_list},
            {"seqlock-lap", test_sequence_lock},
            {"deque-steal", test_stealing_deque},
            {"queue-batch", test_bounded_queue}};
}
