#pragma once

#include <string>
#include <vector>

#include <partita/testing/file_suite.hpp>
#include <partita/trials/application.hpp>

namespace partita {

/// Returns one test per `*.scenario` file in a directory tree, sorted by path. A directory that is
/// unreadable or has no such files yields one failing test.
[[nodiscard]] std::vector<file_test> scenario_tests(const std::string& directory,
                                                    std::vector<application>);

}  // namespace partita

/// Registers a GoogleTest test for each scenario, at namespace scope of a file that includes
/// <gtest/gtest.h>:
///
///     PARTITA_SCENARIO_SUITE(stories, "scenarios", lock_service(), counter())
///
/// The suite name must be an identifier. The applications follow the directory.
#define PARTITA_SCENARIO_SUITE(Suite, Directory, ...) \
    PARTITA_FILE_SUITE(Suite, ::partita::scenario_tests(Directory, {__VA_ARGS__}))
