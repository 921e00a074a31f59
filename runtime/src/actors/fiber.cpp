#include "actors/fiber.hpp"

#include <cxxabi.h>

#include <cstdint>
#include <utility>

namespace partita::detail {
namespace {

/// Lends a pool stack to Boost.Context. The fiber returns it to the pool.
struct borrowed_stack {
    stack_pool::stack stack;
    boost::context::stack_context allocate() {
        boost::context::stack_context context;
        context.size = stack.bytes;
        context.sp = stack.bottom + stack.bytes;
        return context;
    }
    void deallocate(boost::context::stack_context&) noexcept {}
};

thread_local fiber* innermost_fiber = nullptr;

}  // namespace

exception_state& exception_state::current() {
    return *reinterpret_cast<exception_state*>(abi::__cxa_get_globals());
}

const fiber* fiber::running() { return innermost_fiber; }

bool fiber::is_in_guard(const void* address) const {
    constexpr std::size_t colour_bytes_max = 4'096;  // between the guard and the stack
    const std::uintptr_t depth =
        reinterpret_cast<std::uintptr_t>(stack_.bottom) - reinterpret_cast<std::uintptr_t>(address);
    return depth <= stack_pool::guard_bytes + colour_bytes_max;
}

fiber::fiber(stack_pool& pool, fiber_cell& actor, std::function<void()> body)
    : pool_(&pool),
      actor_(&actor),
      stack_(pool.take()),
      body_(std::move(body)),
      current_exceptions_(&exception_state::current()),
      running_(&innermost_fiber) {
    inside_.own_fiber = make_tsan_fiber();
    continuation_ = boost::context::fiber(
        std::allocator_arg, borrowed_stack{stack_}, [this](boost::context::fiber&& resumer) {
            resumer_ = std::move(resumer);
            after_switch(inside_, &outside_.other_bottom, &outside_.other_bytes);
            try {
                if (!cancelled_) body_();
            } catch (const fiber_cancelled&) {
                // Thrown only to unwind the stack.
            }
            before_switch_to(inside_, outside_.other_bottom, outside_.other_bytes, true,
                             outside_.own_fiber);
            return std::move(resumer_);
        });
}

fiber::~fiber() {
    cancelled_ = true;
    if (continuation_) resume();
    destroy_tsan_fiber(inside_.own_fiber);
    pool_->give_back(stack_);
}

}  // namespace partita::detail
