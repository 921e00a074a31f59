#pragma once

#include <string>
#include <vector>

#include <partita/testing/file_suite.hpp>
#include <partita/trials/application.hpp>

namespace partita {

/// Returns one test per exported counterexample (`*.schedule`) in a directory, sorted by name. A
/// test fails if its counterexample reproduces, is stale or is unreadable. A directory that is
/// unreadable or has no such files yields one failing test.
[[nodiscard]] std::vector<file_test> regression_tests(const std::string& directory,
                                                      std::vector<application>);

}  // namespace partita

/// Registers a GoogleTest test for each counterexample in a directory (`partita corpus export`), at
/// namespace scope of a file that includes <gtest/gtest.h>:
///
///     PARTITA_REGRESSION_SUITE(regressions, "regressions", lock_service(), counter())
///
/// The suite name must be an identifier. The remaining arguments are applications.
#define PARTITA_REGRESSION_SUITE(Suite, Directory, ...) \
    PARTITA_FILE_SUITE(Suite, ::partita::regression_tests(Directory, {__VA_ARGS__}))
