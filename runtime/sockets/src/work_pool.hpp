#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include <partita/runtime/ports.hpp>

namespace partita::detail {

/// The threads that run context::offload, in the order of submission. Thread-safe.
class work_pool {
   public:
    /// Further work fails as if it had thrown an exception.
    static constexpr std::size_t waiting_max = 100'000;
    using result_function = std::function<void(envelope_ptr)>;

    explicit work_pool(std::size_t threads_max) : threads_max_(threads_max) {}
    /// Waits for the work that has begun, and discards the rest.
    ~work_pool();
    work_pool(const work_pool&) = delete;
    work_pool& operator=(const work_pool&) = delete;

    /// Calls `done` on any thread.
    void submit(blocking_work, result_function done);

   private:
    struct job {
        blocking_work work;
        result_function done;
    };
    void run_jobs();

    const std::size_t threads_max_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<job> waiting_;
    std::vector<std::thread> threads_;
    std::size_t idle_ = 0;  // threads that wait for a job
    bool is_stopping_ = false;
};

}  // namespace partita::detail
