#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/images/index_format.hpp>
#include <partita/text/result.hpp>

/// Container images, unpacked into a cache; see docs/programs/images.md.
namespace partita::images {

/// That of this processor: `linux/amd64`.
[[nodiscard]] std::string own_platform();
/// Also accepts a variant, as in `linux/arm64/v8`, and the name that Linux has for the processor.
[[nodiscard]] bool is_own_platform(std::string_view);

/// Docker's HEALTHCHECK. A number that is 0 is not set.
struct health_check {
    std::vector<std::string> command{};  ///< empty: there is no check
    std::chrono::nanoseconds interval{0};
    std::chrono::nanoseconds timeout{0};
    std::chrono::nanoseconds start_period{0};
    std::chrono::nanoseconds start_interval{0};
    std::uint32_t retries = 0;
};

/// An image in the cache. It is not pruned while this process runs.
struct image {
    std::string digest;  ///< `sha256:...` of its configuration, which Docker calls its id
    std::filesystem::path directory;  ///< has `index_file` and `root_directory`
    std::chrono::sys_seconds date{};  ///< of its creation or its newest file, whichever is later

    std::vector<std::string> environment{};  ///< `NAME=value`
    std::vector<std::string> entrypoint{};
    std::vector<std::string> command{};
    std::vector<std::string> volumes{};  ///< absolute paths
    std::string user{};                  ///< `USER[:GROUP]`, or empty
    std::string working_directory{};
    std::string stop_signal{};
    health_check health{};
    std::vector<std::string> ports{};  ///< that it declares: `80/tcp`

    [[nodiscard]] std::filesystem::path root() const { return directory / root_directory; }
};

/// Where an image comes from. At least one of the two is not empty. With both, it is built only if
/// the reference does not lead to one.
struct image_source {
    std::string reference{};  ///< a name, `oci:DIRECTORY[:TAG]`, `docker-archive:FILE`, ...
    std::vector<std::string> build{};  ///< the context, followed by options of `docker build`
};

/// Gets the image, and unpacks it unless the cache has it. Paths are relative to `directory`. One
/// process, with its workers and its twin, always gets the same image for a source. Thread-safe.
[[nodiscard]] result<std::shared_ptr<const image>> find_image(const image_source&,
                                                              const std::string& directory);

/// The variable through which a twin learns the images of the process that has started it.
inline constexpr const char* found_images_variable = "PARTITA_FOUND_IMAGES";

/// If set, it receives a phrase such as `unpacking postgres:16` before each slow step.
inline std::function<void(const std::string&)> progress_listener;

/// For a real file below the root() of any image, its path in that image.
[[nodiscard]] std::optional<std::string> path_in_image(const std::string& real_file);

/// Calls `visit` with the absolute path of each file except the root, sorted by name within each
/// directory.
[[nodiscard]] result<void> visit_files(
    const image&, const std::function<void(const std::string& path, const index_entry&)>& visit);

}  // namespace partita::images
