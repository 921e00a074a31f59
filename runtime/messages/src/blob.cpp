#include <partita/runtime/blob.hpp>

#include <bit>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <new>
#include <vector>

#include <partita/text/shortage.hpp>

namespace partita {
namespace detail {

/// A cache of large free blocks, by capacity.
class block_store {
   public:
    static constexpr std::size_t cached_bytes_min = 64 * 1024;

    /// Never destroyed, because blocks may be released during program exit.
    [[nodiscard]] static block_store& shared() {
        static block_store& store = *new block_store;
        return store;
    }

    /// Rounds up by at most a quarter, so that similar sizes share blocks.
    [[nodiscard]] static std::size_t capacity_for(std::size_t bytes) {
        if (bytes < cached_bytes_min) return (bytes + 63) / 64 * 64;
        const std::size_t step = std::bit_floor(bytes) / 4;
        return (bytes + step - 1) / step * step;
    }

    [[nodiscard]] memory_block* take(std::size_t capacity) {
        const std::lock_guard guard(mutex_);
        const auto it = free_.find(capacity);
        if (it == free_.end() || it->second.empty()) return nullptr;
        memory_block* block = it->second.back();
        it->second.pop_back();
        cached_bytes_ -= capacity;
        block->owners_.store(1, std::memory_order_relaxed);
        return block;
    }

    [[nodiscard]] bool try_cache(memory_block* block) {
        const std::lock_guard guard(mutex_);
        if (cached_bytes_ + block->capacity() > memory_block::kept_bytes_max) return false;
        free_[block->capacity()].push_back(block);
        cached_bytes_ += block->capacity();
        return true;
    }

    [[nodiscard]] static memory_block* allocate(std::size_t capacity) {
        const std::size_t bytes =
            memory_block::alignment + capacity;  // a multiple of the alignment
        // Aligning a small block costs more than it saves. free() accepts both kinds.
        constexpr std::size_t aligned_bytes_min = 4096;
        void* const memory = bytes < aligned_bytes_min
                                 ? std::malloc(bytes)
                                 : std::aligned_alloc(memory_block::alignment, bytes);
        if (memory == nullptr) partita::detail::fail_allocation();
        return new (memory) memory_block(capacity);
    }
    static void release(memory_block* block) {
        block->~memory_block();
        std::free(block);
    }

   private:
    std::mutex mutex_;
    std::map<std::size_t, std::vector<memory_block*>> free_;
    std::size_t cached_bytes_ = 0;
};

memory_block* memory_block::make(std::size_t bytes) {
    static_assert(sizeof(memory_block) <= alignment);
    const std::size_t capacity = block_store::capacity_for(bytes);
    if (capacity >= block_store::cached_bytes_min) {
        if (memory_block* block = block_store::shared().take(capacity)) return block;
    }
    return block_store::allocate(capacity);
}

void memory_block::recycle() {
    const bool is_cached =
        capacity_ >= block_store::cached_bytes_min && block_store::shared().try_cache(this);
    if (!is_cached) block_store::release(this);
}

}  // namespace detail

blob::blob(std::span<const std::byte> bytes) {
    if (bytes.empty()) return;
    block_ = detail::block_ref(detail::memory_block::make(bytes.size()));
    std::memcpy(block_->data(), bytes.data(), bytes.size());
    bytes_ = {block_->data(), bytes.size()};
}

}  // namespace partita
