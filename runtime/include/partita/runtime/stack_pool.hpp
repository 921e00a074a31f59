#pragma once

#include <cstddef>
#include <vector>

namespace partita {

/// Reusable fiber stacks carved from large mappings. A mapping and guard page per stack would cost
/// 13 us each and hit the kernel's limit of about 65,000 mappings. The first `guarded_max` stacks
/// have a guard page; the others have a canary checked at every switch. Not thread-safe; must
/// outlive its fibers.
///
/// Adjacent stacks start at different page offsets, and the stride differs from a power of two by
/// one page, so that the hot lines at the stack tops map to different cache sets.
class stack_pool {
   public:
    struct options {
        std::size_t stack_bytes = 64 * 1024;  ///< a multiple of the page size, 16 KiB to 16 MiB
        std::size_t guarded_max = 16'384;
    };
    struct stack {
        std::byte* bottom = nullptr;
        std::size_t bytes = 0;
        std::byte* canary = nullptr;  ///< null if there is a guard page
    };

    stack_pool() : stack_pool(options{}) {}
    explicit stack_pool(const options&);
    ~stack_pool();
    stack_pool(const stack_pool&) = delete;
    stack_pool& operator=(const stack_pool&) = delete;

    /// Throws std::bad_alloc when out of memory.
    [[nodiscard]] stack take();
    void give_back(stack) noexcept;
    /// False after a stack overflow, which may have corrupted the memory below.
    [[nodiscard]] static bool intact(const stack&);

   private:
    void map_slab();
    [[nodiscard]] stack carve(std::byte* base, std::size_t number) const;

    options options_;
    std::size_t page_bytes_;
    std::size_t stride_;  // from stack to stack
    std::vector<std::byte*> slabs_;
    std::vector<stack> free_;
    std::size_t total_ = 0;
};

}  // namespace partita
