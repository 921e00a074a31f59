#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include <engine/searching/code_counter.hpp>
#include <engine/searching/search.hpp>
#include <partita/trials/explore.hpp>

/// The source of random trials.
namespace partita::engine {

struct exploration : search_result {
    explore_outcome outcome{};
    code_counts code{};                        ///< only after start_coverage()
    std::optional<shrink_outcome> smallest{};  ///< of the first bug
};

struct random_options {
    /// The search sets `base`, `judges_first_start` and the functions.
    explore_options draws{};
    std::vector<fault_kind> named{};    ///< that the user has asked for; see lack_of_faults()
    std::optional<schedule> suspect{};  ///< runs if no trial fails, and is not shrunk
    /// Gets the result so far, between two trials, once in `checkpoint_interval` of real time.
    std::function<void(const exploration&)> on_checkpoint{};
    std::chrono::nanoseconds checkpoint_interval = std::chrono::minutes(1);
};

/// Whether the trial has taken so much longer than all others that it may never have ended. One
/// whose steps wait for longer than those trials have lasted gets more time in proportion.
[[nodiscard]] bool has_outrun_others(const cut_trial&);

/// search() with that source.
[[nodiscard]] exploration search_at_random(const search_request&, const random_options&);

}  // namespace partita::engine
