#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include <partita/images/image.hpp>

#include "real_files.hpp"
#include "stored_image.hpp"

/// The cache has three directories:
///
///     images/DIGITS   an image, which appears whole by a rename. Its users share a lock on its
///                     summary, so that it is not pruned.
///     names/DIGITS    the digest to which a reference, or the state of a file or of a build's
///                     context, has last led
///     partial/DIGITS  what a process is working on while it holds the lock partial/DIGITS.lock
namespace partita::images {

using shared_image = std::shared_ptr<const image>;

/// Returns null if the directory has no image.
[[nodiscard]] shared_image open_image(const std::filesystem::path& directory);
/// Returns null if the cache lacks it.
[[nodiscard]] shared_image cached(const std::string& digest);
/// Unpacks the image unless the cache has it, and verifies its layers. `label` is for progress.
[[nodiscard]] shared_image unpack(const stored_image&, const std::string& label);

/// Returns the image of the last remember() with this key, or null.
[[nodiscard]] shared_image recall(const std::string& key);
/// `label` is what list_cache() shows; it may be empty. Has no effect on a read-only cache.
void remember(const std::string& key, const std::string& label, const image&);

/// An empty directory for one piece of work. Another process with the same key waits for this one.
class work_directory {
   public:
    explicit work_directory(const std::string& key);
    work_directory(const work_directory&) = delete;
    work_directory& operator=(const work_directory&) = delete;
    ~work_directory();

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

   private:
    std::filesystem::path path_;
    descriptor lock_;
};

void report_progress(const std::string& phrase);

}  // namespace partita::images
