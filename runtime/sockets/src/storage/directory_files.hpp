#pragma once

#include <memory>
#include <string>

#include <partita/runtime/file_port.hpp>

#include <partita/text/result.hpp>

namespace partita::detail {

/// Opens a directory, creating it if missing; its parent must exist. An empty name selects a new
/// temporary directory, which is removed with the returned object.
[[nodiscard]] result<std::unique_ptr<file_port>> open_files(const std::string& directory);

}  // namespace partita::detail
