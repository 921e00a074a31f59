#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster_actor.hpp"

/// The actor of a machine that runs existing tests. start_client and repeat_client start a run.
namespace partita::detail {

/// A request: kills the run, if there is one.
struct stop_tests {};
PARTITA_MESSAGE(stop_tests)

/// A note. Unless the run has passed, its failure is attached.
struct test_run_end {
    /// Empty if it has passed. The name of the machine if its output does not name the tests.
    std::vector<std::string> failed_tests;
    std::string description;
    std::vector<std::string> skipped_tests{};
};
PARTITA_MESSAGE(test_run_end, failed_tests, description, skipped_tests)

/// What the failed tests have reported, without their names and places. May be empty.
[[nodiscard]] std::vector<std::string> test_messages_of(const program_failure&);

[[nodiscard]] std::unique_ptr<behaviour> make_tests_actor(const node&, cluster_actor_options);

}  // namespace partita::detail
