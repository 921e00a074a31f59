// The library that the SDKs of Antithesis load from /usr/lib/libvoidstar.so. It runs inside
// programs with any C library, so it needs none, and makes its system calls itself.
#include <fcntl.h>
#include <sys/uio.h>

#include <cstddef>
#include <cstdint>

#include "../processor/facts.hpp"
#include "../protocol/machine_records.hpp"

namespace {

using partita::processor::system_call;

long word(const void* pointer) { return reinterpret_cast<long>(pointer); }

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the interface has these
extern "C" {

/// Opens the file each time, because a program may close descriptors that it does not know.
void fuzz_json_data(const char* text, std::size_t bytes) {
    // The path is a literal, so it ends in a null byte.
    constexpr const char* path = partita::protocol::message_file.data();
    const long file =
        system_call(SYS_openat, AT_FDCWD, word(path), O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0) return;
    char line_end = '\n';
    const iovec parts[] = {{const_cast<char*>(text), bytes}, {&line_end, 1}};
    system_call(SYS_writev, file, word(&parts[0]), 2);
    system_call(SYS_close, file);
}

void fuzz_flush() {}

std::uint64_t fuzz_get_random() {
    std::uint64_t number = 0;
    system_call(SYS_getrandom, word(&number), sizeof number);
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
