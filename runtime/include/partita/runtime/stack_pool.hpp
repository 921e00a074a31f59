#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace partita {

/// Sets the size of the stack of each fiber of this program, simulated or real. Call it at the
/// start of main(). Throws std::invalid_argument unless it is from 16 KiB to 16 MiB.
void set_fiber_stack_bytes(std::size_t);
/// 64 KiB unless it has been set.
[[nodiscard]] std::size_t fiber_stack_bytes();

/// Reusable fiber stacks carved from large mappings. Below each running stack is a guard of
/// `guard_bytes`, where any access raises SIGSEGV. Not thread-safe; must outlive its fibers.
///
/// Linux 6.13 marks guards in its page tables. On earlier kernels a guard takes two of about 65,000
/// mappings, so at most `guarded_max` stacks have one, and a stack that is about to run takes over
/// the guard of one that waits.
///
/// Adjacent stacks start at different page offsets, and the stride is an odd number of pages, so
/// that the hot lines at the stack tops map to different cache sets.
class stack_pool {
   public:
    /// Code without -fstack-clash-protection needs a frame of this size to skip the guard.
    static constexpr std::size_t guard_bytes = 256 * 1024;

    struct options {
        std::size_t stack_bytes = fiber_stack_bytes();  ///< clamped, and rounded up to pages
        std::size_t guarded_max = 16'384;
        bool marks_guards = true;  ///< false: as on a kernel that cannot
    };
    struct stack {
        std::byte* bottom = nullptr;
        std::size_t bytes = 0;
        std::uint32_t number = 0;
        bool shares_guard = false;  ///< it may run only between enter() and leave()
    };

    stack_pool() : stack_pool(options{}) {}
    explicit stack_pool(const options&);
    ~stack_pool();
    stack_pool(const stack_pool&) = delete;
    stack_pool& operator=(const stack_pool&) = delete;

    /// Throws std::bad_alloc when out of memory.
    [[nodiscard]] stack take();
    void give_back(stack) noexcept;
    /// Guards the stack at least until leave(). Throws std::bad_alloc when out of mappings.
    void enter(const stack&);
    void leave(const stack& region) { states_[region.number] = guard_state::idle; }

   private:
    enum class guard_state : std::uint8_t { absent, idle, in_use };

    void map_slab();
    [[nodiscard]] std::byte* guard_of(std::size_t number) const;
    [[nodiscard]] stack carve();
    /// Returns false if all guards are in use.
    bool remove_idle_guard();

    options options_;
    std::size_t page_bytes_;
    std::size_t stride_;  // from stack to stack
    std::size_t stacks_per_slab_;
    std::vector<std::byte*> slabs_;
    std::vector<stack> free_;
    std::vector<guard_state> states_;     // of all stacks, by number
    std::vector<std::uint32_t> guarded_;  // the stacks that hold a shared guard
    std::size_t next_removal_ = 0;        // index in guarded_
};

}  // namespace partita
