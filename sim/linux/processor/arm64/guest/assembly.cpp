// The functions of guest/base that are written in assembly, and the entry of the executable. A
// compiler would turn the equivalent loops into calls of themselves.

#include <errno.h>
#include <sys/syscall.h>

static_assert(EFAULT == 14 && SYS_rt_sigreturn == 139);

asm(R"(
    .pushsection .data
    .globl __libc_single_threaded       // shared_ptr needs no atomic instructions
__libc_single_threaded:
    .byte 1

    .text
    .balign 4
    .macro copy_forwards                // x3: target, x1: source, x2: size
1:  cmp x2, #32
    b.lo 2f
    ldp q0, q1, [x1], #32
    stp q0, q1, [x3], #32
    sub x2, x2, #32
    b 1b
2:  cmp x2, #8
    b.lo 3f
    ldr x4, [x1], #8
    str x4, [x3], #8
    sub x2, x2, #8
    b 2b
3:  cbz x2, 4f
    ldrb w4, [x1], #1
    strb w4, [x3], #1
    sub x2, x2, #1
    b 3b
4:
    .endm

    .globl memcpy, memmove, memset, memcmp, bcmp, memchr, strlen
memmove:                                // x0: target, x1: source, x2: size
    sub x3, x0, x1
    cmp x3, x2
    b.hs memcpy                         // unless the target begins inside the source
1:  sub x2, x2, #1                      // copy backwards
    ldrb w4, [x1, x2]
    strb w4, [x0, x2]
    cbnz x2, 1b
    ret

memcpy:                                 // copies forwards, which memmove relies on
    mov x3, x0
    copy_forwards
    ret

memset:                                 // x0: target, w1: byte, x2: size
    mov x3, x0
    dup v0.16b, w1
1:  cmp x2, #32
    b.lo 2f
    stp q0, q0, [x3], #32
    sub x2, x2, #32
    b 1b
2:  cbz x2, 3f
    strb w1, [x3], #1
    sub x2, x2, #1
    b 2b
3:  ret

bcmp:
memcmp:                                 // x0, x1: the two ranges, x2: size
    mov w3, #0
1:  cbz x2, 2f
    ldrb w3, [x0], #1
    ldrb w4, [x1], #1
    sub x2, x2, #1
    subs w3, w3, w4
    b.eq 1b
2:  mov w0, w3
    ret

memchr:                                 // x0: range, w1: byte, x2: size
    and w1, w1, #0xff
    dup v0.16b, w1
1:  cmp x2, #16                         // skips the blocks that lack the byte
    b.lo 2f
    ldr q1, [x0]
    cmeq v1.16b, v1.16b, v0.16b
    umaxp v1.16b, v1.16b, v1.16b
    fmov x3, d1
    cbnz x3, 2f
    add x0, x0, #16
    sub x2, x2, #16
    b 1b
2:  cbz x2, 3f
    ldrb w3, [x0]
    cmp w3, w1
    b.eq 4f
    add x0, x0, #1
    sub x2, x2, #1
    b 2b
3:  mov x0, #0                          // not found
4:  ret

strlen:
    mov x1, #-1
1:  add x1, x1, #1
    ldrb w2, [x0, x1]
    cbnz w2, 1b
    mov x0, x1
    ret

    .globl guarded_copy, guarded_copy_failure
guarded_copy:
    mov x3, x0
    copy_forwards
    mov x0, #0
    ret
guarded_copy_failure:
    mov x0, #-14
    ret

    .globl real_call, real_call_end, real_signal_return
real_call:                              // from the convention of functions to that of system calls
    mov x8, x0
    mov x0, x1
    mov x1, x2
    mov x2, x3
    mov x3, x4
    mov x4, x5
    mov x5, x6
1:  svc #0                              // the only one that the seccomp filter allows
real_call_end:
    ret
real_signal_return:
    mov x8, #139                        // rt_sigreturn
    b 1b

    .globl handler_return
    nop                                 // unwinders look at the byte before a return address
handler_return:                         // and recognise these two instructions
    mov x8, #139
    svc #0

    .globl _start
_start:
    mov x0, sp
    bl start_kernel
    .popsection
)");
