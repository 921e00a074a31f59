#pragma once

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>

#include <partita/sim/trace.hpp>
#include <partita/trials/history.hpp>

namespace partita {

class node;

/// Direct control of a simulated trial, for application::prologue and application::epilogue.
class trial_control {
   public:
    /// Handles events until the condition holds, for at most this long. Returns whether it holds.
    virtual bool run_until(const std::function<bool()>& condition, duration bound) = 0;
    /// Returns null while the node is down.
    [[nodiscard]] virtual node* find(node_id) = 0;
    /// How many deviations have met their sites.
    [[nodiscard]] virtual std::size_t deviations_met() const = 0;
    /// When a fault last began or ended. In the future while a program is still delayed.
    [[nodiscard]] virtual time_point last_fault() const = 0;
    [[nodiscard]] virtual time_point now() const = 0;
    /// While this is off, no deviation fires, no message is held, and searches see no sites.
    virtual void allow_deviations(bool) = 0;
    /// Whether the property of that name will judge the trial. A user can select another one.
    [[nodiscard]] virtual bool has_property(std::string_view name) const = 0;

   protected:
    ~trial_control() = default;
};

/// Lets an application's script drive a trial step by step and inspect each response. Valid only
/// during the call of the script.
class live_trial {
   public:
    virtual ~live_trial() = default;
    /// Executes one step in schedule syntax: `n1 write x 1`, `wait 2s`, `fault crash n2`,
    /// `n1 write x 1 &`, `await`. Returns the response of a foreground command, and ok for other
    /// steps. Throws std::invalid_argument for an invalid step. Once the trial has a verdict,
    /// throws an internal exception that unwinds the script.
    virtual response take(std::string_view line) = 0;
    /// Ends all faults except crashes and waits for quiescence. A deviation that isolates a node
    /// after this call drops only one message.
    virtual void settle() = 0;
    /// Whether the schedule contains a fault, so that commands may time out.
    [[nodiscard]] virtual bool is_disturbed() const = 0;
    /// All commands that have responded so far.
    [[nodiscard]] virtual const partita::history& history() const = 0;
    /// All events so far.
    [[nodiscard]] virtual const partita::trace& trace() = 0;
    /// Null on real nodes.
    [[nodiscard]] virtual trial_control* control() { return nullptr; }
};

/// Thrown by a script to report a violation of the property `assertions`.
struct assertion_failed : std::runtime_error {
    /// `failure_kind` is a short phrase that equal failures share.
    assertion_failed(std::string failure_kind, const std::string& explanation)
        : std::runtime_error(explanation), kind(std::move(failure_kind)) {}
    std::string kind;
};

}  // namespace partita
