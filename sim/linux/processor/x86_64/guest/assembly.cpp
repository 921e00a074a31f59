// The functions of guest/base that are written in assembly, and the entry of the executable.

#include <errno.h>

// These are in assembly, because a compiler turns the equivalent loops into calls of themselves.
asm(R"(
    .pushsection .data
    .globl __libc_single_threaded       # shared_ptr needs no atomic instructions
__libc_single_threaded:
    .byte 1

    .text
    .globl memcpy, memmove, memset, memcmp, bcmp, memchr, strlen
memmove:                                # rdi: target, rsi: source, rdx: size
    mov %rdi, %rax
    sub %rsi, %rax
    cmp %rdx, %rax
    jae memcpy                          # unless the target begins inside the source
1:  mov -1(%rsi,%rdx), %al              # copy backwards
    mov %al, -1(%rdi,%rdx)
    dec %rdx
    jnz 1b
    mov %rdi, %rax
    ret

memcpy:                                 # copies forwards, which memmove relies on
    mov %rdi, %rax
    cmp $512, %rdx
    jb 1f
    mov %rdx, %rcx                      # rep is fast, but slow to start
    rep movsb
    ret
1:  cmp $16, %rdx                       # 16 bytes at a time
    jb 2f
    movups (%rsi), %xmm0
    movups %xmm0, (%rdi)
    add $16, %rsi
    add $16, %rdi
    sub $16, %rdx
    jmp 1b
2:  sub $1, %rdx                        # the remaining bytes
    jc 3f
    mov (%rsi), %cl
    mov %cl, (%rdi)
    inc %rsi
    inc %rdi
    jmp 2b
3:  ret

memset:                                 # rdi: target, esi: byte, rdx: size
    mov %rdi, %r8
    mov %esi, %eax
    mov %rdx, %rcx
    rep stosb
    mov %r8, %rax
    ret

bcmp:
memcmp:                                 # rdi, rsi: the two ranges, rdx: size
    xor %eax, %eax
1:  sub $1, %rdx
    jc 2f
    movzbl (%rdi), %eax
    movzbl (%rsi), %ecx
    inc %rdi
    inc %rsi
    sub %ecx, %eax
    jz 1b
2:  ret

memchr:                                 # rdi: range, sil: byte, rdx: size
    movabs $0x0101010101010101, %r8
    movabs $0x8080808080808080, %r9
    movzbl %sil, %esi
    imul %r8, %rsi
3:  cmp $8, %rdx                        # skips the words that lack the byte
    jb 4f
    mov (%rdi), %rax
    xor %rsi, %rax
    mov %rax, %rcx
    sub %r8, %rax
    not %rcx
    and %rcx, %rax
    test %r9, %rax
    jnz 4f
    add $8, %rdi
    sub $8, %rdx
    jmp 3b
4:  lea -1(%rdi), %rax
1:  inc %rax
    sub $1, %rdx
    jc 2f
    cmp %sil, (%rax)
    jne 1b
    ret
2:  xor %eax, %eax                      # not found
    ret

strlen:
    mov $-1, %rax
1:  inc %rax
    cmpb $0, (%rdi,%rax)
    jne 1b
    ret

    .globl real_call, real_call_end, real_signal_return
real_call:                              # from the convention of functions to that of system calls
    mov %rdi, %rax
    mov %rsi, %rdi
    mov %rdx, %rsi
    mov %rcx, %rdx
    mov %r8, %r10
    mov %r9, %r8
    mov 8(%rsp), %r9
1:  syscall                             # the only one that the seccomp filter allows
real_call_end:
    ret
real_signal_return:
    mov $15, %eax                       # rt_sigreturn
    jmp 1b
    .popsection
)");

asm(R"(
    .pushsection .text
    .globl guarded_copy, guarded_copy_failure
guarded_copy:
    mov %rdx, %rcx
    rep movsb
    xor %eax, %eax
    ret
guarded_copy_failure:
    mov $-14, %rax
    ret
    .popsection
)");
static_assert(EFAULT == 14);

// The call aligns the stack as functions expect it.
asm(".pushsection .text; .globl _start; _start: mov %rsp, %rdi; call start_kernel; .popsection");
