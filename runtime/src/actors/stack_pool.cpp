#include <partita/runtime/stack_pool.hpp>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <stdexcept>

#include <partita/text/shortage.hpp>

#include "actors/sanitizers.hpp"
#include "actors/stack_overflow.hpp"

namespace partita {
namespace {

constexpr std::size_t stack_bytes_min = 16u << 10;
constexpr std::size_t stack_bytes_max = 16u << 20;
constexpr std::size_t slab_bytes_max = 17u << 20;  // at least one stack of maximum size
constexpr std::size_t line_bytes = 64;
// Stack tops are 24 to 64 cache lines above a page boundary, so that the typical kilobyte used by a
// waiting fiber fits in one page.
constexpr std::size_t colour_min = 24;
constexpr std::size_t colours = 41;

std::atomic<std::size_t> default_stack_bytes = 64u << 10;

std::size_t rounded_up(std::size_t bytes, std::size_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

/// Returns false if the kernel cannot.
bool mark_guard(std::byte* guard, bool must_verify) {
    // MADV_GUARD_INSTALL and MADV_POPULATE_READ, which the headers of older systems lack.
    constexpr int guard_install = 102;
    constexpr int populate_read = 22;
    if (madvise(guard, stack_pool::guard_bytes, guard_install) != 0) return false;
    // An emulator may report success for advice that it ignores.
    return !must_verify || (madvise(guard, 1, populate_read) != 0 && errno == EFAULT);
}

}  // namespace

void set_fiber_stack_bytes(std::size_t bytes) {
    if (bytes < stack_bytes_min || bytes > stack_bytes_max)
        throw std::invalid_argument("the stack of a fiber must have 16 KiB to 16 MiB");
    default_stack_bytes = bytes;
}

std::size_t fiber_stack_bytes() { return default_stack_bytes; }

stack_pool::stack_pool(const options& config)
    : options_(config), page_bytes_(static_cast<std::size_t>(sysconf(_SC_PAGESIZE))) {
    options_.stack_bytes =
        rounded_up(std::clamp<std::size_t>(options_.stack_bytes, stack_bytes_min, stack_bytes_max),
                   page_bytes_);
    // An odd number of pages; the last one is room for the colour.
    const std::size_t pages = (guard_bytes + options_.stack_bytes) / page_bytes_ + 1;
    stride_ = (pages | 1) * page_bytes_;
    stacks_per_slab_ = slab_bytes_max / stride_;
}

stack_pool::~stack_pool() {
    for (std::byte* slab : slabs_) munmap(slab, stacks_per_slab_ * stride_);
}

void stack_pool::map_slab() {
    if (slabs_.empty()) detail::report_stack_overflows();
    const std::size_t slab_bytes = stacks_per_slab_ * stride_;
    // NORESERVE: a stack costs memory only where it is touched.
    void* const slab = mmap(nullptr, slab_bytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (slab == MAP_FAILED) partita::detail::fail_allocation();
    madvise(slab, slab_bytes, MADV_NOHUGEPAGE);
    slabs_.push_back(static_cast<std::byte*>(slab));
}

std::byte* stack_pool::guard_of(std::size_t number) const {
    return slabs_[number / stacks_per_slab_] + number % stacks_per_slab_ * stride_;
}

stack_pool::stack stack_pool::carve() {
    const std::size_t number = states_.size();
    if (number == slabs_.size() * stacks_per_slab_) map_slab();
    if (number == free_.capacity()) free_.reserve(2 * number + 1);  // give_back() must not throw
    states_.push_back(guard_state::absent);
    options_.marks_guards = options_.marks_guards && mark_guard(guard_of(number), number == 0);
    const std::size_t colour = (colour_min + number % colours) * line_bytes;
    return {.bottom = guard_of(number) + guard_bytes + colour,
            .bytes = options_.stack_bytes,
            .number = static_cast<std::uint32_t>(number),
            .shares_guard = !options_.marks_guards};
}

stack_pool::stack stack_pool::take() {
    if (free_.empty()) return carve();  // one at a time: each guard takes a system call
    const stack result = free_.back();
    free_.pop_back();
    return result;
}

void stack_pool::give_back(stack region) noexcept {
    detail::unpoison(region.bottom, region.bytes);
    free_.push_back(region);
}

void stack_pool::enter(const stack& region) {
    if (states_[region.number] == guard_state::absent) {
        if (guarded_.size() >= options_.guarded_max) remove_idle_guard();
        while (mprotect(guard_of(region.number), guard_bytes, PROT_NONE) != 0) {
            // The process has no mapping left. Leave some to its other parts.
            options_.guarded_max = guarded_.size() / 2;
            if (!remove_idle_guard()) partita::detail::fail_allocation();
            while (guarded_.size() > options_.guarded_max && remove_idle_guard()) continue;
        }
        guarded_.push_back(region.number);
    }
    states_[region.number] = guard_state::in_use;
}

bool stack_pool::remove_idle_guard() {
    for (std::size_t tries = 0; tries < guarded_.size(); ++tries) {
        next_removal_ = (next_removal_ + 1) % guarded_.size();
        std::uint32_t& number = guarded_[next_removal_];
        if (states_[number] != guard_state::idle ||
            mprotect(guard_of(number), guard_bytes, PROT_READ | PROT_WRITE) != 0)
            continue;
        states_[number] = guard_state::absent;
        number = guarded_.back();
        guarded_.pop_back();
        return true;
    }
    return false;
}

}  // namespace partita
