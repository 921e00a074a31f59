// The library that the SDKs of Antithesis load from /usr/lib/libvoidstar.so. It runs inside
// programs with any C library, so it needs none, and makes its system calls itself.
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <cstddef>
#include <cstdint>

#include "../protocol/machine_records.hpp"

namespace {

template <typename First, typename Second = long>
long call(long number, First first, Second second = 0, long third = 0) {
    asm volatile("syscall"
                 : "+a"(number)
                 : "D"(first), "S"(second), "d"(third)
                 : "rcx", "r11", "memory");
    return number;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the interface has these
extern "C" {

/// Opens the file each time, because a program may close descriptors that it does not know.
void fuzz_json_data(const char* text, std::size_t bytes) {
    // The path is a literal, so it ends in a null byte.
    constexpr const char* path = partita::protocol::message_file.data();
    const long file = call(SYS_open, path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0) return;
    char line_end = '\n';
    const iovec parts[] = {{const_cast<char*>(text), bytes}, {&line_end, 1}};
    call(SYS_writev, file, &parts[0], 2);
    call(SYS_close, file);
}

void fuzz_flush() {}

std::uint64_t fuzz_get_random() {
    std::uint64_t number = 0;
    call(SYS_getrandom, &number, sizeof number);
    return number;
}

// Searches do not use the coverage of code. `false` asks the caller not to report an edge again.
std::size_t init_coverage_module(std::size_t /*edges*/, const char* /*symbol_file*/) { return 0; }
bool notify_coverage(std::size_t /*edge*/) { return false; }
void __sanitizer_cov_trace_pc_guard_init(std::uint32_t* /*begin*/, std::uint32_t* /*end*/) {}
void __sanitizer_cov_trace_pc_guard_internal(std::uint32_t* /*guard*/, std::uint64_t /*address*/) {}
void __sanitizer_cov_trace_pc_guard(std::uint32_t* /*guard*/) {}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
