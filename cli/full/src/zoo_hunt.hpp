#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cli/report/json_report.hpp>
#include <partita/applications/zoo.hpp>

#include <cli/options/trial_options.hpp>

#include <cli/searches/exploration.hpp>

namespace partita::cli {

struct zoo_arguments {
    std::vector<std::string> names;
    worker_options workers;
    std::uint64_t seed = 1;
    std::optional<std::uint64_t> trials;
    std::string progress;
    bool overlays = false;
    bool list = false;
    bool show = false;
    bool json = false;

    /// Trials per hunt. The default is lower with --overlays, which runs many hunts.
    [[nodiscard]] std::uint64_t trials_max() const {
        return trials.value_or(overlays ? 1'000 : 10'000);
    }
};

/// One search, for a planted bug or in a correct variant.
struct hunt {
    const bug_family* family = nullptr;
    const planted_bug* bug = nullptr;  ///< null for a correct variant
    std::string line;                  ///< `raft nodes=3 bug=vote-in-memory`
    exploration result{};

    [[nodiscard]] bool found() const {
        return result.smallest && result.smallest->report.verdict == verdict::violated;
    }
    [[nodiscard]] std::size_t size() const { return size_of(result.smallest->smallest); }
    [[nodiscard]] std::size_t known_size() const { return size_of(least_schedule(*bug)); }
    /// Found size over known size. A size of 0 counts as 1.
    [[nodiscard]] double ratio() const {
        const auto counted = [](std::size_t steps) {
            return steps == 0 ? 1.0 : static_cast<double>(steps);
        };
        return counted(size()) / counted(known_size());
    }
};

/// Selects hunts by application, bug name or id. Naming only a bug selects no correct variant.
/// Throws failure for an unknown name.
[[nodiscard]] std::vector<hunt> hunts_of(const std::vector<std::string>& names);

/// Runs the hunts under each overlay, prints a table and returns the exit code.
[[nodiscard]] int hunt_under_overlays(const zoo_arguments&);

[[nodiscard]] exploration run(const hunt&, const zoo_arguments&);

[[nodiscard]] inline std::string tenths(double value) { return with_decimals(value, 1); }

/// The base of the reports on a hunt that found a schedule.
struct shrunk_fields {
    const shrink_outcome& shrunk;
    std::size_t size = size_of(shrunk.smallest);
    partita::verdict verdict = shrunk.report.verdict;
    nullable<partita::violation> violation{shrunk.report.violation};
    std::string schedule = to_text(shrunk.smallest);
};

}  // namespace partita::cli
