#pragma once

#include "../base/abi.hpp"

namespace partita::guest {

class wait_queue;

inline constexpr unsigned all_events = ~0U;

/// An entry of at most one wait queue: a blocked thread or an interest of epoll.
class waiter {
   public:
    waiter() = default;
    waiter(const waiter&) = delete;
    waiter& operator=(const waiter&) = delete;
    virtual ~waiter() { leave(); }

    /// Must not add waiters, or remove any but itself.
    virtual void on_wake(unsigned events) = 0;
    /// Called after the queue has removed this waiter because it is destroyed. May destroy it.
    virtual void on_close() {}
    void leave();
    /// Null unless it is in a queue.
    [[nodiscard]] const wait_queue* queue() const { return queue_; }

   private:
    friend class wait_queue;
    wait_queue* queue_ = nullptr;
    waiter* previous_ = nullptr;
    waiter* next_ = nullptr;
};

/// The waiters for changes of one object, in the order in which they were added.
class wait_queue {
   public:
    wait_queue() = default;
    wait_queue(const wait_queue&) = delete;
    wait_queue& operator=(const wait_queue&) = delete;
    ~wait_queue();

    void add(waiter&);
    /// `events` are bits of poll() that may have been set.
    void wake(unsigned events = all_events);

   private:
    friend class waiter;
    waiter* first_ = nullptr;
    waiter* last_ = nullptr;
};

}  // namespace partita::guest
