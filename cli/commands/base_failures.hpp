#pragma once

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <cli/options/trial_options.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/base_build.hpp>
#include <engine/replaying/replaying.hpp>

/// `--base`: tells the failures of a change from those that its base commit has too.
namespace partita::cli {

/// A counterexample and its replay in the working directory.
struct present_failure {
    stored_schedule input;
    replayed replay;
    std::optional<bool> in_base{};  ///< nothing: it does not fail, or has not been compared
};

struct base_options {
    std::filesystem::path directory;     ///< a checkout in which the programs have been built
    std::string corpus_file;             ///< the base may have one at the same relative path
    std::vector<std::string> arguments;  ///< further options for `run` and `regress`
    isolation_options isolation{};
    std::optional<std::size_t> neighbours_max{};
    std::set<std::string> tests{};  ///< the names of its tests, if they have been listed
};

[[nodiscard]] base_options base_options_for(const std::filesystem::path& directory,
                                            const worker_options&);

inline constexpr const char* committed_usual = "regressions";
/// Whether that directory exists here, and has a schedule.
[[nodiscard]] bool has_committed_counterexamples();

/// Whether it runs one test of a suite. If that is flaky in the base, its messages do not matter.
[[nodiscard]] bool is_of_named_test(const schedule&);

/// Throws failure unless the directory exists and is not the working directory.
void check_base(const std::filesystem::path& directory);

/// A digest of the names and times of its files, apart from hidden ones such as `.git`. Work that
/// has been compared with a base resumes only if this is unchanged.
[[nodiscard]] std::string stamp_of(const std::filesystem::path& directory);

/// Builds the suite in the base, and returns the names of its tests. If that fails, it warns, and
/// returns none.
[[nodiscard]] std::set<std::string> build_tests_in(const session&,
                                                   const std::filesystem::path& base,
                                                   const suite_source&);

/// Does base_build::has_failure_of() for all at once, and sets `in_base`. Throws failure if
/// the base cannot replay, and interrupted after a signal.
void compare_with_base(const session&, std::vector<present_failure>&, const base_options&);

/// The same for a search. The session must outlive the result.
[[nodiscard]] std::shared_ptr<const base_build> open_base(const session&, base_options);

}  // namespace partita::cli
