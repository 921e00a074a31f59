#pragma once

#include <optional>

#include <partita/faults/nemesis.hpp>
#include <partita/sim/world.hpp>

#include "gated_chooser.hpp"
#include "prepared_schedule.hpp"
#include "repetition.hpp"

namespace partita::detail {

/// Ends all faults of a trial, and runs its nodes until they are quiescent or reach settle_max.
struct settle_phase {
    const prepared_schedule& schedule;
    partita::world& world;
    partita::nemesis& nemesis;
    repetition& repeats;
    const scripted_chooser& chooser;
    const gated_chooser& gate;
    /// Whether the time starts again after each lost or late message too.
    bool outwaits_deviations = false;
    std::optional<time_point> recorded_end{};  ///< in the replay of a recording

    // Set by run().
    bool only_repeats = false;  ///< quiescent except for periodic timers
    time_point start{};         ///< from which the nodes have had their time
    time_point last_deviation{};
    std::uint32_t deviations_met = chooser.met_count();

    void run();
    /// Whether the nodes would have had more time with `outwaits_deviations`.
    [[nodiscard]] bool is_hurried() const;

   private:
    [[nodiscard]] time_point end_of_deviations() const;
    [[nodiscard]] time_point end_of_faults() const;
    [[nodiscard]] bool has_late_messages() const;
    void run_until(time_point limit);
};

}  // namespace partita::detail
