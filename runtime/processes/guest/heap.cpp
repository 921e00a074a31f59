// The guest kernel's allocator, and the few library functions that its containers need.

#include <bit>

#include "kernel.hpp"

namespace partita::guest {
namespace {

constexpr long heap_bytes = 1L << 30;
constexpr std::size_t header_bytes = 16;

char* map_heap(long address, int flags) {
    const long result = real(SYS_mmap, address, heap_bytes, PROT_READ | PROT_WRITE,
                             flags | MAP_FIXED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (result < 0) refuse("out of memory");
    return as<char*>(result);
}

}  // namespace

void create_heap() {
    char* const start = map_heap(heap_address, MAP_PRIVATE);
    (new (start) kernel)->heap_end = start + (sizeof(kernel) / header_bytes + 1) * header_bytes;
}

void share_heap(bool shared) {
    if (state().is_shared == shared) return;
    state().is_shared = shared;
    char* const copy = map_heap(heap_address + heap_bytes, shared ? MAP_SHARED : MAP_PRIVATE);
    std::copy(as<char*>(heap_address), state().heap_end, copy);
    real(SYS_mremap, copy, heap_bytes, heap_bytes, MREMAP_MAYMOVE | MREMAP_FIXED, heap_address);
}

}  // namespace partita::guest

void* operator new(std::size_t size) {
    using namespace partita::guest;
    if (size > heap_bytes / 2) refuse("its buffers exceed 1 GiB");
    const auto size_class = static_cast<unsigned char>(std::bit_width(size + header_bytes));
    if (void* const block = state().free_blocks[size_class]) {
        state().free_blocks[size_class] = *static_cast<void**>(block);
        return block;
    }
    char* const block = state().heap_end;
    state().heap_end += 1L << size_class;
    if (as<long>(state().heap_end) > heap_address + heap_bytes) refuse("its buffers exceed 1 GiB");
    *block = static_cast<char>(size_class);
    return block + header_bytes;
}

void operator delete(void* block) noexcept {
    using namespace partita::guest;
    if (block == nullptr) return;
    void*& list = state().free_blocks[*(static_cast<unsigned char*>(block) - header_bytes)];
    *static_cast<void**>(block) = list;
    list = block;
}
void operator delete(void* block, std::size_t) noexcept { operator delete(block); }

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
namespace std {
void __throw_bad_alloc() { partita::guest::fail_call(ENOMEM); }
void __throw_bad_array_new_length() { partita::guest::fail_call(ENOMEM); }
void __throw_length_error(const char*) { partita::guest::fail_call(EINVAL); }
void __throw_logic_error(const char*) { partita::guest::fail_call(EFAULT); }
void __throw_out_of_range_fmt(const char*, ...) { partita::guest::fail_call(EINVAL); }
bool _Sp_make_shared_tag::_S_eq(const type_info&) noexcept { return false; }
}  // namespace std
extern "C" void __cxa_pure_virtual() { partita::guest::refuse("the guest kernel failed"); }
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

// In assembly, because a compiler turns the equivalent loops into calls of these functions.
asm(R"(
    .pushsection .data
    .globl __libc_single_threaded
__libc_single_threaded: .byte 1
    .text
    .globl memcpy, memmove, memset, memcmp, bcmp, memchr, strlen
memmove: mov %rdi, %rax; sub %rsi, %rax; cmp %rdx, %rax; jae memcpy
1:  mov -1(%rsi,%rdx), %al; mov %al, -1(%rdi,%rdx); dec %rdx; jnz 1b
memcpy: mov %rdi, %rax
1:  cmp $16, %rdx; jb 2f; movups (%rsi), %xmm0; movups %xmm0, (%rdi)
    add $16, %rsi; add $16, %rdi; sub $16, %rdx; jmp 1b
2:  sub $1, %rdx; jc 3f; mov (%rsi), %cl; mov %cl, (%rdi); inc %rsi; inc %rdi; jmp 2b
3:  ret
memset: mov %rdi, %r8; mov %esi, %eax; mov %rdx, %rcx; rep stosb; mov %r8, %rax; ret
bcmp:
memcmp: xor %eax, %eax
1:  sub $1, %rdx; jc 2f; movzbl (%rdi), %eax; movzbl (%rsi), %ecx
    inc %rdi; inc %rsi; sub %ecx, %eax; jz 1b
2:  ret
memchr: lea -1(%rdi), %rax
1:  inc %rax; sub $1, %rdx; jc 2f; cmp %sil, (%rax); jne 1b; ret
2:  xor %eax, %eax; ret
strlen: mov $-1, %rax
1:  inc %rax; cmpb $0, (%rdi,%rax); jne 1b; ret
    .popsection
)");
