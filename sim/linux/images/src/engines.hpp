#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cache_entries.hpp"

/// Gets images through the user's tools, which keep, pull and build them and know the credentials.
namespace partita::images {

/// Returns the image that Docker, podman or buildah has under this name, or null. `storage`, unless
/// it is empty, selects the engines by skopeo's word for their storage.
[[nodiscard]] shared_image local_image(const std::string& name, std::string_view storage = {});

/// Returns the image that the name has in its registry. If that cannot be reached, returns the one
/// that it had last, or refuses.
[[nodiscard]] shared_image pulled_image(const std::string& name);

/// For a source with both a reference and a build: the newest file of the build's context, if that
/// is newer than the image.
[[nodiscard]] std::optional<std::string> newer_file_of_build(const image&, const image_source&,
                                                             const std::string& directory);

/// An image that is built from a directory.
class image_build {
   public:
    /// `words` are those of image_source::build. Reads the context.
    image_build(std::vector<std::string> words, std::filesystem::path directory);

    /// The result of an earlier build with the same words, files and base images, or null.
    [[nodiscard]] shared_image earlier_result() const { return recall(key_); }
    [[nodiscard]] shared_image run() const;

   private:
    std::vector<std::string> words_;
    std::filesystem::path directory_;
    std::string key_;
};

}  // namespace partita::images
