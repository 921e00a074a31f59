#pragma once

#include <string_view>

/// The parameters with which a single program is one test of a suite; see docs/suites.md.
namespace partita {

inline constexpr std::string_view runner_parameter = "runner";
inline constexpr std::string_view test_parameter = "test";
inline constexpr std::string_view directory_parameter = "directory";
/// The text that the program writes when the body of its test begins.
inline constexpr std::string_view body_parameter = "body";

/// `partita test` keeps its builds in this directory of the project.
inline constexpr std::string_view suite_directory = ".partita";

}  // namespace partita
