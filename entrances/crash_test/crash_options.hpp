#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <engine/searching/search.hpp>
#include <partita/text/list.hpp>

/// What selects the states of a crash test. A program that links no programs can read these too.
namespace partita::engine {

inline constexpr const char* crash_strategy = "crash-test";  ///< see provenance
/// The entry of counterexample::inputs that says which further states its search has had.
inline constexpr const char* states_input = "states";

struct crash_options {
    bool crashes_recovery = false;
    bool has_disk_errors = false;
    std::uint64_t states_per_point_max = 1'024;
    std::uint64_t trials_max = UINT64_MAX;
    bool stops_at_first = false;

    /// For search_origin::inputs, so that a replay can run the same test.
    [[nodiscard]] std::map<std::string, std::string> inputs() const {
        std::vector<std::string> words;
        if (has_disk_errors) words.emplace_back("errors");
        if (crashes_recovery) words.emplace_back("recovery");
        if (states_per_point_max != crash_options{}.states_per_point_max)
            words.push_back(std::to_string(states_per_point_max));
        if (words.empty()) return {};
        return {{states_input, joined(words, " ")}};
    }
};

using crash_source_maker = std::unique_ptr<trial_source> (*)(const crash_options&);

}  // namespace partita::engine
