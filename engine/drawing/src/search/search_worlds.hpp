#pragma once

#include <optional>
#include <vector>

#include "search_space.hpp"

namespace partita::detail {

/// The seeds, latencies, declared values and ages of a search. Trials share their set-up only
/// within one such *world*, so other work must pay for each new one.
class search_worlds {
   public:
    /// The space must outlive this.
    explicit search_worlds(const search_space&);

    /// Call for each trial.
    void learn(const trial_report&);
    /// Call for the world of each dense trial that is drawn.
    void note(application_reference);
    /// `is_aged` requires has_aged(). The result is valid until the next change of this.
    [[nodiscard]] rc::Gen<application_reference> any(bool is_aged) const;
    /// The same for one in which no declared value is the usual one.
    [[nodiscard]] rc::Gen<application_reference> most_varied() const;

    /// An older world than the last, if one is due. Its first trial must have no fault.
    [[nodiscard]] std::optional<application_reference> take_ageing();
    /// Call for that trial.
    void learn_ageing(const application_reference&, const trial_report&);
    [[nodiscard]] bool has_aged() const { return aged_.has_value(); }
    void report(explore_outcome&) const;

   private:
    [[nodiscard]] std::uint64_t weight_of(const application_reference&) const;
    [[nodiscard]] bool can_age() const;

    const search_space& space_;
    application_reference usual_;
    std::vector<application_reference> booted_;
    std::uint64_t boots_ = 0;
    std::optional<std::uint64_t> setup_work_;   // of the first trial
    std::uint64_t work_ = 0;                    // without set-ups
    std::uint64_t work_per_call_ = UINT64_MAX;  // the least that any trial has shown
    std::uint64_t work_per_minute_ = 0;         // 0: not yet gauged
    std::uint64_t next_ageing_ = odds::early_work;
    std::optional<application_reference> aged_;
    std::string ageing_failure_;
};

}  // namespace partita::detail
