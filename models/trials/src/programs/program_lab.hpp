#pragma once

#include <partita/trials/experiments.hpp>
#include <partita/trials/side_trials.hpp>

#include "trial_attachment.hpp"

namespace partita::detail {

class program_lab final : public trial_lab {
   public:
    /// The parts must outlive this.
    explicit program_lab(const trial_parts&);

    std::uint64_t effort() const override;
    bool is_near_event_bound() const override;
    const std::vector<step>& steps() const override;
    void halt(const std::vector<node_id>&, duration) override;
    undisturbed_facts undisturbed(const undisturbed_plan&) override;
    bool progresses_after(const time_skip&) override;
    bool wins_experiment(const granted_excuse&, const std::vector<std::string>& places) override;

   private:
    [[nodiscard]] experiment_answer answer_of(const schedule& variant, const granted_excuse&);
    /// `job` may be null.
    outcome run_aside(const prepared_schedule&, std::span<const decision>, side_task* job);

    const trial_parts& parts_;
    decision_set decisions_;
    undisturbed_cache own_cache_;  // unless the query has one
    undisturbed_cache& cache_;
    std::map<std::string, std::uint32_t> own_answers_;  // of the variants with this trial's faults
};

}  // namespace partita::detail
