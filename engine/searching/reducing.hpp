#pragma once

#include <functional>
#include <optional>

#include <engine/replaying/failure_needs.hpp>
#include <engine/searching/power_loss.hpp>
#include <engine/searching/sensitivity.hpp>
#include <partita/trials/shrinking.hpp>

namespace partita::engine {

struct reduction_options {
    failure_shrink_options shrink{};
    bool shrinks = true;  ///< otherwise the failure is only confirmed and measured
    /// Of two bugs in one trial, the result has one that is not known yet. May be empty.
    std::function<bool(const failure_needs&)> is_known{};
};

struct reduced_failure {
    shrink_outcome shrunk;
    flattened<power_loss_report> power_loss{};
    std::optional<duration> delay_min{};  ///< that it needs; only with a threshold
    std::optional<duration> sleep{};      ///< see sleep_relied_on(); the same
};

/// All that a search does to a failure, and all that `partita shrink` does: shrink_failure(), and
/// the passes that keep it one bug and measure what it needs. If the runner is interrupted, returns
/// the smallest so far.
[[nodiscard]] reduced_failure reduce_failure(const application&, shrink_outcome failure, runner&,
                                             const delay_screen&, const reduction_options&);

}  // namespace partita::engine
