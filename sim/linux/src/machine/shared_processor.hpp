#pragma once

#include <sched.h>

#include <memory>

#include "cycle_counter.hpp"

namespace partita::detail {

/// Keeps the calling thread on its current processor. The simulator and its guests take turns, so
/// they gain nothing from a second processor, and waking a process there costs twice as much. If
/// the system refuses, trials are only slower.
class shared_processor {
   public:
    /// The thread stays until the last result for it is released. Its children inherit that.
    [[nodiscard]] static std::shared_ptr<const shared_processor> of_this_thread();
    shared_processor(const shared_processor&) = delete;
    shared_processor& operator=(const shared_processor&) = delete;
    ~shared_processor();

    /// Moves a process that this thread has not started to the processor.
    void add(int process) const;
    /// Also gives it the policy that a child of this thread would have.
    void add_new(int process) const;

   private:
    shared_processor();

    cpu_set_t allowed_{};  // before
    cpu_set_t chosen_{};
    bool is_pinned_ = false;
    bool is_batch_ = false;
    forbidden_cycle_counter cycle_counter_;
};

}  // namespace partita::detail
