set(guest_processor_flags -fcf-protection=none)
set(guest_object_format elf64-x86-64)
