#pragma once

#include <cli/searches/test_suite.hpp>

namespace partita::cli {

/// Selects the runner of the user's command, and lets it build and list the tests on the real
/// computer. The result has a test, and no two with one name. Throws failure.
/// Requires: check_suite_options().
[[nodiscard]] test_suite list_suite(const suite_options&);

}  // namespace partita::cli
