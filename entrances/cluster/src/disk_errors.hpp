#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <partita/processes/assertions.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/schedules/chooser.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/live_trial.hpp>

#include "cluster_control.hpp"

/// What `disk-exits=restart` means for a trial. A run of a program is *impaired* from its first
/// disk error until the program starts again. Without that setting, no run is.
namespace partita::detail {

/// How long an impaired server may keep clients waiting before it is restarted.
inline constexpr duration impaired_time_max = std::chrono::seconds(30);

/// A server that refuses work answers a request, or closes its connection, within this time.
inline constexpr duration answer_time_max = std::chrono::seconds(5);

/// Whether a program could choose to end like this, as opposed to a bad access or a
/// program_defect. SIGBUS is how Linux reports a disk error in a mapped file.
[[nodiscard]] bool is_deliberate_end(const std::string& signal, const program_failure*);

/// Whether the program has died of a signal that no fault sends, or of a program_defect.
[[nodiscard]] bool has_crashed(const program_end&);

/// Until when the disk errors of one run excuse an exit or a complaint of its program.
class impairment {
   public:
    /// Returns whether the program had none, or has recovered from the others.
    bool on_error(time_point now);
    /// It has acknowledged an update again. Returns whether it was still excused indefinitely.
    bool on_recovery();

    [[nodiscard]] time_point end() const { return end_; }
    [[nodiscard]] bool excuses_at(time_point now) const { return now < end_; }

   private:
    time_point last_error_{};
    time_point end_{};
};

/// Whether a written client prints with this line that an update has succeeded.
[[nodiscard]] bool acknowledges_update(const cluster_layout&, std::string_view line);

/// The machines that are impaired at an event, with the time of their first error.
using impaired_machines = std::map<node_id, time_point>;
[[nodiscard]] impaired_machines impaired_at(const trace&, std::uint64_t event);

/// Whether the child has ended deliberately, on a machine that was impaired.
[[nodiscard]] bool is_exit_at_disk_error(const trace&, const traced_event&, const child_crash&);

/// Whether the assertion only reports the error that has impaired its machine.
[[nodiscard]] bool is_report_of_disk_error(const trace&, const traced_event&,
                                           const program_assertion&);

/// Stands for the operator who restarts a server that has reported a disk error.
class disk_supervisor {
   public:
    disk_supervisor(live_trial& trial, const cluster_layout& cluster)
        : trial_(trial), cluster_(cluster), notes_(trial) {}

    /// Whether a machine has been impaired for at least this long.
    [[nodiscard]] bool has_impaired(duration time = duration{0});
    /// Stops their programs as the fault `stop` does. Servers then start again. Leaves out those
    /// that would not answer without the restart, so that the trial shows their hang.
    void restart_impaired();
    /// Whether an impaired server has left a request without an answer for answer_time_max.
    [[nodiscard]] bool has_silent() const;
    /// For the end of the side trial without restarts: grants the excuse to each server that
    /// answers, if only with errors. If the trial has no failure, all do.
    void excuse_answering(bool has_failed);

   private:
    [[nodiscard]] bool is_silent(node_id server) const;

    live_trial& trial_;
    const cluster_layout& cluster_;
    note_cursor notes_;
    impaired_machines impaired_;
};

/// An impaired server may answer with errors that no other fault causes, and that the author of a
/// client has never seen. Returns the reason if the failure may be no more than that.
[[nodiscard]] std::optional<violation> after_disk_error(const cluster_layout&, const trace&,
                                                        const violation&);

}  // namespace partita::detail
