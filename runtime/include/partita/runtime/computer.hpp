#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>

/// What this process may use of the real computer, within the limits of its container. These
/// figures decide only what a command costs. No trial may read them.
namespace partita::detail {

struct memory_figures {
    std::uint64_t limit_bytes = 0;
    std::uint64_t available_bytes = 0;  ///< at this moment, counting caches that Linux can drop
};

/// Reads /proc and /sys below `root`. Control groups of both versions count, with all ancestors.
[[nodiscard]] memory_figures read_memory_figures(const std::filesystem::path& root = "/");

/// The processors on which this process may run, or fewer under a quota. At least 1.
[[nodiscard]] std::size_t usable_processors(const std::filesystem::path& root = "/");

}  // namespace partita::detail
