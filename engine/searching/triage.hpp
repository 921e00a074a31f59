#pragma once

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <engine/replaying/subject.hpp>
#include <engine/searching/sensitivity.hpp>
#include <partita/schedules/shrink.hpp>

/// Which failures of a search are findings. The rules here need further trials to decide.
namespace partita::engine {

using failed_trial = std::pair<schedule, trial_report>;

/// Whether the search has left the servers' first files unsynced in this trial, and nothing had
/// been acknowledged. A failure that needs those files is then one of the first start.
[[nodiscard]] bool may_be_in_first_start(const schedule& base, const schedule& failing,
                                         const trial_report&);

class triage {
   public:
    /// All arguments must outlive this. `excuses` counts the failures that are no findings.
    triage(const subject&, bool judges_first_start, const traced_trial&, excuse_counts& excuses);

    /// Whether examine() must decide.
    [[nodiscard]] bool is_doubtful(const schedule& failing, const trial_report&) const;

    /// Counts a doubtful failure under an excused one, unless it is worth examining.
    [[nodiscard]] bool count_if_listed(const schedule& failing, const trial_report&);

    /// Returns the failure, possibly in a simpler form, unless a rule excuses it. Throws
    /// interrupted if the runner stops before that is known.
    [[nodiscard]] std::optional<shrink_outcome> examine(const schedule& failing,
                                                        const trial_report&, runner&);

    [[nodiscard]] const delay_screen& delays() const { return delays_; }
    /// One for each failure.
    [[nodiscard]] const std::vector<failed_trial>& first_start_failures() const {
        return first_start_failures_;
    }

   private:
    struct rule {
        excuse id;
        bool (triage::*doubts)(const shrink_outcome&) const;
        /// Without a trial: whether it only repeats a failure that the rule has excused.
        bool (triage::*repeats)(const shrink_outcome&);
        /// Lists the failure if so. Otherwise may simplify it.
        bool (triage::*excuses)(shrink_outcome&, runner&);
    };
    [[nodiscard]] static std::span<const rule> rules();

    [[nodiscard]] bool doubts_first_files(const shrink_outcome&) const;
    [[nodiscard]] bool repeats_first_start(const shrink_outcome&);
    [[nodiscard]] bool needs_first_files(shrink_outcome&, runner&);
    [[nodiscard]] bool doubts_delay(const shrink_outcome&) const;
    [[nodiscard]] bool repeats_sensitive(const shrink_outcome&);
    [[nodiscard]] bool needs_long_delay(shrink_outcome&, runner&);

    const subject& target_;
    bool judges_first_start_;
    excuse_counts& excuses_;
    delay_screen delays_;
    std::vector<failed_trial> first_start_failures_;
};

}  // namespace partita::engine
