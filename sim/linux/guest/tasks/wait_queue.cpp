#include "wait_queue.hpp"

#include <utility>

namespace partita::guest {

void waiter::leave() {
    if (queue_ == nullptr) return;
    (previous_ != nullptr ? previous_->next_ : queue_->first_) = next_;
    (next_ != nullptr ? next_->previous_ : queue_->last_) = previous_;
    queue_ = nullptr;
    previous_ = next_ = nullptr;
}

wait_queue::~wait_queue() {
    while (waiter* const entry = first_) {
        entry->leave();
        entry->on_close();
    }
}

void wait_queue::add(waiter& entry) {
    GUEST_ASSERT(entry.queue_ == nullptr);
    entry.queue_ = this;
    entry.previous_ = last_;
    (last_ != nullptr ? last_->next_ : first_) = &entry;
    last_ = &entry;
}

void wait_queue::wake(unsigned events) {
    for (waiter* entry = first_; entry != nullptr;)
        std::exchange(entry, entry->next_)->on_wake(events);
}

}  // namespace partita::guest
