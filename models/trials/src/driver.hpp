#pragma once

#include <any>
#include <functional>
#include <list>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <partita/trials/venue.hpp>

#include "prepared_schedule.hpp"

namespace partita::detail {

/// Returns the outcome for an invalid schedule.
[[nodiscard]] outcome refused(const schedule&, const error&);

/// Executes the steps of one trial at its venue, updates the model and decides the verdict.
class driver {
   public:
    /// `disturbed`: the trial has deviations. The driver detects fault steps itself.
    driver(const prepared_schedule&, venue&, bool disturbed);

    /// Turns exceptions into a verdict, for user code that runs outside actors: start functions,
    /// hooks, custom faults, models and properties.
    void guard(const std::function<void()>& body);
    /// Executes the steps, lets the venue settle, and checks the properties unless there is already
    /// a verdict.
    void play();

    /// The driver sets verdict, course and occurrences in `so_far`; the caller sets the rest.
    std::string_view command_text;  ///< of the command that begins
    outcome so_far;
    bool marks_steps = false;  ///< in trial_course::step_starts

   private:
    class scripted;
    /// A command in progress.
    struct open_command {
        const prepared_command* what = nullptr;
        std::size_t begun = 0;
        std::size_t step = 0;
    };
    [[nodiscard]] bool take(const prepared_step&);
    [[nodiscard]] bool take_command(const prepared_command&);
    [[nodiscard]] bool finish(const open_command&);
    [[nodiscard]] bool finish_background(bool all);
    [[nodiscard]] bool judge(const open_command&, std::optional<operation>);
    void conclude_unanswered(const command&);
    [[nodiscard]] bool check(std::span<const property>, bool all);
    [[nodiscard]] bool play_steps();
    void play_script();
    void count_occurrences();
    [[nodiscard]] evidence seen();
    void conclude(partita::verdict, partita::violation);
    [[nodiscard]] bool ended();

    const prepared_schedule& schedule_;
    venue& venue_;
    std::any state_;
    std::size_t step_ = 0;
    std::list<prepared_step> scripted_steps_;  // that open commands refer to
    std::vector<node_id> crashed_;
    std::vector<node_id> down_;
    bool disturbed_ = false;
    std::vector<open_command> background_;
};

}  // namespace partita::detail
