#pragma once

#include <algorithm>
#include <filesystem>
#include <string>

namespace partita::cli {

/// Converts a path without its extension to a GoogleTest name: letters, digits and underscores.
[[nodiscard]] inline std::string test_name(std::filesystem::path file) {
    std::string name = file.replace_extension().string();
    const auto is_plain = [](char character) {
        return (character >= '0' && character <= '9') || (character >= 'a' && character <= 'z') ||
               (character >= 'A' && character <= 'Z');
    };
    std::replace_if(
        name.begin(), name.end(), [&](char character) { return !is_plain(character); }, '_');
    return name;
}

}  // namespace partita::cli
