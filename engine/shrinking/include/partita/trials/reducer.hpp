#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include <partita/schedules/shrink.hpp>
#include <partita/trials/shrinking.hpp>

namespace partita {

/// Which sites the trial of a candidate must meet. A fault that misses its site does nothing, so a
/// candidate that only renames sites must not lose any.
enum class site_rule : std::uint8_t { any, as_before, as_many, all };

/// Whether the trial of a candidate may replace the one with the report `current`.
[[nodiscard]] bool fails_alike(const trial_report& candidate, const trial_report& current,
                               site_rule = site_rule::any);

/// The step that all passes of a shrink share: keep a candidate if it fails alike.
class reducer {
   public:
    /// `failure` is the smallest so far, also after an exception, and counts the trials. It must
    /// have a violation. Both arguments must outlive this.
    reducer(shrink_outcome& failure, runner&, wanted = wanted::sites);
    /// For the passes that need traces. Their trials are not counted.
    reducer(shrink_outcome& failure, const traced_trial&);

    /// Runs the candidate. Returns whether it has replaced the failure.
    bool try_candidate(schedule, site_rule = site_rule::any);

    /// The first half of that: returns the report of the candidate if it fails alike.
    [[nodiscard]] std::optional<trial_report> failure_of(const schedule&,
                                                         site_rule = site_rule::any);

   private:
    shrink_outcome& failure_;
    std::function<trial_report(const schedule&)> run_;
};

}  // namespace partita
