#include <partita/runtime/stack_pool.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <new>

#include <partita/text/shortage.hpp>

#include "actors/sanitizers.hpp"

namespace partita {
namespace {

constexpr std::size_t stack_bytes_min = 16u << 10;
constexpr std::size_t stack_bytes_max = 16u << 20;
constexpr std::size_t slab_bytes = 17u << 20;  // one stack of maximum size, or 256 of default size
constexpr std::uint64_t canary = 0x7061727469746121ULL;
constexpr std::size_t canary_words = 8;
constexpr std::size_t line_bytes = 64;
// Stack tops are 24 to 64 cache lines above a page boundary, so that the typical kilobyte used by a
// waiting fiber fits in one page.
constexpr std::size_t colour_min = 24;
constexpr std::size_t colours = 41;

std::size_t rounded_up(std::size_t bytes, std::size_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

}  // namespace

stack_pool::stack_pool(const options& config)
    : options_(config), page_bytes_(static_cast<std::size_t>(sysconf(_SC_PAGESIZE))) {
    options_.stack_bytes =
        rounded_up(std::clamp<std::size_t>(options_.stack_bytes, stack_bytes_min, stack_bytes_max),
                   page_bytes_);
    // An odd number of pages; the last one is room for the colour.
    const std::size_t pages = options_.stack_bytes / page_bytes_ + 1;
    stride_ = (pages | 1) * page_bytes_;
}

stack_pool::~stack_pool() {
    for (std::byte* slab : slabs_) munmap(slab, slab_bytes);
}

void stack_pool::map_slab() {
    // NORESERVE: a stack costs memory only where it is touched.
    void* const slab = mmap(nullptr, slab_bytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (slab == MAP_FAILED) partita::detail::fail_allocation();
    madvise(slab, slab_bytes, MADV_NOHUGEPAGE);
    slabs_.push_back(static_cast<std::byte*>(slab));
    free_.reserve(total_ + slab_bytes / stride_);
}

/// The stack starts `colour` bytes after `base`. About its lowest page is the guard page or lies
/// below the canary.
stack_pool::stack stack_pool::carve(std::byte* base, std::size_t number) const {
    const std::size_t colour = (colour_min + number % colours) * line_bytes;
    stack result{base + colour, options_.stack_bytes, nullptr};
    const bool guarded =
        number < options_.guarded_max && mprotect(base, page_bytes_, PROT_NONE) == 0;
    // Also when the kernel has no mapping left for a guard.
    if (!guarded) result.canary = result.bottom + page_bytes_;
    return result;
}

stack_pool::stack stack_pool::take() {
    if (free_.empty()) {  // one at a time: each guard page takes a system call
        const std::size_t index = total_ % (slab_bytes / stride_);
        if (index == 0) map_slab();
        free_.push_back(carve(slabs_.back() + index * stride_, total_++));
    }
    const stack result = free_.back();
    free_.pop_back();
    // A guarded stack has no canary: it would be a page and a cache line more to touch.
    for (std::size_t word = 0; result.canary != nullptr && word < canary_words; ++word) {
        std::memcpy(result.canary + word * sizeof canary, &canary, sizeof canary);
    }
    return result;
}

void stack_pool::give_back(stack region) noexcept {
    detail::unpoison(region.bottom, region.bytes);
    free_.push_back(region);
}

bool stack_pool::intact(const stack& region) {
    if (region.canary == nullptr) return true;
    std::uint64_t word = 0;
    std::memcpy(&word, region.canary + (canary_words - 1) * sizeof canary, sizeof word);
    return word == canary;
}

}  // namespace partita
