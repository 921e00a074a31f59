#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <partita/processes/container.hpp>

namespace partita::detail {

struct user_account {
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    std::string name{};  ///< empty if no account has the number
    std::string home = "/";
    bool operator==(const user_account&) const = default;
};

struct group_account {
    std::string name;
    std::uint32_t number = 0;
    std::vector<std::string> members{};
};

/// The files with which a simulated machine starts, as the simulator reads them from outside the
/// guest kernel. A *path* is what a program on the machine would name. A *real file* is its place
/// on this computer, which is also what the guest kernel reports.
class machine_files {
   public:
    /// The files of this computer. Relative paths begin in the project's directory, which has no
    /// symbolic links.
    explicit machine_files(std::filesystem::path project);
    /// The files of an image. Relative paths begin in the container's working directory.
    machine_files(std::filesystem::path project, const container&);

    [[nodiscard]] const std::filesystem::path& project() const { return project_; }
    /// The real directory that has the image's files, or `/`.
    [[nodiscard]] std::filesystem::path root() const;
    /// Of a container: the root first, and each after those above it. Their paths have no links,
    /// and the origins on the computer are absolute.
    [[nodiscard]] const std::vector<container_mount>& mounts() const { return mounts_; }
    /// Of a container, without links.
    [[nodiscard]] const std::string& working_directory() const { return working_directory_; }

    /// The file need not exist. Neither `..` nor a symbolic link leads out of a container. Returns
    /// an empty path, which names no file, after a cycle of links or for a file that is not real.
    [[nodiscard]] std::filesystem::path real_file(const std::filesystem::path& path) const;
    /// Whether another machine may have created the file.
    [[nodiscard]] bool is_in_shared_volume(const std::filesystem::path& path) const;

    [[nodiscard]] bool is_regular_file(const std::filesystem::path& path) const;
    /// `mode` is that of access(2).
    [[nodiscard]] bool allows(const std::filesystem::path& path, int mode) const;
    [[nodiscard]] bool are_same(const std::filesystem::path& one,
                                const std::filesystem::path& other) const;
    /// Empty unless it is a readable regular file.
    [[nodiscard]] std::string first_bytes(const std::filesystem::path& path,
                                          std::size_t bytes_max) const;

    /// `user` is a name or a number.
    [[nodiscard]] std::optional<user_account> account_of(const std::string& user) const;
    /// The lines of /etc/group.
    [[nodiscard]] std::vector<group_account> groups() const;

   private:
    /// The absolute path without links; empty after a cycle of them.
    [[nodiscard]] std::string resolved(const std::filesystem::path& path) const;
    // These two require an absolute path without links.
    [[nodiscard]] const container_mount& mount_at(const std::string& path) const;
    [[nodiscard]] std::filesystem::path behind(const std::string& path) const;

    std::filesystem::path project_;
    std::vector<container_mount> mounts_;
    std::string working_directory_ = "/";
};

/// The path of a real file in its image. Any other file keeps its name.
[[nodiscard]] std::string path_of(const std::string& real_file);
/// Passes a file on which a trial depends to the listeners of partita/runtime/inputs.hpp.
void report_real_file(const std::string& real_file);

}  // namespace partita::detail
