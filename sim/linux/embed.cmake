# Writes guest_image.cpp, which includes the bytes of the guest kernel and of the planted race. The
# hashes make a compiler cache notice their changes.
set(text "#include <string_view>\n")
foreach(function IN ITEMS detail::guest_image planted_race)
    string(REGEX REPLACE ".*::" "" file ${function})
    string(REGEX REPLACE "::[^:]*$" "" scope partita::${function})
    file(SHA256 ${file} hash)
    string(APPEND text "extern \"C\" const char partita_${file}_begin[], partita_${file}_end[];
asm(R\"(
    .pushsection .rodata  /* ${hash} */
    .hidden partita_${file}_begin, partita_${file}_end
    .globl partita_${file}_begin, partita_${file}_end
partita_${file}_begin:
    .incbin \"${CMAKE_CURRENT_BINARY_DIR}/${file}\"
partita_${file}_end:
    .popsection
)\");
namespace ${scope} {
std::string_view ${file}() { return {partita_${file}_begin, partita_${file}_end}; }
}
")
endforeach()
file(WRITE guest_image.cpp "${text}")
