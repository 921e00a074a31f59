#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include <partita/trials/delays.hpp>

namespace partita::detail {

/// Bounds the delay of each trial of a single program. The first trials climb the steps, so that a
/// race shows before a timeout does. The output depends only on the sequence of calls.
class delay_ladder {
   public:
    static constexpr std::array<duration, 7> steps{std::chrono::milliseconds(1),
                                                   std::chrono::milliseconds(5),
                                                   std::chrono::milliseconds(25),
                                                   std::chrono::milliseconds(100),
                                                   std::chrono::milliseconds(500),
                                                   std::chrono::seconds(2),
                                                   drawn_delay_max};

    /// Call for every trial of the search.
    void learn(const schedule&, const trial_report&);
    /// Whether the last call of learn() has opened the highest step.
    [[nodiscard]] bool has_just_reached_top() const;
    /// Returns the bound for the next trial with stalls.
    [[nodiscard]] duration draw();

   private:
    std::uint64_t trials_ = 0;
    std::uint64_t drawn_ahead_ = 0;  // since the last report
    std::array<bool, steps.size()> has_failed_{};
};

}  // namespace partita::detail
