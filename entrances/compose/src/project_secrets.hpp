#pragma once

#include <string>

#include "project.hpp"

/// The values of a project that no result may have; see docs/programs/secrets.md.
namespace partita::compose {

/// Fills translation::secrets, and remembers each. Call it before any line is written.
void collect_secrets(project&);

/// The value of a variable of a service or a build, or a mark in its place.
[[nodiscard]] std::string hidden_value(const project&, std::string_view name,
                                       const std::string& value);

}  // namespace partita::compose
