#pragma once

#include <optional>
#include <string>

#include <partita/trials/application.hpp>

namespace partita {

/// Returns the application with only that property, which is then checked in every trial. The name
/// may be that of an assertion in a program. Returns nullopt if it can be neither.
[[nodiscard]] std::optional<application> with_one_property(application, const std::string& name);

}  // namespace partita
