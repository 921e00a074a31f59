#pragma once

#include <vector>

#include <engine/replaying/base_build.hpp>
#include <engine/replaying/filtering_runner.hpp>

namespace partita::engine {

/// Compares by same_failure().
class symptom_set {
   public:
    void add(const violation&);
    [[nodiscard]] bool contains(const violation&) const;

   private:
    std::vector<violation> all_;
};

/// Asks the base during a shrink. Dropping faults can lead from a new bug to an old one with its
/// symptom, so a trial in which the change has no part is reported to hold. If the change only
/// shifts the timing, the base often fails too once few faults are left. The next run then throws
/// interrupted, which ends the shrink, if that `is_long`.
class comparing_runner final : public filtering_runner {
   public:
    /// It adds to `in_base` if the base shows the symptom. The references must outlive this.
    comparing_runner(runner& next, const base_build& base, violation symptom, symptom_set& in_base,
                     bool is_long)
        : filtering_runner(next),
          trials_(next),
          base_(base),
          symptom_(std::move(symptom)),
          in_base_(in_base),
          is_long_(is_long) {}

    /// Whether the first candidates that hold, which are long, have the same traces on the base.
    [[nodiscard]] bool keeps_timing() const { return controls_ == controls_max && !has_shifted_; }
    /// After the shrink. If it returns false, a neighbour may still fail on the base. Takes a few
    /// trials, and may throw interrupted.
    [[nodiscard]] bool is_old(const schedule& shrunk);

   private:
    static constexpr int controls_max = 3;

    sink filtered(std::span<const trial_request>, const sink& callback) override;
    [[nodiscard]] bool has_symptom(const trial_report&) const;
    [[nodiscard]] bool needs_luck(schedule);

    runner& trials_;
    const base_build& base_;
    violation symptom_;
    symptom_set& in_base_;
    bool is_long_;
    std::size_t faults_ = SIZE_MAX;  // the fewest that have failed
    std::uint64_t steps_ = 0;        // failures with no fewer
    int controls_ = 0;
    bool has_shifted_ = false;
    bool has_failed_there_ = false;  // with few faults
};

}  // namespace partita::engine
