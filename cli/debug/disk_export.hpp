#pragma once

#include <cstddef>
#include <filesystem>

#include <partita/runtime/volume_port.hpp>

namespace partita::cli {

/// Throws failure unless the directory is new or empty, so that an export replaces no file and
/// follows no link.
void check_export_directory(const std::filesystem::path&);

/// Writes the files that a node has created or changed, as its programs would read them. Those of
/// the working directory are at the top of `directory`, and all others below `_root`. Returns their
/// number. Throws failure.
std::size_t export_disk(const volume_port&, const std::filesystem::path& directory);

}  // namespace partita::cli
