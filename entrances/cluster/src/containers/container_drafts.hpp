#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster_layout.hpp"
#include "cluster_lines.hpp"

namespace partita::detail {

class layout_builder;

struct mount_draft {
    std::size_t line = 0;
    container_mount mount;
    std::string volume{};  ///< the name of a volume that has one
};

/// What the lines have said about the container of one machine.
struct container_draft {
    std::size_t line = 0;         ///< the first that names the machine
    std::size_t source_line = 0;  ///< of `image` or `build`
    images::image_source source{};
    container settings{};  ///< without mounts; find_images() sets its image
    std::optional<word_list> entrypoint{};
    std::optional<int> stop_signal{};
    std::vector<mount_draft> mounts{};
    bool is_interactive = false;
};

/// The containers of a cluster file. Their lines take effect before any machine exists, because a
/// machine's command and its faults depend on its image.
class container_drafts {
   public:
    /// That of the line's machine, or of all machines if it names none.
    [[nodiscard]] container_draft& draft_of(const cluster_line&);
    /// Returns null for a machine without an image. Requires: find_images().
    [[nodiscard]] const container_draft* find(const std::string& host) const;

    /// Call after all lines. `path` is that of the cluster file.
    [[nodiscard]] result<void> find_images(const std::string& path, const std::string& directory);

    /// The words of the line after the machine's entrypoint, or the command of its image. Unless
    /// it is null, `other_image` takes the place of that.
    [[nodiscard]] result<word_list> main_command(const std::string& host, const cluster_line&,
                                                 const images::image* other_image = nullptr) const;
    /// Gives a new machine its container, if it has one, without mounts.
    void equip(cluster_host&) const;
    /// Requires of each line that its machine exists.
    [[nodiscard]] result<void> check_names(layout_builder&) const;

   private:
    std::map<std::string, container_draft> drafts_;  // by the name of the machine
};

/// A name such as `SIGINT` or `INT`, or a number.
[[nodiscard]] std::optional<int> signal_named(const std::string&);

}  // namespace partita::detail
