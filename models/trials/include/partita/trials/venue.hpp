#pragma once

#include <optional>
#include <string>

#include <partita/faults/fault_row.hpp>
#include <partita/runtime/trace_event.hpp>
#include <partita/text/result.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/run.hpp>

/// The environment in which a trial runs (a simulated world or real nodes), and its driver.
namespace partita {

class trial_control;

/// A verdict that needs no property: user code failed, or a bound was hit.
struct trial_end {
    partita::verdict verdict = partita::verdict::holds;
    partita::violation violation;
};
/// Returns the verdict for an event of kind failure or bound.
[[nodiscard]] trial_end end_by(event_kind, node_id, std::string_view text);

/// The interface through which a driver controls a trial.
class venue {
   public:
    virtual ~venue() = default;
    /// Lets the nodes run for this long.
    virtual void wait(duration) = 0;
    /// Begins or ends a fault. Returns an error if it does not apply to this venue.
    virtual result<void> inject(const read_fault&) = 0;
    /// Starts a command on a node and returns a handle. The command must stay valid until it is
    /// finished. Its invocation and response are recorded in the trace.
    virtual std::size_t begin(const command_definition&, const command&, node_id id) = 0;
    /// Waits for the response; returns nullopt at the command's time bound. The response is
    /// `unknown` if the node is down or goes down. Call once per handle. The driver fills in the
    /// fields that come from the schedule and the application.
    virtual std::optional<operation> finish(std::size_t handle) = 0;
    /// Whether finish() would not wait.
    [[nodiscard]] virtual bool is_finished(std::size_t handle) = 0;
    /// Ends the faults and waits for quiescence, within the application's bound.
    virtual void settle() = 0;
    /// Whether no event is pending.
    [[nodiscard]] virtual bool quiescent() = 0;
    /// Set once the trial cannot continue.
    [[nodiscard]] virtual std::optional<trial_end> end() = 0;
    /// All events. Called last.
    [[nodiscard]] virtual const partita::trace& trace() = 0;
    /// Null unless the nodes are simulated.
    [[nodiscard]] virtual trial_control* simulation() { return nullptr; }
};

/// Executes the steps of a schedule at a venue, lets it settle and checks the properties. An
/// exception from the application is a violation. An invalid schedule is inconclusive, as in run().
/// The venue is responsible for reporting which sites were reached.
[[nodiscard]] outcome drive(const application&, const schedule&, venue&);

}  // namespace partita
