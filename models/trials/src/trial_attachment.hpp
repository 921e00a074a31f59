#pragma once

#include <span>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/trial_resources.hpp>
#include <partita/sim/world.hpp>
#include <partita/trials/supervision.hpp>

#include "driver.hpp"
#include "gated_chooser.hpp"
#include "trial_run.hpp"

namespace partita::detail {

/// The parts of one simulated trial. Those from `world` on are constructed after the attachment,
/// which must not use them before trial_attachment::connect().
struct trial_parts {
    const prepared_schedule& schedule;
    std::span<const decision> decisions;  ///< of the search; valid until connect() returns
    const trial_query& query;
    const run_options& options;
    supervised_resources& resources;
    const detail::driver& driver;
    partita::world& world;
    scripted_chooser& chooser;
    gated_chooser& gate;  ///< before `chooser`; an attachment may insert choosers between them
    partita::nemesis& nemesis;
};

/// What a kind of system adds to one simulated trial; see system_kind::attach.
class trial_attachment {
   public:
    virtual ~trial_attachment() = default;

    /// Called once, when all parts exist and before any node starts.
    virtual void connect() = 0;
    /// Called at each start of a node, before the application's own function.
    virtual void attach(node&) = 0;
    /// Called for each fault step. Returns whether it takes effect.
    [[nodiscard]] virtual bool admits(const read_fault&) = 0;
    /// Called when the faults have decided what survives of an operation in a crash.
    virtual void on_unsynced(node_id, const disk_operation&) = 0;
    /// Called if the schedule has been replaced before its first step.
    virtual void read_schedule_again() = 0;
    /// Called when a phase without deviations begins.
    virtual void end_deviations() = 0;
    /// Called once, at the end, with the tally if one was requested. `steps_start` is the time of
    /// the first step.
    virtual void report(outcome&, time_point steps_start) = 0;

    /// Receives all events in place of run_options::listener. May be null.
    observer* listener = nullptr;
    /// For nemesis_environment::has_programs.
    bool has_machines = false;
};

}  // namespace partita::detail
