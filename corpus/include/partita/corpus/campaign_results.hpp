#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <partita/corpus/counterexample.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/schedules/search_memory.hpp>

/// Campaign results, as values and as files. A campaign is a list of searches, split into units of
/// work that do not depend on the number of shards. Each unit is one deterministic command that can
/// also be run by hand. Merging shards in any order therefore gives the results of a single
/// process.
namespace partita {

/// Shard `number` of `count`, from 1: the units `number - 1`, `number - 1 + count`, and so on.
struct campaign_shard {
    std::uint64_t number = 1;
    std::uint64_t count = 1;
    bool operator==(const campaign_shard&) const = default;
    auto operator<=>(const campaign_shard&) const = default;
};
/// Formats a shard as `3/8`.
[[nodiscard]] std::string to_text(const campaign_shard&);
/// Returns the shard's units out of `units` in total. Requires: 1 <= number <= count.
[[nodiscard]] std::vector<std::uint64_t> units_of(const campaign_shard&, std::uint64_t units);

/// A line of a campaign and its number of work units.
struct campaign_search {
    std::string line;
    std::uint64_t units = 0;
    bool operator==(const campaign_search&) const = default;
};

/// How a unit of work ended.
enum class unit_end {
    complete,
    cut_short,  ///< the search reached a bound
    nondeterministic,
    idle,  ///< its test was skipped, or met none of the named faults; another unit must be complete
    not_run,        ///< the budget ended, or a signal came
    holds_on_base,  ///< an inconclusive trial does, which counts as a failure
};
[[nodiscard]] std::string_view to_text(unit_end);

/// The result of one unit.
struct campaign_unit {
    std::uint64_t number = 0;  ///< among all units of the campaign, from 0
    std::string command;       ///< repeats the unit by hand
    std::uint64_t trials = 0;
    std::uint64_t failing = 0;
    std::uint64_t inconclusive = 0;
    std::uint64_t digest = 0;  ///< of all traces; the same on any machine
    unit_end end = unit_end::complete;
    std::string note;                ///< why it is incomplete, or else its bounds
    std::vector<std::string> found;  ///< the ids of its counterexamples, in order
    excuse_counts excuses{};
    bool operator==(const campaign_unit&) const = default;
};

struct campaign_results {
    std::string campaign;  ///< digest of its text and inputs: 64 hexadecimal digits
    std::string program;   ///< version, compiler and digest of the executable
    std::vector<campaign_search> searches;
    /// The included shards, sorted. Empty means the whole campaign.
    std::vector<campaign_shard> shards;
    std::vector<campaign_unit> units;   ///< finished units, sorted
    std::vector<counterexample> found;  ///< in order of id
    /// The files that the programs under test have read: the digest of each, by its path.
    std::map<std::string, std::string> inputs{};
    search_memories learned{};  ///< by its searches of programs, and by those that it continues
    bool operator==(const campaign_results&) const = default;
};

/// Returns the SHA-256 of `bytes` as 64 hexadecimal digits. Used for `campaign` and `program`.
[[nodiscard]] std::string content_digest(std::string_view bytes);

/// Adds a unit's result. Duplicate counterexamples are resolved as in a merge. Requires: the unit's
/// number is greater than all others.
void add_unit(campaign_results&, campaign_unit, const std::vector<counterexample>& found);

/// Returns the shards not yet included.
[[nodiscard]] std::vector<campaign_shard> missing_shards(const campaign_results&);

/// Results and the name of their file.
struct named_results {
    std::string name;
    campaign_results results;
};
/// Merges results: commutative, associative and idempotent. An error names the file that comes from
/// another campaign or program, overlaps (has a different shard count), or disagrees about a unit
/// or an input.
/// Requires: at least one input.
[[nodiscard]] result<campaign_results> merged(std::vector<named_results>);

/// Serializes the results as a corpus (see corpus.hpp) with additional campaign tables. Equal
/// results give equal bytes. Fails if a counterexample could not be read back.
[[nodiscard]] result<std::string> to_corpus_bytes(const campaign_results&);
/// Reads a whole results file. An error names the file and the problem: not a corpus, truncated,
/// damaged, not a campaign, missing or unexpected units.
[[nodiscard]] result<campaign_results> read_campaign_results(const std::filesystem::path&);

}  // namespace partita
