#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include <partita/workers/cli_names.hpp>

/// Uses debug information to find the source line where a worker crashed.
namespace partita::engine {

/// A backtrace in memory shared with the parent, which runs the same image.
struct crash_place {
    static constexpr int frames_max = 32;
    std::atomic<std::int32_t> count{0};
    void* frames[frames_max]{};
};

/// In a worker: installs handlers that store a backtrace on a fatal signal.
void take_down_crash(crash_place&);

/// In the parent: returns the innermost line outside system headers, such as `locks.cpp:42`. Empty
/// if there is no crash, no debug information or no addr2line.
[[nodiscard]] std::string source_line(const crash_place&);

}  // namespace partita::engine
