#include "work_pool.hpp"

#include <stdexcept>
#include <string>
#include <utility>

namespace partita::detail {

work_pool::~work_pool() {
    {
        const std::lock_guard guard(mutex_);
        is_stopping_ = true;
    }
    changed_.notify_all();
    for (std::thread& each : threads_) each.join();
}

void work_pool::submit(blocking_work work, result_function done) {
    work.result = detached(std::move(work.result));
    std::unique_lock guard(mutex_);
    if (waiting_.size() >= waiting_max) {
        guard.unlock();
        work.body = [](envelope&) {
            throw std::length_error("offload: " + std::to_string(waiting_max) +
                                    " pieces of work are already waiting for a thread");
        };
        return done(work.run());
    }
    if (waiting_.size() >= idle_ && threads_.size() < threads_max_)
        threads_.emplace_back([this] { run_jobs(); });
    waiting_.push_back({std::move(work), std::move(done)});
    changed_.notify_one();
}

void work_pool::run_jobs() {
    for (;;) {
        std::unique_lock guard(mutex_);
        ++idle_;
        changed_.wait(guard, [this] { return is_stopping_ || !waiting_.empty(); });
        --idle_;
        if (is_stopping_) return;
        job next = std::move(waiting_.front());
        waiting_.pop_front();
        guard.unlock();
        next.done(next.work.run());
    }
}

}  // namespace partita::detail
