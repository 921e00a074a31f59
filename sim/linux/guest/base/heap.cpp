// The guest kernel's allocator: one free list for each power of two.

#include "heap.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <bit>
#include <new>
#include <typeinfo>

namespace partita::guest {
namespace {

constexpr long heap_address = kernel_address + (16 << 20);  // above the guest kernel's image
constexpr long heap_bytes = 1L << 30;
constexpr long spare_address = heap_address + heap_bytes;
/// Precedes each block and holds its size class. It also keeps blocks aligned.
constexpr std::size_t block_header_bytes = 16;

struct heap_header {
    char* end = nullptr;
    std::array<void*, 32> free_blocks{};  ///< by size class; each block points to the next
    bool is_shared = false;
    std::array<std::pair<const void*, void*>, 96> slots{};  ///< see shared_slot()
};

heap_header& heap() { return *as<heap_header*>(heap_address); }

char* map_heap(long address, int flags, long file = -1) {
    const long start =
        real(SYS_mmap, address, heap_bytes, PROT_READ | PROT_WRITE,
             flags | MAP_FIXED | MAP_NORESERVE | (file < 0 ? MAP_ANONYMOUS : 0), file);
    if (start < 0) end_with(shortage::memory);
    return as<char*>(start);
}

void move_spare_to_heap() {
    real(SYS_mremap, spare_address, heap_bytes, heap_bytes, MREMAP_MAYMOVE | MREMAP_FIXED,
         heap_address);
}

[[noreturn]] void exhaust_heap() {
    reach_limit("buffer limit: the pipes, sockets and other objects of a node exceed 1 GiB");
}

}  // namespace

void create_heap() {
    char* const start = map_heap(heap_address, MAP_PRIVATE);
    (new (start) heap_header)->end = start + whole_pages(sizeof(heap_header));
}

void share_heap(bool shared) {
    if (heap().is_shared == shared) return;
    heap().is_shared = shared;
    std::copy(as<char*>(heap_address), heap().end,
              map_heap(spare_address, shared ? MAP_SHARED : MAP_PRIVATE));
    move_spare_to_heap();
}

long copy_heap() {
    const long bytes = as<long>(heap().end) - heap_address;
    const long copy = real(SYS_memfd_create, "heap", 0);
    if (copy < 0 || real(SYS_ftruncate, copy, heap_bytes) != 0 ||
        real(SYS_pwrite64, copy, heap_address, bytes, 0) != bytes)
        end_with(copy == -EMFILE ? shortage::descriptors : shortage::memory);
    return copy;
}

void offer_heap(long copy) { map_heap(spare_address, MAP_SHARED, copy); }

void settle_heap(bool is_child) {
    if (is_child) return move_spare_to_heap();
    real(SYS_munmap, spare_address, heap_bytes);
}

void*& shared_slot(const void* variable) {
    auto& slots = heap().slots;
    const auto slot = std::ranges::find_if(
        slots, [&](const auto& it) { return it.first == variable || it.first == nullptr; });
    GUEST_ASSERT(slot != slots.end());
    slot->first = variable;
    return slot->second;
}

}  // namespace partita::guest

void* operator new(std::size_t size) {
    using namespace partita::guest;
    if (size > heap_bytes / 2) exhaust_heap();
    const auto size_class = as<unsigned char>(std::bit_width(size + block_header_bytes));
    if (void* const block = heap().free_blocks[size_class]) {
        heap().free_blocks[size_class] = *static_cast<void**>(block);
        return block;
    }
    char* const block = heap().end;
    heap().end += 1L << size_class;
    if (as<long>(heap().end) > heap_address + heap_bytes) exhaust_heap();
    *block = as<char>(size_class);
    return block + block_header_bytes;
}

void operator delete(void* block) noexcept {
    using namespace partita::guest;
    if (block == nullptr) return;
    void*& list = heap().free_blocks[*(static_cast<unsigned char*>(block) - block_header_bytes)];
    *static_cast<void**>(block) = list;
    list = block;
}

void* operator new[](std::size_t size) { return operator new(size); }
void* operator new(std::size_t size, const std::nothrow_t&) noexcept { return operator new(size); }
void operator delete(void* block, std::size_t) noexcept { operator delete(block); }
void operator delete[](void* block) noexcept { operator delete(block); }
void operator delete[](void* block, std::size_t) noexcept { operator delete(block); }
