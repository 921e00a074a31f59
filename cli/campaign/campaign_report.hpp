#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <cli/report/failure.hpp>
#include <cli/report/junit.hpp>
#include <cli/report/session.hpp>
#include <engine/replaying/failure_needs.hpp>
#include <engine/searching/verdict.hpp>
#include <partita/corpus/campaign_results.hpp>

namespace partita::cli {

/// By the system or the test that has failed.
using known_failures = std::multimap<std::string, failure_needs>;

/// Campaign results and the files they came from.
struct campaign_report {
    std::vector<named_results> files;
    campaign_results all;       ///< all files merged
    known_failures baseline{};  ///< which news() omits
    /// Of the campaign file, to which the paths in counterexamples are relative. Empty: this one.
    std::filesystem::path directory{};

    /// Returns one new counterexample per bug: fewest faults first, then lowest id.
    [[nodiscard]] std::vector<const counterexample*> news() const;

    /// As one search of all its units would have it. A failure in the baseline does not count.
    [[nodiscard]] conclusion end() const;

    /// Of all units, and of the baseline.
    [[nodiscard]] excuse_counts excuses() const;
};
/// Returns 0 for no new failure, 1 for a new failure, 3 for nondeterminism, 4 if work remains.
[[nodiscard]] int exit_code_of(const campaign_report&);

/// Reads and merges result files. Throws failure.
[[nodiscard]] campaign_report read_report(const std::vector<std::string>& files);

/// Returns the failures in a corpus or a directory of exported files, except those of fixed
/// entries. `results` are the files with which they will be compared. Throws failure.
[[nodiscard]] known_failures failures_in(const session&, const std::string& corpus_or_directory,
                                         const std::vector<std::string>& results);

/// `6 of 8 shards, missing 3/8, 5/8`, then a line for each search.
[[nodiscard]] std::string progress_in_words(const campaign_results&);
/// Lists the new failures, then the command that replays the first.
[[nodiscard]] std::string news_in_words(const session&, const campaign_report&);
[[nodiscard]] std::string json_of(const session&, const campaign_report&);

/// One for each new failure, each unit that is incomplete, and each search.
[[nodiscard]] std::vector<junit_case> test_cases_of(const session&, const campaign_report&);

}  // namespace partita::cli
