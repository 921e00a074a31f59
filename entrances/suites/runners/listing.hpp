#pragma once

#include <functional>
#include <string>

#include <entrances/suites/lists/listed_test.hpp>

namespace partita::engine {

/// Selects the runner of the user's command, and lets it build and list the tests on the real
/// computer. The result has a test, and no two with one name. Throws failure.
[[nodiscard]] test_suite list_suite(const suite_source&);

/// Receives the name of a build tool when that starts. May be empty.
inline std::function<void(const std::string&)> build_listener;

}  // namespace partita::engine
