#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include <partita/schedules/replay.hpp>
#include <partita/trials/shrinking.hpp>

#include "work_budget.hpp"

namespace partita::detail {

/// How far a replay looks for a stored failure.
struct nearby_scope {
    work_allowance neighbours;    ///< for all stages together
    std::size_t repairs_max = 0;  ///< trials for deviations whose sites are not met
    /// Whether an edit can move a fault to any event of its node, and change what the world's seed
    /// selects. Otherwise it only shifts the ordinals of sites.
    bool moves_among_events = false;
};

/// What the passes of one shrink share.
struct shrink_state {
    const application& app;
    const failure_shrink_options& options;
    runner& trials;
    const traced_trial& traced;
    shrink_outcome result;   ///< the smallest so far, also after an exception; has a violation
    shrink_options steps{};  ///< for shrink()
    schedule start{};        ///< the same; it most likely fails alike
};

/// One row in the table of a shrink.
using shrink_pass = void (*)(shrink_state&);

/// The pass that calls shrink().
void remove_and_weaken(shrink_state&);

/// All that differs between actors and programs when a failure is shrunk or looked for again.
/// Implementations have no state. The application must outlive the functions that they return.
class reductions {
   public:
    virtual ~reductions() = default;

    /// See partita::weakenings().
    [[nodiscard]] virtual reduction_function weakenings(const application&,
                                                        std::optional<fault_plan>) const = 0;
    /// The other options of shrink(): its budget, its last resort and its test of causes.
    [[nodiscard]] virtual shrink_options shrink_options_for(const application&,
                                                            const schedule& failing,
                                                            const trial_report&,
                                                            const parameter_names& fixed) const = 0;
    /// remove_and_weaken() and the passes around it, in their order.
    [[nodiscard]] virtual std::span<const shrink_pass> passes() const = 0;

    [[nodiscard]] virtual nearby_scope scope_near(const application&,
                                                  const schedule& stored) const = 0;
    /// Replaces the faults that cannot be followed through an edit by newly drawn ones, and updates
    /// the replay. Returns whether other faults remain to be moved.
    [[nodiscard]] virtual bool redraw_faults(const application&, replay_outcome&,
                                             const violation& expected, runner&,
                                             work_budget&) const = 0;
    /// Returns the time that a command lets pass, if it does nothing else.
    [[nodiscard]] virtual std::optional<duration> idle_time_of(const application&,
                                                               const command&) const = 0;
};

[[nodiscard]] const reductions& reductions_of_actors();
[[nodiscard]] const reductions& reductions_of(const application&);

}  // namespace partita::detail
