#pragma once

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/base_build.hpp>
#include <engine/replaying/replaying.hpp>

/// `--base`: tells the failures of a change from those that its base commit has too.
namespace partita::cli {

/// A counterexample that fails in the working directory.
struct present_failure {
    stored_schedule input;
    replayed replay;
};

struct base_options {
    std::filesystem::path directory;     ///< a checkout in which the programs have been built
    std::string corpus_file;             ///< the base may have one at the same relative path
    std::vector<std::string> arguments;  ///< further options for the replays
    isolation_options isolation{};
    std::set<std::string> tests{};  ///< the names of its tests, if they have been listed
};

/// Whether it runs one test of a suite. If that is flaky in the base, its messages do not matter.
[[nodiscard]] bool is_of_named_test(const schedule&);

/// Throws failure unless the directory exists and is not the working directory.
void check_base(const std::filesystem::path& directory);

/// Builds the suite in the base, and returns the names of its tests. If that fails, it warns, and
/// returns none.
[[nodiscard]] std::set<std::string> build_tests_in(const session&,
                                                   const std::filesystem::path& base,
                                                   const suite_source&);

/// Returns for each failure whether the base has it too, by replaying it there. Throws failure if
/// the base cannot replay, and interrupted after a signal.
[[nodiscard]] std::vector<bool> occur_in_base(const session&, const std::vector<present_failure>&,
                                              const base_options&);

/// The same for a search. The session must outlive the result.
[[nodiscard]] std::shared_ptr<const base_build> open_base(const session&, base_options);

}  // namespace partita::cli
