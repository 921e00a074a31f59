# Writes guest_image.cpp, which includes the bytes of the guest kernel. The hash makes a compiler
# cache notice their changes.
file(SHA256 guest_image hash)
file(WRITE guest_image.cpp "#include <string_view>
extern \"C\" const char partita_guest_begin[], partita_guest_end[];
asm(R\"(
    .pushsection .rodata  # ${hash}
    .hidden partita_guest_begin, partita_guest_end
    .globl partita_guest_begin, partita_guest_end
partita_guest_begin:
    .incbin \"${CMAKE_CURRENT_BINARY_DIR}/guest_image\"
partita_guest_end:
    .popsection
)\");
namespace partita::detail {
std::string_view guest_image() { return {partita_guest_begin, partita_guest_end}; }
}
")
