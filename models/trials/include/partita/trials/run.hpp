#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/plan.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/sim/message_fate.hpp>
#include <partita/sim/trace.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/history.hpp>

// Programs of users may rely on this. Ours would all be compiled again for each new fault.
#ifndef PARTITA_EXPLICIT_INCLUDES
#include <partita/faults/nemesis.hpp>
#endif

namespace partita {

namespace detail {
struct undisturbed_cache;
}  // namespace detail

/// The size of a trial.
struct counters {
    std::uint64_t events = 0;  ///< of the trace
    duration virtual_time{0};  ///< from start to the last event
    bool operator==(const counters&) const = default;
};

/// A line that a program has printed.
struct printed_line {
    node_id node;
    time_point at{};
    std::uint64_t events_before = 0;
    std::string text{};
};

/// The changes to one file that were not durable when its node lost power.
struct unsynced_file {
    node_id node;
    time_point at{};
    std::string file{};           ///< as in labels
    std::uint64_t bytes = 0;      ///< of the writes that are lost
    std::uint64_t changes = 0;    ///< other operations that are lost, such as a rename
    bool is_partly_kept = false;  ///< a fault has let something survive
};

/// The progress of a trial through its schedule.
struct trial_course {
    partita::history history;
    std::size_t steps_taken = 0;                ///< number of schedule steps reached
    std::optional<std::size_t> failed_check{};  ///< the step that decided it, if it is a check
    partita::counters counters;
    /// When the verdict was certain; see finding::decided.
    std::uint64_t decided = UINT64_MAX;
    /// With a full trace: the number of events before each step that was taken.
    std::vector<std::uint64_t> step_starts{};
    partita::citation citation{};  ///< of the finding that decided the verdict
    // With a full trace. These are not part of its hash.
    std::vector<printed_line> printed{};  ///< at most 64 MiB
    bool is_output_cut = false;           ///< the programs have printed more than that
    std::vector<unsynced_file> unsynced{};
};

/// The full result of a trial, as plain data. Searching and shrinking use only the report.
struct outcome : trial_report, trial_course {
    partita::trace trace;
    /// The nodes of a replay of deployed nodes. Empty: those that the settings name.
    std::vector<node_id> deployed_nodes{};
};

/// The result of context::offload.
struct recorded_work {
    std::uint64_t number = 0;            ///< in the node's incarnation, from 1
    const message_type* type = nullptr;  ///< null if this program lacks it
    payload content{};
};

/// A recorded event of a whole node, or a notification about one of its peers.
struct recorded_change {
    time_point at;
    node_id node;
    /// Other kinds: crash, restart, pause, resume; deliver: a request to join the peer, or to
    /// switch to the overlay in `reason`; fire: the next timer or local message arrived; delay: the
    /// next message held by a receive hook arrived; fault: a wait ended.
    event_kind kind = event_kind::arrive;
    peer_change news;                     ///< what arrived
    std::optional<recorded_work> work{};  ///< arrived in place of `news`
};

/// A recording of real nodes and their network, for replay in a trial.
struct recorded_network {
    /// The fate of each message; see world_options::fate. Together with `changes` it includes the
    /// effects of fault steps on messages and whole nodes, so the replay ignores those steps.
    /// Deviations apply as usual.
    std::function<std::optional<message_fate>(const envelope&)> fate;
    std::vector<recorded_change> changes;
    bool has_timers = true;  ///< `changes` records when timers fired; false: they fire when due
    bool has_tree_each_root = true;  ///< see broadcast_options
    /// The start time of each step, followed by those of settling and of ending the faults.
    std::vector<time_point> step_times;
    time_point end = time_point::max();  ///< of the recording
};

struct run_options {
    trace_detail detail = trace_detail::full;
    bool record_sites = true;
    /// Also receives every event immediately. Useful if the trial may not return.
    observer* listener = nullptr;
    const recorded_network* recorded = nullptr;  ///< null: the schedule's latency model
};

/// Runs one trial of the application under a schedule. Equal arguments give equal outcomes on every
/// machine and in every build. A schedule that check_schedule rejects is `inconclusive`, with the
/// error as the violation ("bad schedule"). Does not return if a handler loops indefinitely; the
/// partita program uses a watchdog for that case.
[[nodiscard]] outcome run(const application&, const schedule&, const run_options& = {});
/// The same, reusing the memory of a workspace.
[[nodiscard]] outcome run(const application&, const schedule&, const run_options&, workspace&);

/// Lets a process keep a trial shortly before the end of its set-up, and continue it any number of
/// times in forks. Only a trial whose machines have no real process at that time has such a pause.
class setup_pause {
   public:
    /// Returns true if the runner has been prepared with another schedule in the meantime, whose
    /// trial this then becomes. Requires: both have the same local_runner::setup_identity().
    [[nodiscard]] virtual bool on_pause(bool has_used_late_seed) = 0;
    /// The runner calls this at once if that other trial holds. It may exit, which saves taking
    /// the trial apart.
    virtual void on_end(const trial_report&) = 0;

   protected:
    ~setup_pause() = default;
};

/// Runs trials sequentially in this process, reusing memory. All searches build on it. Invalid
/// schedules are reported as in run().
class local_runner final : public runner {
   public:
    /// The plan limits the offered decisions. The application must outlive the runner.
    explicit local_runner(const application&, fault_plan = {});
    ~local_runner() override;

    void run(std::span<const trial_request>, const sink& on_report) override;
    [[nodiscard]] schedule describe(const trial_request&) const override;
    [[nodiscard]] decision renamed(const decision&, const name_map&) const override;
    [[nodiscard]] std::size_t batch_size() const override { return 1'024; }

    // The stages of run(), for callers that need control over each trial.

    /// Makes this the schedule that run_prepared() varies.
    void prepare(const schedule& base);
    /// Runs one trial. `listener` receives every event immediately.
    [[nodiscard]] trial_report run_prepared(std::span<const decision>, wanted,
                                            observer* listener = nullptr);
    /// The same, but programs run from their beginning, without the cache of earlier trials.
    [[nodiscard]] trial_report repeat_prepared(std::span<const decision>, wanted,
                                               observer* listener = nullptr);
    /// Like run_prepared() without decisions, and with a pause if the trial has a setup_identity().
    [[nodiscard]] trial_report run_with_pause(wanted, observer* listener, setup_pause&);
    /// Equal for the prepared schedules whose trials are equal until their pause. Nothing if the
    /// trial has no pause.
    [[nodiscard]] std::optional<std::string> setup_identity(wanted, bool uses_late_seed) const;
    /// As partita::run(), with the memory of this runner.
    [[nodiscard]] outcome run_traced(const schedule&, observer* listener);
    /// The names of the sites and actions offered or reached so far.
    [[nodiscard]] vocabulary& words();
    /// What its side trials have measured. A fork can hand that back.
    [[nodiscard]] detail::undisturbed_cache& measurements();

   private:
    struct engine;
    std::unique_ptr<engine> engine_;
};

/// The first difference between the traces of two runs, or else between the lines that their
/// programs have printed. Requires: both have full traces.
[[nodiscard]] std::optional<divergence> difference_between(const outcome&, const outcome&);

/// Runs a schedule repeatedly with different heap layouts and returns the first difference between
/// the traces, or nullopt. Cannot detect a dependence on unspecified behaviour that is stable
/// within one standard library.
[[nodiscard]] std::optional<divergence> check_determinism(const application&, const schedule&);

}  // namespace partita
