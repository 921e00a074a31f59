#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <partita/schedules/runner.hpp>

/// Absolute paths in commands and messages, which differ between two checkouts of a project.
namespace partita::cli {

struct checkouts {
    std::vector<std::string> changed;  ///< its real path, and the shell's if that has a link
    std::string base;
};

/// The changed checkout is the working directory.
[[nodiscard]] checkouts checkouts_with(const std::filesystem::path& base);

/// Lets each path into the changed checkout lead into the base.
void move_paths(std::string& text, const checkouts&);

/// Removes both directories from the message and the identity, which can name a source file.
[[nodiscard]] violation without_directories(violation, const checkouts&);

}  // namespace partita::cli
