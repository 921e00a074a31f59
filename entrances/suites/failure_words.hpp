#pragma once

#include <optional>
#include <string>

#include <entrances/suites/test_search.hpp>

/// The failure of a test as text.
namespace partita::engine {

/// Why the test has failed or cannot run, in the words of its runner if these are known.
[[nodiscard]] std::string reason_of(const test_failure&);
/// What it needs: `fails with a delay of 1 ms or more`, `TestB fails after TestA`. May be empty.
[[nodiscard]] std::string condition_of(const test_failure&);
/// The runner's own command that shows a failure of several tests on the user's computer.
[[nodiscard]] std::optional<std::string> own_command_of(const listed_test&, const test_failure&);
/// Whether the failures of two tests have the same errors, at the same lines of the source.
[[nodiscard]] bool fail_at_same_lines(const violation&, const violation&);

}  // namespace partita::engine
