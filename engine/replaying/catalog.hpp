#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/corpus/counterexample.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/workers/cli_names.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {

/// The result of a test that tries all its faults, such as a crash test.
struct whole_test {
    std::uint64_t trials = 0;
    bool is_complete = false;  ///< it has tried all faults of the kinds that the counterexample has
    std::vector<std::pair<schedule, trial_report>> failures{};
    std::optional<violation> reason{};  ///< why it is inconclusive, if it is
    excuse_counts excuses{};
    std::vector<std::string> shortfalls{};  ///< what a bound has left out
};

/// Runs the test that has found the counterexample, with the parameters of the schedule. Returns
/// nothing if the application is no such test.
using whole_test_function = std::optional<whole_test> (*)(const application&, const counterexample&,
                                                          const schedule&,
                                                          const isolation_options&);

/// The applications that a program can run.
struct catalog {
    std::vector<application> applications;
    /// The applications of the files read so far, by absolute path; see application::load.
    mutable std::map<std::string, std::shared_ptr<const application>> loaded{};
    whole_test_function run_whole_test = nullptr;  ///< null: the program links none
};

/// Returns the named application, or an error that lists the valid names.
[[nodiscard]] result<const application*> find_application(const catalog&, std::string_view name);

/// Returns the application with only this property and the built-in ones (no failures, no
/// deadlock), or an error that lists the valid names.
[[nodiscard]] result<application> focused(const application&, const std::string& property);
/// Only trials show which assertions exist. Throws failure if none has had the one that focused()
/// has selected, so that a misspelt name does not hold.
void check_selected_assertion(const application&, const assertion_counts&);

}  // namespace partita::engine
