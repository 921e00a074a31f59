// Four ways to decide when a shared object can be freed.

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <vector>

#include "mutant.h"
#include "testing.hpp"

const bool retires_in_pinned_epoch = mutant("epoch-retire");
const bool scans_against_moves = mutant("hazard-move");
const bool flips_once = mutant("rcu-flip");
const bool erases_successor = mutant("cache-successor");

/// Its memory outlives `free`, so a late use fails without a sanitizer.
class record {
   public:
    [[gnu::noinline]] void use() const { require(!is_freed_, "a record is used after free"); }
    void free() { is_freed_ = true; }

   private:
    std::atomic<bool> is_freed_;
};

/// The current version of a record, which one thread replaces.
class shared_record {
   public:
    record* current() const { return current_; }
    /// Returns the previous version.
    [[gnu::noinline]] record* replace() { return current_.exchange(&versions_.at(++version_)); }

   private:
    static constexpr int versions_max = 32;
    std::array<record, versions_max> versions_{};
    int version_ = 0;
    std::atomic<record*> current_{versions_.data()};
};

/// Frees a record two epochs after its removal. Only one thread retires and collects.
class epoch_domain {
   public:
    enum participant { writer, reader, participants };

    void pin(participant thread) { pins_[thread] = epoch_.load(); }
    void unpin(participant thread) { pins_[thread] = unpinned; }

    void retire(record* garbage) {
        retired_.emplace(retires_in_pinned_epoch ? pins_[writer].load() : epoch_.load(), garbage);
    }

    void try_advance() {
        int epoch = epoch_;
        if (std::ranges::all_of(pins_, [&](int it) { return it == unpinned || it == epoch; }))
            epoch_.compare_exchange_strong(epoch, epoch + 1);
    }

    void collect() {
        try_advance();
        while (!retired_.empty() && retired_.begin()->first + grace_epochs <= epoch_)
            retired_.extract(retired_.begin()).mapped()->free();
    }

   private:
    static constexpr int unpinned = 0;
    static constexpr int grace_epochs = 2;
    std::atomic<int> epoch_{1};
    std::array<std::atomic<int>, participants> pins_{};
    std::multimap<int, record*> retired_;
};

void test_epochs() {
    epoch_domain domain;
    shared_record shared;
    const auto write = [&] {
        for (int round = 1; round <= 12; ++round) {
            domain.pin(epoch_domain::writer);
            domain.retire(shared.replace());
            domain.unpin(epoch_domain::writer);
            if (round % 6 == 0) domain.collect();
        }
    };
    const auto read = [&] {
        for (int round = 1; round <= 8; ++round) {
            if (round % 6 == 0) domain.try_advance();
            domain.pin(epoch_domain::reader);
            shared.current()->use();
            domain.unpin(epoch_domain::reader);
        }
    };
    run_together({write, read});
}

/// Hazard pointers for one reader and one writer.
class hazard_domain {
   public:
    record* protect(const shared_record& shared) {
        while (true) {
            record* const candidate = shared.current();
            cursor_ = candidate;
            if (shared.current() == candidate) return candidate;
        }
    }

    /// Keeps the record of the cursor protected, and makes the cursor available.
    [[gnu::noinline]] void bookmark() {
        bookmark_ = cursor_.load();
        cursor_ = nullptr;
    }

    void retire(record* garbage) {
        retired_.push_back(garbage);
        if (retired_.size() == retired_max) scan();
    }

   private:
    static constexpr std::size_t retired_max = 6;

    [[gnu::noinline]] static record* hazard_in(const std::atomic<record*>& slot) { return slot; }

    /// Must read the slots in the direction in which a pointer moves between them.
    void scan() {
        const record* const first = hazard_in(scans_against_moves ? bookmark_ : cursor_);
        const record* const second = hazard_in(scans_against_moves ? cursor_ : bookmark_);
        std::erase_if(retired_, [&](record* it) {
            if (it == first || it == second) return false;
            it->free();
            return true;
        });
    }

    std::atomic<record*> cursor_;
    std::atomic<record*> bookmark_;
    std::vector<record*> retired_;
};

void test_hazard_pointers() {
    hazard_domain domain;
    shared_record shared;
    const auto read = [&] {
        for (int round = 0; round < 3; ++round) {
            const record* const older = domain.protect(shared);
            domain.bookmark();
            domain.protect(shared)->use();
            older->use();
        }
    };
    const auto write = [&] {
        for (int round = 0; round < 16; ++round) domain.retire(shared.replace());
    };
    run_together({read, write});
}

/// Read-copy-update with two counters of readers, for one writer.
class rcu_domain {
   public:
    /// Returns the argument for `leave`.
    int enter() {
        const int side = side_;
        add_reader(side);
        return side;
    }

    void leave(int side) {
        if (--readers_[side] != 0 || !is_waiting_) return;
        const std::lock_guard lock(mutex_);
        drained_.notify_one();
    }

    /// Waits for all current readers. A slow reader can be on either side.
    void synchronize() {
        flip();
        if (!flips_once) flip();
    }

   private:
    [[gnu::noinline]] void add_reader(int side) { ++readers_[side]; }

    void flip() {
        std::unique_lock lock(mutex_);
        const int side = side_.fetch_xor(1);
        is_waiting_ = true;
        drained_.wait(lock, [&] { return readers_[side] == 0; });
        is_waiting_ = false;
    }

    std::atomic<int> side_;
    std::array<std::atomic<int>, 2> readers_{};
    std::atomic<bool> is_waiting_;
    std::mutex mutex_;
    std::condition_variable drained_;
};

void test_rcu() {
    rcu_domain domain;
    shared_record shared;
    const auto read = [&] {
        for (int round = 0; round < 4; ++round) {
            const int side = domain.enter();
            shared.current()->use();
            domain.leave(side);
        }
    };
    const auto write = [&] {
        for (int round = 0; round < 4; ++round) {
            record* const previous = shared.replace();
            domain.synchronize();
            previous->free();
        }
    };
    run_together({read, write});
}

/// All concurrent users of a file share one entry, and thus one lock. The last user removes it.
class file_cache {
   public:
    struct entry {
        std::mutex mutex;
    };

    [[gnu::noinline]] std::shared_ptr<entry> open(int file) {
        const std::lock_guard lock(mutex_);
        if (auto existing = entries_[file].lock()) return existing;
        const std::shared_ptr<entry> result(new entry, [this, file](entry* it) {
            remove(file);
            delete it;
        });
        entries_[file] = result;
        return result;
    }

   private:
    [[gnu::noinline]] void remove(int file) {
        const std::lock_guard lock(mutex_);
        if (erases_successor || entries_[file].expired()) entries_.erase(file);
    }

    std::mutex mutex_;
    std::map<int, std::weak_ptr<entry>> entries_;
};

[[gnu::noinline]] void finish_write(std::atomic<int>& writers) {
    require(--writers == 0, "a file has two writers");
}

void test_file_cache() {
    file_cache cache;
    std::array<std::atomic<int>, 8> writers{};
    const auto write = [&](std::initializer_list<int> files) {
        for (const int file : files) {
            const auto entry = cache.open(file);
            const std::lock_guard lock(entry->mutex);
            ++writers.at(file);
            finish_write(writers.at(file));
        }
    };
    run_together({[&] { write({0, 1, 2, 3, 4, 2}); }, [&] { write({5, 6, 7, 0, 2, 5}); }});
}

test_table reclamation_tests() {
    return {{"epoch-retire", test_epochs},
            {"hazard-move", test_hazard_pointers},
            {"rcu-flip", test_rcu},
            {"cache-successor", test_file_cache}};
}
