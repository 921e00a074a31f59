# Writes guest_image.cpp, with the bytes of the guest kernel and the names of the system calls.
file(READ guest bytes HEX)
string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
file(STRINGS calls.txt cases REGEX "__NR_")
list(TRANSFORM cases REPLACE ".*__NR_(.+) (.+)" "case \\2: return \"\\1\"")
file(WRITE guest_image.cpp "#include <string_view>
namespace partita::detail {
static const unsigned char bytes[] = {${bytes}};
std::string_view guest_image() { return {reinterpret_cast<const char*>(bytes), sizeof bytes}; }
std::string_view system_call_name(long number) { switch (number) { ${cases}; } return {}; }
}
")
