#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace partita {

/// The executable file of this process.
///
/// That is usually /proc/self/exe. The download has its own C library, so its launcher runs the
/// dynamic loader as a command, and /proc/self/exe is then the loader.
struct own_program {
    /// Opens the file. Valid in this process only.
    std::filesystem::path file;
    /// The name of the file for users and other processes. Empty if it is unknown.
    std::filesystem::path name;
    /// If so, /proc/self/exe starts this program again only with `name` as its first operand.
    bool is_started_by_loader = false;

    /// The words with which another process starts this program.
    [[nodiscard]] std::vector<std::string> command() const;
};

[[nodiscard]] own_program find_own_program();

}  // namespace partita
