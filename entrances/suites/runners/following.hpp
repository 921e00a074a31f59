#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <entrances/suites/lists/listed_test.hpp>
#include <partita/processes/process_actor.hpp>

/// End-to-end tests need their services even to be listed, so none of their code may run on the
/// real computer. Their command runs whole in a trial, and Partita *follows* it by its reports.
namespace partita::engine {

struct followed_suite {
    std::string runner;
    /// Runs the tests with these reported names, or all if there is none. No result is cached.
    std::function<test_launch(const std::vector<std::string>& names)> launch_of;
    report_reader read_report = nullptr;
    std::vector<container_mount> plugins{};  ///< that a machine with an image needs in addition
};

/// Nothing if the runner of program::command is unknown. Without an image, this builds the tests on
/// the real computer, once for each process, and writes to suite_directory.
[[nodiscard]] result<std::optional<followed_suite>> follow_suite(const program&);

}  // namespace partita::engine
