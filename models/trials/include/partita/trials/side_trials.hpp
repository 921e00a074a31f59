#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/schedules/schedule.hpp>

/// Some verdicts about programs need a comparison. A *side trial* supplies it: it runs in a world
/// of its own while the judged trial waits, and leaves no mark on that trial's trace.
namespace partita::detail {

struct undisturbed_plan {
    /// Nothing: those of the usual workload. After others, only `admin` commands are measured.
    std::optional<std::vector<step>> steps{};
    std::set<std::string> admin{};  ///< each of these services then runs a few times
};

/// What the system does without a fault.
struct undisturbed_facts {
    /// From the first step to the end of the final clients; see trial_lab::effort(). 0 if it has
    /// not come that far.
    std::uint64_t effort = 0;
    duration time{0};
    /// The functions and `admin` commands that work. One that works on every server, of at least
    /// two, has their names.
    std::map<std::string, std::set<std::string>> services{};
    /// The servers that hold on to a request which its client has given up, such as a long poll.
    std::set<std::string> holding{};
};

/// By the plan and the parameters that they depend on. It changes only what a trial costs.
struct undisturbed_cache {
    std::map<std::string, undisturbed_facts> entries{};
    /// The experiment_answer of each variant without faults, by its excuse and its schedule.
    std::map<std::string, std::uint32_t> answers{};
};

/// From this effort on, a trial lets the rest of its time pass in leaps.
struct time_skip {
    std::uint64_t effort = 0;
    std::uint64_t effort_max = 0;  ///< that it may add
    duration length{0};
};

/// The question and the answer of a side trial.
struct side_task {
    std::optional<time_skip> skip{};  ///< nothing: it is the undisturbed trial
    undisturbed_plan plan{};
    undisturbed_facts facts{};
    bool has_progressed = false;  ///< after the skip began
};

/// Call its functions between two events.
class trial_lab {
   public:
    /// Like trial_report::work, but equal for each sort of report, so a verdict may depend on it.
    [[nodiscard]] virtual std::uint64_t effort() const = 0;
    /// Whether the trial has used most of trial_bounds::events_max.
    [[nodiscard]] virtual bool is_near_event_bound() const = 0;
    [[nodiscard]] virtual const std::vector<step>& steps() const = 0;
    /// Halts these machines for that time, while their clocks go on.
    virtual void halt(const std::vector<node_id>&, duration) = 0;

    /// Requires: this trial is not the one that measures them.
    [[nodiscard]] virtual undisturbed_facts undisturbed(const undisturbed_plan&) = 0;
    /// Runs this trial again with the skip, and returns side_task::has_progressed.
    [[nodiscard]] virtual bool progresses_after(const time_skip&) = 0;

    /// Runs the experiment of an excuse, and returns whether that has won; see experiments.hpp.
    /// Throws bound_reached if it cannot decide.
    [[nodiscard]] virtual bool wins_experiment(const granted_excuse&,
                                               const std::vector<std::string>& places) = 0;

    void end_setup(time_point now) {
        setup_effort = effort();
        setup_time = now;
    }

    side_task* task = nullptr;  ///< null unless this is a side trial
    std::uint64_t setup_effort = 0;
    time_point setup_time{};

   protected:
    ~trial_lab() = default;
};

}  // namespace partita::detail
