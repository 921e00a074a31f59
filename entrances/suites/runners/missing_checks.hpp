#pragma once

#include <string>
#include <vector>

namespace partita::engine {

/// The bugs that trials of this program would not show, each with its reason or its remedy. Empty
/// unless it is a program of Go, C or C++.
[[nodiscard]] std::vector<std::string> missing_checks_of(const std::string& file);

}  // namespace partita::engine
