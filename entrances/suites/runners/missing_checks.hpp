#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace partita::engine {

/// The bugs that trials of this program would not show, each with its reason or its remedy. Empty
/// unless it is a program of Go, C or C++.
[[nodiscard]] std::vector<std::string> missing_checks_of(const std::string& file);
/// The same for a command that starts in this directory. Empty for a program of the computer, which
/// the user does not build.
[[nodiscard]] std::vector<std::string> missing_checks_of_own(
    const std::vector<std::string>& command, const std::filesystem::path& directory);

}  // namespace partita::engine
