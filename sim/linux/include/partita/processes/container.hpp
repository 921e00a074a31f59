#pragma once

#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <partita/images/image.hpp>
#include <partita/runtime/ids.hpp>

/// A machine whose files are those of an image; see docs/programs/images.md.
namespace partita {

/// What covers a path of the image.
struct container_mount {
    /// What it has at first.
    enum class source : std::uint8_t {
        image,     ///< the files of `image` at `origin`, or an empty directory
        computer,  ///< `origin`, relative to program::directory; the same if that is missing
        nothing,
        text,  ///< one file, whose content is `origin`
    };
    /// Where its changes go. They never reach the real computer.
    enum class storage : std::uint8_t {
        disk,
        memory,  ///< until the program starts again
        shared,  ///< storage that no fault reaches; requires `volume`
    };

    std::string path;  ///< absolute
    source content = source::nothing;
    std::string origin{};
    std::shared_ptr<const images::image> image{};
    storage place = storage::disk;
    bool is_read_only = false;
    /// Unless 0, the mounts of all machines with this number have the same files. At most one of
    /// them is on a disk.
    std::uint32_t volume = 0;
    // These three are for a root that the source does not have.
    std::uint32_t permissions = 0755;
    std::uint32_t user = 0;
    std::uint32_t group = 0;
};

struct resource_limit {
    int resource = 0;  ///< such as RLIMIT_NOFILE
    std::uint64_t soft = 0;
    std::uint64_t hard = 0;
};

/// The capabilities that Docker leaves to root, as a bit for each.
inline constexpr std::uint64_t usual_container_capabilities = 0xa80425fb;

struct container {
    std::shared_ptr<const images::image> image;
    std::string working_directory{};  ///< empty: that of the image
    std::string host_name{};          ///< empty: the name of the machine
    std::vector<std::string> added_groups{};
    std::vector<std::string> added_hosts{};  ///< lines of /etc/hosts
    std::vector<container_mount> mounts{};   ///< in any order, with different paths
    std::vector<resource_limit> limits{};
    std::vector<std::string> ports{};  ///< in addition to those of the image: `80`, `53/udp`
    std::uint64_t capabilities = usual_container_capabilities;
    int stop_signal = SIGTERM;
    std::optional<duration> stop_grace{};  ///< in place of that of the fault `stop`
    bool has_init = false;                 ///< the program is not process 1
    bool is_read_only = false;
    bool has_no_new_privileges = false;
};

}  // namespace partita
