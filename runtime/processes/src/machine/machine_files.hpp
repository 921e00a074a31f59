#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

namespace partita::detail {

struct user_account {
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    bool operator==(const user_account&) const = default;
};

/// The files with which a simulated machine starts, as the simulator reads them from outside the
/// guest kernel. A *path* is what a program on the machine would name. A *real file* is its place
/// on this computer, which is also what the guest kernel reports. Absolute paths begin at the
/// machine's root, and relative ones in the working directory, which is one of the computer.
class machine_files {
   public:
    /// Requires: `root` is absolute, and both are without symbolic links.
    explicit machine_files(std::filesystem::path working_directory,
                           std::filesystem::path root = "/");

    [[nodiscard]] const std::filesystem::path& root() const { return root_; }
    [[nodiscard]] const std::filesystem::path& working_directory() const {
        return working_directory_;
    }

    /// The file need not exist. Neither `..` nor a symbolic link leads out of the root. Returns an
    /// empty path, which names no file, after a cycle of links.
    [[nodiscard]] std::filesystem::path real_file(const std::filesystem::path& path) const;
    /// The reverse. A real file outside the root, such as one of the project, keeps its name.
    [[nodiscard]] std::string path_of(const std::string& real_file) const;
    /// False below a root of the machine's own, whose files do not change with the computer's.
    [[nodiscard]] bool is_of_computer(const std::string& real_file) const;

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

   private:
    [[nodiscard]] bool has_own_root() const { return root_ != "/"; }

    std::filesystem::path working_directory_;
    std::filesystem::path root_;
};

}  // namespace partita::detail
