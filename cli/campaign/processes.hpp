#pragma once

#include <cstdint>
#include <functional>

namespace partita::cli {

/// Calls `body` with 0 to `count` - 1, each in a forked process, `jobs` at a time. If `body`
/// throws, its process prints the error and exits. Returns the number of failed processes. After a
/// signal, waits for all and throws interrupted. Requires: an interruptions object exists.
[[nodiscard]] std::uint64_t run_in_processes(std::uint64_t count, std::uint64_t jobs,
                                             const std::function<void(std::uint64_t)>& body);

}  // namespace partita::cli
