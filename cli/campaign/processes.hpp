#pragma once

#include <cstdint>
#include <functional>

namespace partita::cli {

/// Calls `body` with 0 to `count` - 1, each in a forked process, `jobs` at a time. If `body`
/// throws, its process prints the error and exits. Returns the number of failed processes. After a
/// signal, waits for all and throws interrupted. Calls `on_end`, if set, in this process with the
/// number of each one that has ended. Requires: an interruptions object exists.
[[nodiscard]] std::uint64_t run_in_processes(std::uint64_t count, std::uint64_t jobs,
                                             const std::function<void(std::uint64_t)>& body,
                                             const std::function<void(std::uint64_t)>& on_end = {});

}  // namespace partita::cli
