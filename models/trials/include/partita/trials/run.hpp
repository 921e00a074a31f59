#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/faults/plan.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/sim/message_fate.hpp>
#include <partita/sim/trace.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/history.hpp>

namespace partita {

/// How much happened in a trial.
struct counters {
    std::uint64_t events = 0;  ///< of the trace
    duration virtual_time{0};  ///< from start to the last event
    bool operator==(const counters&) const = default;
};

/// How a trial went, command by command.
struct trial_course {
    partita::history history;
    std::size_t steps_taken = 0;                ///< of the schedule, that the trial came to
    std::optional<std::size_t> failed_check{};  ///< the step that decided it, if it is a check
    partita::counters counters;
    /// When the verdict was certain; see finding::decided.
    std::uint64_t decided = UINT64_MAX;
    /// With a full trace: the number of events before each step that was taken.
    std::vector<std::uint64_t> step_starts{};
};

/// All that a trial returns: plain data. Searches and shrinks see the report alone.
struct outcome : trial_report, trial_course {
    partita::trace trace;
};

/// Something that befell a whole node, or that it heard of its peers.
struct recorded_change {
    time_point at;
    node_id node;
    /// Or crash, restart, pause, resume; or deliver: it was told to join that peer, or to move to
    /// the overlay that is the `reason`; or fire: the next timer or message arrived that waited on
    /// the node; or delay: the next that a receive hook held back; or fault: a wait ended.
    event_kind kind = event_kind::arrive;
    peer_change news;  ///< what arrived
};

/// What real nodes and their network did, for a trial that is to do it again.
struct recorded_network {
    /// Of each message; see world_options::fate. The schedule's faults of messages and of whole
    /// nodes that begin and end with a step are in it and in `changes`: such steps do nothing. Its
    /// deviations do as always.
    std::function<std::optional<message_fate>(const envelope&)> fate;
    std::vector<recorded_change> changes;
    bool has_timers = true;  ///< the changes say when timers fired; otherwise they fire in time
    /// When each step began, and at the end, when the settling did.
    std::vector<time_point> step_times;
    time_point end = time_point::max();  ///< when it was over
};

struct run_options {
    trace_detail detail = trace_detail::full;
    bool record_sites = true;
    /// Also sent every event as it happens; for a trial that may not return.
    observer* listener = nullptr;
    const recorded_network* recorded = nullptr;  ///< null: the schedule's latency model
};

/// One trial: the application under one schedule. Pure: equal arguments give equal outcomes, on
/// every machine and in every build. A schedule that check_schedule refuses gives `inconclusive`
/// with what is wrong as the violation ("bad schedule"). An application that runs for ever inside
/// one handler keeps this function from returning; the program partita runs trials under a watchdog
/// for that.
[[nodiscard]] outcome run(const application&, const schedule&, const run_options& = {});
/// The same in memory that is used again.
[[nodiscard]] outcome run(const application&, const schedule&, const run_options&, workspace&);

/// Runs trials in this process, one at a time, in memory that is used again: the engine below every
/// search. A schedule that check_schedule refuses is reported as run() does.
class local_runner final : public runner {
   public:
    /// The plan bounds what is offered. The application must outlive the runner.
    explicit local_runner(const application&, fault_plan = {});
    ~local_runner() override;

    void run(std::span<const trial_request>, const sink& done) override;
    [[nodiscard]] schedule describe(const trial_request&) const override;
    [[nodiscard]] decision renamed(const decision&, const name_map&) const override;
    [[nodiscard]] std::size_t batch_size() const override { return 1'024; }

    // What run() does, for those who do more about each trial.

    /// Makes this the schedule that run_prepared() varies.
    void prepare(const schedule& base);
    /// One trial. The listener is sent every event as it happens.
    [[nodiscard]] trial_report run_prepared(std::span<const decision>, wanted,
                                            observer* listener = nullptr);
    /// The words of what was offered and met so far.
    [[nodiscard]] vocabulary& words();

   private:
    struct engine;
    std::unique_ptr<engine> engine_;
};

/// The two traces of one schedule run twice, with the heap laid out differently in between, where
/// they first differ. Nothing when the trial is deterministic as far as this shows: what one
/// standard library always does alike, it cannot see.
[[nodiscard]] std::optional<divergence> check_determinism(const application&, const schedule&);

}  // namespace partita
