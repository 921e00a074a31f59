#pragma once

#include <any>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <partita/trials/live_trial.hpp>
#include <partita/trials/venue.hpp>

#include "model_session.hpp"
#include "prepared_schedule.hpp"

namespace partita::detail {

/// See driver::bound_retries().
struct retry_watch {
    std::size_t first_call = 0;  ///< in the history, after the last progress
    std::size_t steps = 0;       ///< since then
    bool has_ended_faults = false;
    std::set<std::pair<std::string, std::string>> successes{};  ///< calls and their values
};

struct progress_command;

/// Returns the outcome for an invalid schedule.
[[nodiscard]] outcome invalid_outcome(const schedule&, const error&);

/// Executes the steps of one trial at its venue, updates the model and decides the verdict.
class driver final : private live_trial {
   public:
    /// `disturbed`: the trial has deviations. The driver detects fault steps itself.
    driver(const prepared_schedule&, venue&, bool disturbed);

    /// Turns exceptions into a verdict, for user code that runs outside actors: start functions,
    /// hooks, custom faults, models and properties.
    void guard(const std::function<void()>& body);
    /// Executes the steps, lets the venue settle, and checks the properties unless there is already
    /// a verdict.
    void run();
    [[nodiscard]] bool is_disturbed() const override { return disturbed_; }

    /// Whether it may call trial_control::allow_deviations().
    [[nodiscard]] bool has_phases() const;
    /// Call if the schedule has been replaced before its first step.
    void read_schedule_again();
    /// The clock of a time_window. Requires: a simulation.
    [[nodiscard]] duration schedule_time();

    std::string_view command_text;  ///< of the latest command, for its `invoke` event
    /// The driver sets verdict, course and occurrences; the caller sets the rest.
    outcome output;
    /// The verdict that an excuse has replaced in `output`, if any.
    std::optional<trial_end> excused;
    /// Called if all properties hold. Returns true if it has run the nodes on. May be null.
    std::function<bool()> await_late_messages;
    bool marks_steps = false;  ///< whether to fill trial_course::step_starts
    bool is_recorded = false;  ///< it replays real nodes, so it checks properties when they did
    bool times_steps = false;  ///< needs a simulation
    std::vector<duration> step_times;  ///< see trial_timeline

   private:
    /// A command in progress.
    struct open_command {
        const prepared_command* prepared = nullptr;
        std::size_t handle = 0;
        std::size_t step = 0;
    };

    // The interface for the application's script.
    response take(std::string_view line) override;
    void settle() override;
    const partita::history& history() const override { return output.history; }
    const partita::trace& trace() override { return venue_.trace(); }
    trial_control* control() override { return venue_.simulation(); }

    // Functions that return bool return false once the trial has a verdict, except ended().
    [[nodiscard]] bool execute(const prepared_step&);
    [[nodiscard]] bool take_written(const prepared_step&);
    [[nodiscard]] bool run_command(const prepared_command&);
    [[nodiscard]] bool is_allowed(const prepared_command&) const;
    [[nodiscard]] bool run_drawn(const prepared_command&);
    [[nodiscard]] bool run_model_command(const prepared_command&);
    [[nodiscard]] bool bound_retries();
    void wait_for(const progress_command&, const command&);
    [[nodiscard]] bool finish_background(bool all);
    [[nodiscard]] bool apply_response(const open_command&, std::optional<operation>);
    [[nodiscard]] bool check(std::span<const property>, bool all);
    [[nodiscard]] bool settle_and_check();
    [[nodiscard]] const property* find_property(property::sort) const;
    [[nodiscard]] std::optional<operation> finish(const open_command&);
    void end_faults();
    void count_occurrences();
    void mark_time(bool begins_wait);
    void set_up();
    void run_epilogue();
    [[nodiscard]] evidence collect_evidence();
    void set_verdict(partita::verdict, partita::violation);
    [[nodiscard]] bool ended();

    const prepared_schedule& schedule_;
    venue& venue_;
    std::any state_;
    std::size_t step_ = 0;
    duration waited_{-1};  // before this step
    std::optional<time_point> wait_start_;
    std::list<prepared_step> scripted_steps_;  // open commands point into this
    std::vector<node_id> crashed_;
    std::vector<node_id> down_;
    bool disturbed_ = false;
    bool has_recovered_ = false;  // the nodes have settled after end_faults()
    bool is_in_prologue_ = false;
    bool has_run_epilogue_ = false;
    bool is_within_step_ = false;   // the steps of take() count as the current step of the schedule
    bool has_ended_steps_ = false;  // see steps_ended
    std::optional<retry_watch> retries_;  // during a command of a model
    std::vector<open_command> background_;
    std::unique_ptr<model_session> model_;  // null before its first command
};

}  // namespace partita::detail
