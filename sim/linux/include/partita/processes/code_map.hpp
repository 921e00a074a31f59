#pragma once

#include <string>

#include <partita/runtime/code_coverage.hpp>

namespace partita::detail {

/// Decodes the whole file, unless the options omit it.
[[nodiscard]] code_map map_code(const std::string& real_file, const coverage_options&);

}  // namespace partita::detail
