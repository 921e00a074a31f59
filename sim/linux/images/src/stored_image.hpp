#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <partita/images/image.hpp>

/// Images as other tools store them: OCI layouts, the archives of `docker save`, and skopeo's
/// directories.
namespace partita::images {

struct stored_layer {
    std::filesystem::path file;
    std::string digest;  ///< of that file; empty if the format has none
};

struct stored_image {
    std::string configuration;  ///< JSON, whose digest identifies the image
    std::vector<stored_layer> layers;
};

// `tag` selects one of several images, and may be empty if there is only one. Of several
// platforms, they select our own. They verify the digests of all but the layers.

[[nodiscard]] stored_image read_layout(const std::filesystem::path& directory,
                                       const std::string& tag);
[[nodiscard]] stored_image read_skopeo_directory(const std::filesystem::path& directory);
/// Either format in a tar file. Its members are copied to `scratch`, an empty directory.
[[nodiscard]] stored_image read_archive(const std::filesystem::path& file, const std::string& tag,
                                        const std::filesystem::path& scratch);

/// Returns an image without a directory. Refuses one for another platform.
[[nodiscard]] image parse_configuration(const std::string& json);
/// The digests that the configuration gives for the plain layers.
[[nodiscard]] std::vector<std::string> layer_digests(const std::string& json);

}  // namespace partita::images
