#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <partita/text/assert.hpp>

namespace partita::detail {

/// How much a search may try. Work is trial_report::work: real time would make the result depend on
/// the computer.
struct work_allowance {
    std::size_t trials_min = 0;  ///< are allowed at any cost
    std::size_t trials_max = 0;
    std::uint64_t work_max = 0;

    [[nodiscard]] static work_allowance of_trials(std::size_t count) {
        return {count, count, UINT64_MAX};
    }
    /// How many trials it allows if each does this much work.
    [[nodiscard]] std::size_t trials_at(std::uint64_t work) const {
        const std::uint64_t affordable = work_max / std::max<std::uint64_t>(work, 1);
        return std::min<std::uint64_t>(std::max<std::uint64_t>(affordable, trials_min), trials_max);
    }
};

/// An allowance, and what trials have used of it.
class work_budget {
   public:
    explicit work_budget(const work_allowance& allowance) : allowance_(allowance) {}

    void charge(std::size_t trials, std::uint64_t work) {
        trials_ += trials;
        work_ += work;
    }
    /// Charges what has been used of a share().
    void charge(const work_budget& part) { charge(part.trials_, part.work_); }

    [[nodiscard]] std::size_t trials_left() const {
        return allowance_.trials_max - std::min(trials_, allowance_.trials_max);
    }
    [[nodiscard]] bool is_spent() const {
        return trials_left() == 0 ||
               (trials_ >= allowance_.trials_min && work_ >= allowance_.work_max);
    }
    /// Returns one of `parts` equal parts of what is left. Each stage of a search takes its share
    /// in turn, so a later stage gets what an earlier one has not used.
    [[nodiscard]] work_allowance share(std::size_t parts) const {
        PARTITA_ASSERT(parts != 0);
        return {.trials_min = allowance_.trials_min,
                .trials_max = trials_left() / parts + (trials_left() % parts == 0 ? 0 : 1),
                .work_max = (allowance_.work_max - std::min(work_, allowance_.work_max)) / parts};
    }

   private:
    work_allowance allowance_;
    std::size_t trials_ = 0;
    std::uint64_t work_ = 0;
};

}  // namespace partita::detail
