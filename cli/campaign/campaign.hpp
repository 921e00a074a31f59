#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/corpus/campaign_results.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/session.hpp>
#include <cli/searches/suite_options.hpp>
#include <engine/replaying/base_build.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <partita/faults/plan.hpp>

/// A campaign is a text file with one search per line, in command-line syntax. Each search is split
/// into units of work.
///
///     explore kv --seeds 1..100 --trials 100
///     exhaust skeen-3pc --nodes 4 --parts 16
///     crash-test --check ./verify -- ./save
///     regress regressions
///     test --trials 200 -- go test ./...
namespace partita::cli {

/// `explore`: one unit per seed.
struct random_search {
    subject target;
    fault_plan plan;
    std::uint64_t first_seed = 1;
    std::uint64_t last_seed = 1;
    std::uint64_t trials = 10'000;  ///< per seed
    std::uint64_t commands = 0;
    std::vector<fault_kind> named{};  ///< see named_kinds()
    bool judges_first_start = false;
    bool keeps_going = false;
};

/// `crash-test`: one unit.
struct crash_state_search {
    subject target;
    crash_options states;
};

/// `exhaust`: one unit per part; see search_part.
struct exhaustive_search {
    subject target;
    fault_plan plan;
    std::uint64_t parts = 1;
    bool expects_faults = false;  ///< the line or the cluster file names kinds
};

/// `test`: one unit per test and seed.
struct suite_search {
    suite_options options;
    std::vector<listed_test> tests;
    std::uint64_t first_seed = 1;
    std::uint64_t seeds = 1;
    std::uint64_t trials = 0;  ///< per unit
    bool keeps_going = false;
};

/// `regress`: one unit per counterexample.
struct regression_search {
    std::vector<stored_schedule> schedules;
    std::vector<std::vector<std::string>> commands;  ///< to replay each; relative to the campaign
};

struct campaign_line {
    std::size_t number = 0;  ///< in the file, from 1
    std::vector<std::string> words;
    std::variant<random_search, exhaustive_search, regression_search, suite_search,
                 crash_state_search>
        search;
    std::uint64_t units = 0;
};

/// What `--continue` names.
struct earlier_searches {
    search_memories learned;
    std::vector<counterexample> bugs;  ///< their paths are relative to the campaign
};

struct campaign {
    std::vector<campaign_line> lines;
    std::filesystem::path directory;  ///< absolute; the paths in the lines are relative to it
    /// By machine, the digests of the images that the lines need, separated by blanks.
    std::map<std::string, std::string> images;
    /// Covers the lines, their schedules and their systems (see system_identity), but not comments
    /// or whitespace.
    std::string digest;
    std::uint64_t units = 0;
    std::optional<earlier_searches> continued{};
    std::shared_ptr<const base_build> base{};  ///< its failures are only counted
    std::string base_stamp{};  ///< changes with its files, and differs between computers
};

/// Lets the campaign start from the file, and adds that to its digest. Returns false if the file is
/// missing, so that the campaign starts from nothing. Throws failure if it is unusable.
bool continue_from(campaign&, const std::filesystem::path&);

/// Reads and validates a campaign. Paths in it are relative to its directory. Throws failure with
/// the file and line. Runs one trial for each system of programs. Its machines are kept for as
/// many `jobs` as will run the campaign.
[[nodiscard]] campaign read_campaign(const session&, const std::filesystem::path&,
                                     std::size_t jobs = 1);
/// Like read_campaign, but parses `text`. `source` names it in errors.
[[nodiscard]] campaign parse_campaign(const session&, std::string_view text,
                                      const std::string& source,
                                      const std::filesystem::path& directory, std::size_t jobs = 1);

/// A unit of work: a line and an index within it.
struct unit_position {
    const campaign_line* line = nullptr;
    std::uint64_t index = 0;
};
/// Returns unit `number`, counted from 0. Requires: the unit exists.
[[nodiscard]] unit_position unit_at(const campaign&, std::uint64_t number);

/// Returns the lines in the form stored in results.
[[nodiscard]] std::vector<campaign_search> searches_of(const campaign&);

}  // namespace partita::cli
