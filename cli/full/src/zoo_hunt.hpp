#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/applications/zoo.hpp>

#include <partita/options/trial_options.hpp>

#include <partita/searches/exploration.hpp>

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

    /// At most so many a hunt: of one under each overlay there are many.
    [[nodiscard]] std::uint64_t trials_max() const {
        return trials.value_or(overlays ? 1'000 : 10'000);
    }
};

/// One hunt, for a bug or in an application that has none.
struct hunt {
    const bug_family* family = nullptr;
    const planted_bug* bug = nullptr;  ///< null: nothing ought to be found
    std::string line;                  ///< `raft nodes=3 bug=vote-in-memory`
    exploration done{};

    [[nodiscard]] bool found() const {
        return done.smallest && done.smallest->report.verdict == verdict::violated;
    }
    [[nodiscard]] std::size_t size() const { return size_of(done.smallest->smallest); }
    [[nodiscard]] std::size_t known() const { return size_of(least_schedule(*bug)); }
    /// Where nothing has to happen for it, no step counts as one.
    [[nodiscard]] double ratio() const {
        const auto counted = [](std::size_t steps) {
            return steps == 0 ? 1.0 : static_cast<double>(steps);
        };
        return counted(size()) / counted(known());
    }
};

/// All whose application, bug or id is named; with a bug alone, no correct variant. Throws failure
/// for a name that means nothing.
[[nodiscard]] std::vector<hunt> hunts_of(const std::vector<std::string>& names);

/// The same hunt under each overlay, as one table; the exit code.
[[nodiscard]] int hunt_under_overlays(const zoo_arguments&);

/// What that hunt finds.
[[nodiscard]] exploration run(const hunt&, const zoo_arguments&);

/// Filled up with blanks, at least one.
[[nodiscard]] std::string padded(std::string_view text, std::size_t columns);
/// With one digit behind the point.
[[nodiscard]] std::string tenths(double value);

}  // namespace partita::cli
