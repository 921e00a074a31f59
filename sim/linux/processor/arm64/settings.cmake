# The vDSO runs on a program's stack, and Go's signal handler expects its goroutine in x28. The
# functions for atomic operations would need the C library.
set(guest_processor_flags -ffixed-x28 -mno-outline-atomics -mbranch-protection=none -fsigned-char)
set(guest_object_format elf64-littleaarch64)
