#pragma once

#include <optional>
#include <string>

namespace partita::engine {

/// How the user would build this program so that it reports data races. Nothing if it does so
/// already, or is not a program of Go, C or C++.
[[nodiscard]] std::optional<std::string> missing_race_detector(const std::string& file);

}  // namespace partita::engine
