#pragma once

#include <functional>
#include <optional>

#include <partita/processes/inspection.hpp>
#include <partita/sim/trace.hpp>

namespace partita::cli {

/// An event of a trial, at which one node is examined.
struct trial_moment {
    node_id node;
    std::uint64_t event = 0;
    /// The event in which the node's threads begin the work that contains `event`, or `event`.
    std::uint64_t beginning = 0;
    bool is_death = false;      ///< the event reports the end of a process, which must still exist
    bool is_last_call = false;  ///< a fault ends the process in the call that causes the event
};

/// Requires: the trace has the event.
[[nodiscard]] trial_moment moment_in(const trace&, node_id, std::uint64_t event);

/// Follows a trial, and tells when it has reached a moment. If the node is down then, or has no
/// process, that is as soon as this changes.
class moment_finder final : public observer, public machine_inspector {
   public:
    // Each may be empty. The first two are called once.

    /// At the event itself. The machine may be running.
    std::function<void(inspected_machine&)> at_event{};
    /// When the machine is next halted and has a process. The stop is null between two events.
    std::function<void(inspected_machine&, const thread_stop*)> at_halt{};
    /// After that, for each stop, and with null whenever the machine is idle.
    std::function<void(const thread_stop*)> afterwards{};
    /// After that, when the machine ceases to exist.
    std::function<void()> at_shutdown{};

    explicit moment_finder(const trial_moment& moment) : moment_(moment) {}

    event_id record(const trace_event&) override;
    [[nodiscard]] node_id inspected_node() const override { return moment_.node; }
    void on_boot(inspected_machine&) override;
    void on_stop(const thread_stop&) override;
    void on_idle() override;
    void on_shutdown(inspected_machine&) override;

   private:
    void advance(const thread_stop*);

    trial_moment moment_;
    std::uint64_t events_ = 0;
    inspected_machine* machine_ = nullptr;
    bool is_armed_ = false;  // the machine stops at each call
    bool has_halted_ = false;
};

}  // namespace partita::cli
