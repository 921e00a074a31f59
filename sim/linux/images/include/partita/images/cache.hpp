#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <partita/text/result.hpp>

/// The cache of unpacked images as a whole. Any number of processes can use it at once.
namespace partita::images {

struct cached_image {
    std::string digest;
    std::vector<std::string> names;  ///< the references that have last led to it
    std::uint64_t bytes = 0;
    std::uint64_t files = 0;
    std::chrono::sys_seconds last_use;
};

/// `$PARTITA_CACHE`, or `partita` in the user's directory for caches. It need not exist.
[[nodiscard]] result<std::filesystem::path> cache_directory();
/// Sorted by digest.
[[nodiscard]] result<std::vector<cached_image>> list_cache();
/// Removes the images that no process has used for this long and that none uses now, and what
/// interrupted commands have left. Returns the removed images.
[[nodiscard]] result<std::vector<cached_image>> prune_cache(std::chrono::nanoseconds unused_for);

}  // namespace partita::images
