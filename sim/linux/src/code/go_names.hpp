#pragma once

#include <string_view>

/// What the name of a function of Go says about it.
namespace partita::detail {

/// `example.com/owner` for the main package `example.com/owner/store/cmd`. Empty if unknown.
[[nodiscard]] std::string_view go_project_in(std::string_view build_information);

/// `project` is from go_project_in().
[[nodiscard]] bool is_of_go_library(std::string_view name, std::string_view project);

/// Whether it starts a goroutine, uses a channel, or belongs to the package `sync`.
[[nodiscard]] bool is_go_synchronisation(std::string_view name);

}  // namespace partita::detail
