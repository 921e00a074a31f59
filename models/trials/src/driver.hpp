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

/// The outcome of a schedule that means nothing to its application.
[[nodiscard]] outcome refused(const schedule&, const error&);

/// Takes the steps of one trial at its venue, keeps the abstract model and decides the verdict.
class driver {
   public:
    /// `disturbed`: by deviations; fault steps are seen here.
    driver(const prepared_schedule&, venue&, bool disturbed);

    /// User code also runs outside actors: start functions, hooks, custom faults, models,
    /// properties. What it throws is a violation.
    void guard(const std::function<void()>& body);
    /// Takes the steps, lets the venue settle, and checks the properties unless the trial was
    /// decided on the way.
    void play();

    /// What the trial came to: verdict, course and occurrences. The rest is for others.
    std::string_view command_text;  ///< of the command that begins
    outcome so_far;
    bool marks_steps = false;  ///< in trial_course::step_starts

   private:
    class scripted;
    /// That has begun.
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
