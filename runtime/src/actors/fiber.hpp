#pragma once

#include <boost/context/fiber.hpp>
#include <cstddef>
#include <functional>
#include <utility>

#include <partita/runtime/prefetch.hpp>
#include <partita/runtime/stack_pool.hpp>

#include "actors/sanitizers.hpp"

namespace partita {
class fiber_cell;
}  // namespace partita

namespace partita::detail {

/// Thrown out of suspend() when the fiber is being destroyed. Not a std::exception, so that user
/// code does not catch it by accident.
struct fiber_cancelled {};

/// The C++ runtime's record of exceptions being handled; each fiber needs its own, since it may
/// stop inside a catch block (Itanium C++ ABI, Exception Handling, 2.2.2).
struct exception_state {
    void* caught = nullptr;
    unsigned int uncaught = 0;

    /// The state of the calling thread.
    [[nodiscard]] static exception_state& current();
};

/// A stackful coroutine. Destroying it while suspended unwinds its stack. Requires: all calls come
/// from one thread, and no exception but fiber_cancelled escapes the body.
class fiber {
   public:
    fiber(stack_pool&, fiber_cell& actor, std::function<void()> body);
    ~fiber();
    fiber(const fiber&) = delete;
    fiber& operator=(const fiber&) = delete;

    // Force inlining: after a switch, the CPU's return stack belongs to the other side, so each
    // frame between the switch and a loop costs a mispredicted return.

    /// Runs the body until it suspends or returns.
    [[gnu::always_inline]] void resume() {
        if (stack_.shares_guard) pool_->enter(stack_);
        fiber* const outer = std::exchange(*running_, this);
        outside_.own_fiber = current_tsan_fiber();
        std::swap(*current_exceptions_, exceptions_);
        before_switch_to(outside_, stack_.bottom, stack_.bytes, false, inside_.own_fiber);
        continuation_ = std::move(continuation_).resume();
        after_switch(outside_, nullptr, nullptr);
        std::swap(*current_exceptions_, exceptions_);
        *running_ = outer;
        if (stack_.shares_guard) pool_->leave(stack_);
    }
    /// Called inside the body. Returns control to the caller of resume().
    [[gnu::always_inline]] void suspend() {
        if (cancelled_) throw fiber_cancelled{};
        stopped_at_ = __builtin_frame_address(0);
        before_switch_to(inside_, outside_.other_bottom, outside_.other_bytes, false,
                         outside_.own_fiber);
        resumer_ = std::move(resumer_).resume();
        after_switch(inside_, &outside_.other_bottom, &outside_.other_bytes);
        if (cancelled_) throw fiber_cancelled{};
    }
    /// Prefetches the stack region that the body will use when resumed.
    void expect() const {
        constexpr std::size_t below = 256;  // what was pushed after stopped_at_
        constexpr std::size_t hot_bytes = 1'024;
        prefetch(static_cast<const char*>(stopped_at_) - below, hot_bytes);
    }
    /// Whether this is called inside the body.
    [[nodiscard]] bool runs_here() const {
        const auto* const frame = static_cast<const std::byte*>(__builtin_frame_address(0));
        return std::less_equal<>{}(stack_.bottom, frame) &&
               std::less<>{}(frame, stack_.bottom + stack_.bytes);
    }
    /// The innermost fiber that the calling thread has resumed, or null.
    [[nodiscard]] static const fiber* running();
    [[nodiscard]] fiber_cell& actor() const { return *actor_; }
    [[nodiscard]] std::size_t stack_bytes() const { return stack_.bytes; }
    /// Whether a fault at this address is an overflow of the stack.
    [[nodiscard]] bool is_in_guard(const void* address) const;

   private:
    stack_pool* pool_;
    fiber_cell* actor_;
    stack_pool::stack stack_;
    std::function<void()> body_;
    boost::context::fiber continuation_;   // the body, while it is stopped
    boost::context::fiber resumer_;        // the caller of resume(), while the body runs
    exception_state* current_exceptions_;  // of the one thread that uses this fiber
    fiber** running_;                      // likewise
    exception_state exceptions_;           // of whichever side is not running
    bool cancelled_ = false;
    const void* stopped_at_ = nullptr;  // frame address at the last suspend()
    switch_record inside_;
    switch_record outside_;
};

}  // namespace partita::detail
