#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/shrinking.hpp>
#include <partita/workers/cli_names.hpp>

/// Tells the races of a program from failures that only a long delay causes; see
/// partita/trials/delays.hpp.
namespace partita::engine {

/// `1.1 ms`.
[[nodiscard]] std::string delay_text(duration);
/// `fails with a delay of 1.1 ms or more`.
[[nodiscard]] std::string format_least_delay(duration);
/// `relies on a sleep of 10 ms`.
[[nodiscard]] std::string format_sleep(duration);
/// Rounds up.
[[nodiscard]] std::uint64_t microseconds_in(duration);

/// A failure that needs more than the threshold.
struct sensitive_failure {
    shrink_outcome least;  ///< its schedule with the least delay
    duration delay_max;    ///< that it exceeds, with any time slices of its trial
    std::uint64_t failures = 1;
    std::optional<duration> sleep{};  ///< see sleep_relied_on()
};

/// Collects the failures of one search that are sensitive to time.
class delay_screen {
   public:
    /// `base` has the threshold, and the stalls that every trial has, which are not the search's.
    /// The application must outlive the screen.
    delay_screen(const application&, const schedule& base, traced_trial);

    /// Whether there is a threshold.
    [[nodiscard]] bool applies() const { return threshold_.has_value(); }

    /// Whether the failure's delay must be measured before it counts as a finding.
    [[nodiscard]] bool is_doubtful(const schedule& failing, const trial_report&) const;
    /// Counts a doubtful failure under a listed one, unless it is worth measuring.
    [[nodiscard]] bool count_if_listed(const schedule& failing, const trial_report&);
    /// Measures a doubtful failure. Returns it with less delay if it is a finding, and otherwise
    /// lists it. Throws interrupted if the runner stops before that is known.
    [[nodiscard]] std::optional<shrink_outcome> screen(const schedule& failing, const trial_report&,
                                                       runner&);

    /// sleep_relied_on() for a result of with_least_delay().
    [[nodiscard]] std::optional<duration> sleep_in(const shrink_outcome&, runner&) const;

    [[nodiscard]] bool allows(duration delay) const { return delay <= delay_max_; }
    /// The default grows once, when a failure is a finding only because of time slices.
    [[nodiscard]] duration delay_max() const { return delay_max_; }
    /// The least delay first.
    [[nodiscard]] std::vector<sensitive_failure> listed() const;

   private:
    [[nodiscard]] sensitive_failure* entry_for(const trial_report&);

    const application& app_;
    traced_trial traced_;
    std::optional<delay_threshold> threshold_;
    bool may_grow_;  // delay_max_
    duration delay_max_;
    duration base_delay_;
    std::vector<sensitive_failure> listed_;
};

}  // namespace partita::engine
