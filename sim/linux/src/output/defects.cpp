#include "defects.hpp"

#include <algorithm>
#include <array>

#include "report_text.hpp"

namespace partita::detail {
namespace {

/// A program can pass any text to panic(), so the message must begin as the runtime's does.
bool is_go_misuse(std::string_view message) {
    return report_text::starts_with_any(
        message, {"runtime error: invalid memory address", "unexpected fault address",
                  "all goroutines are asleep", "concurrent map", "assignment to entry in nil map",
                  "send on closed channel", "close of closed channel", "close of nil channel",
                  "sync: negative WaitGroup", "sync: WaitGroup ", "sync: inconsistent mutex",
                  "sync: unlock of unlocked", "sync: Unlock of unlocked",
                  "sync: RUnlock of unlocked", "sync.Cond is copied"});
}

}  // namespace

program_defect defect_before_abort(std::string_view line) {
    // perror() begins its line as the allocator does.
    if (report_text::contains(line, "Cannot allocate memory")) return program_defect::none;
    // glibc, jemalloc, Scudo and tcmalloc.
    if (report_text::starts_with_any(
            line,
            {"free(): ", "malloc(): ", "realloc(): ", "malloc_consolidate(): ", "munmap_chunk(): ",
             "mremap_chunk(): ", "tcache_thread_shutdown(): ", "double free or corruption",
             "corrupted size vs. prev_size", "corrupted double-linked list",
             "invalid fastbin entry", "Fatal glibc error: malloc", "<jemalloc>: size mismatch",
             "<jemalloc>: Invalid deallocation", "Scudo ERROR: "}) ||
        report_text::contains(line, "] Attempt to free invalid pointer"))
        return program_defect::heap;
    if (report_text::starts_with_any(
            line, {"*** stack smashing detected ***", "*** buffer overflow detected ***",
                   "*** longjmp causes uninitialized stack frame ***"}))
        return program_defect::stack;
    // Go does not end the program's last line first, and no report begins within a line.
    for (const std::string_view each : {"panic: ", "fatal error: "}) {
        const std::size_t start = line.find(each, 1);
        if (start != line.npos && is_go_misuse(line.substr(start + each.size())))
            return program_defect::runtime;
    }
    return program_defect::none;
}

program_defect defect_in(const crash_backtrace& crash) {
    constexpr std::array<std::string_view, 9> of_heap{
        "malloc_printerr", "free",        "cfree",         "malloc",        "realloc",
        "calloc",          "__libc_free", "__libc_malloc", "__libc_realloc"};
    constexpr std::array<std::string_view, 3> of_stack{"__stack_chk_fail", "__chk_fail",
                                                       "__fortify_fail"};
    // The program's own `malloc` may abort because it has no memory.
    for (const stack_frame& each : crash.stack) {
        if (!each.is_runtime) break;
        if (std::ranges::count(of_heap, each.function) != 0) return program_defect::heap;
        if (std::ranges::count(of_stack, each.function) != 0) return program_defect::stack;
    }
    return program_defect::none;
}

program_defect defect_in(const reported_error& error) {
    if (error.format == "sanitizer" || error.format == "undefined behaviour" ||
        error.format == "go race")
        return program_defect::sanitizer;
    const bool is_of_runtime = error.format == "go" && is_go_misuse(error.message);
    return is_of_runtime ? program_defect::runtime : program_defect::none;
}

}  // namespace partita::detail
