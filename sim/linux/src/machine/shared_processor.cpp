#include "shared_processor.hpp"

namespace partita::detail {

std::shared_ptr<const shared_processor> shared_processor::of_this_thread() {
    static thread_local std::weak_ptr<const shared_processor> current;
    std::shared_ptr<const shared_processor> held = current.lock();
    if (held == nullptr) {
        held.reset(new shared_processor);
        current = held;
    }
    return held;
}

shared_processor::shared_processor() {
    // Reading from a socket wakes its writer. Under this policy that preempts no process, which
    // saves a third of the switches.
    const sched_param no_priority{};
    is_batch_ = sched_getscheduler(0) == SCHED_OTHER &&
                sched_setscheduler(0, SCHED_BATCH, &no_priority) == 0;
    const int number = sched_getcpu();
    if (number < 0 || number >= CPU_SETSIZE ||
        sched_getaffinity(0, sizeof allowed_, &allowed_) != 0)
        return;
    CPU_SET(static_cast<std::size_t>(number), &chosen_);
    is_pinned_ = sched_setaffinity(0, sizeof chosen_, &chosen_) == 0;
}

shared_processor::~shared_processor() {
    const sched_param no_priority{};
    if (is_pinned_) sched_setaffinity(0, sizeof allowed_, &allowed_);
    if (is_batch_) sched_setscheduler(0, SCHED_OTHER, &no_priority);
}

void shared_processor::add(int process) const {
    if (is_pinned_) sched_setaffinity(process, sizeof chosen_, &chosen_);
}

void shared_processor::add_new(int process) const {
    const sched_param no_priority{};
    if (is_batch_) sched_setscheduler(process, SCHED_BATCH, &no_priority);
    add(process);
}

}  // namespace partita::detail
