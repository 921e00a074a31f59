#pragma once

#include <cstdint>
#include <list>
#include <span>
#include <string>
#include <vector>

#include <partita/runtime/thread_site_port.hpp>
#include <partita/schedules/trial.hpp>

#include "interleaving.hpp"

namespace partita::detail {

/// The orders of threads that have led to code which the usual order does not reach. A race in that
/// code needs such an order and then another, so later trials repeat the first and draw the second.
/// The output depends only on the sequence of calls.
class rare_orders {
   public:
    struct order {
        partita::schedule schedule;  ///< has only the stalls before `visit`
        std::string node;
        chosen_visit visit;
        stall_pace pace;
        std::vector<place_visits> new_places{};  ///< of the first trial that has reached it
        std::uint64_t arrivals = 0;              ///< about how many trials have reached it
    };

    /// Takes a trial that has drawn stalls with these odds. `new_places` are those of its report
    /// that no earlier trial has reached, for all threads.
    void learn(const schedule&, const trial_report&, const stall_odds&,
               std::span<const place_visits> new_places);

    /// Whether some place has been reached by only a small part of the trials.
    [[nodiscard]] bool has_turn() const;
    /// Valid until the next learn(). Requires: has_turn().
    [[nodiscard]] const order& take_turn();

   private:
    std::list<order> orders_;
    std::uint64_t trials_ = 0;
};

}  // namespace partita::detail
