#pragma once

#include <optional>
#include <utility>

#include <engine/replaying/subject.hpp>
#include <engine/searching/sensitivity.hpp>
#include <partita/schedules/shrink.hpp>

/// Which failures of a search are findings. One that needs a long delay may be a missed timeout,
/// and only further trials can tell.
namespace partita::engine {

using failed_trial = std::pair<schedule, trial_report>;

class triage {
   public:
    /// All arguments must outlive this. `excuses` counts the failures that are no findings.
    triage(const subject& target, const traced_trial& traced, excuse_counts& excuses)
        : excuses_(excuses), delays_(target.app, target.base, traced) {}

    /// Whether examine() must decide.
    [[nodiscard]] bool is_doubtful(const schedule& failing, const trial_report& report) const {
        return delays_.is_doubtful(failing, report);
    }

    /// Counts a doubtful failure under an excused one, unless it is worth examining.
    [[nodiscard]] bool count_if_listed(const schedule& failing, const trial_report&);

    /// Returns the failure, possibly with less delay, unless it is excused. Throws interrupted if
    /// the runner stops before that is known.
    [[nodiscard]] std::optional<shrink_outcome> examine(const schedule& failing,
                                                        const trial_report&, runner&);

    [[nodiscard]] const delay_screen& delays() const { return delays_; }

   private:
    excuse_counts& excuses_;
    delay_screen delays_;
};

}  // namespace partita::engine
