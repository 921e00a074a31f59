#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/replaying.hpp>

/// `regress --base`: tells the failures of a change from those that its base commit has too.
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
};

/// Whether it runs one test of a suite. If that is flaky in the base, its messages do not matter.
[[nodiscard]] bool is_of_named_test(const schedule&);

/// Throws failure unless the directory exists and is not the working directory.
void check_base(const std::filesystem::path& directory);

/// Returns for each failure whether the base has it too. Replays these counterexamples there, and
/// those of the base's own corpus: a schedule names places in the code, so it can miss the same bug
/// in another build. Throws failure if the base cannot replay, and interrupted after a signal.
[[nodiscard]] std::vector<bool> occur_in_base(const session&, const std::vector<present_failure>&,
                                              const base_options&);

}  // namespace partita::cli
