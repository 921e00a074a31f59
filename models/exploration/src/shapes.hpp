#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include <partita/trials/explore.hpp>

#include "actors/generate.hpp"
#include "program_generator.hpp"
#include "stalls/stall_generator.hpp"

namespace partita::detail {

/// What the shapes draw from.
struct generators {
    schedule undisturbed;
    schedule_generator workloads;
    /// Null unless the clients are programs, which need no commands.
    std::optional<program_generator> programs{};
    std::optional<stall_generator> stalls{};  ///< null unless the plan allows them
};

/// One way to draw a schedule. shapes.cpp has the table of all.
struct shape {
    std::string_view name;
    std::uint32_t weight;
    /// The weight if even an undisturbed command waits for a timeout, as in an election.
    std::uint32_t weight_with_timeouts;
    bool (*applies)(const generators&);
    schedule (*draw)(generators&);
};

struct drawn_trial {
    partita::schedule schedule;
    const detail::shape* shape = nullptr;  ///< null for the undisturbed trial and for surveys
    wanted contents = wanted::tally;
};
[[nodiscard]] std::string_view shape_name(const drawn_trial&);

/// Draws the trials of a random search. A shape's share rises and falls with the new behaviour that
/// it shows for its work. The output depends only on the seed and the sequence of calls.
class trial_source {
   public:
    /// The arguments must outlive this. Requires: the reference's parameters are valid.
    trial_source(const application&, const application_reference&, const fault_plan&,
                 const explore_options&);
    trial_source(const trial_source&) = delete;
    trial_source& operator=(const trial_source&) = delete;

    [[nodiscard]] drawn_trial first() const { return {generators_.undisturbed}; }
    /// Returns a trial that must have ended before the next one is drawn, if there is one.
    [[nodiscard]] std::optional<drawn_trial> next_survey();
    [[nodiscard]] drawn_trial draw();
    /// Returns true if the trial showed new behaviour.
    bool learn(const drawn_trial&, const trial_report&);
    [[nodiscard]] bool is_discarded(const trial_report& report) const {
        return generators_.workloads.is_discarded(report);
    }
    /// Sets the members that describe the generators.
    void report(explore_outcome&) const;

   private:
    [[nodiscard]] std::uint64_t payoff_percent(const shape_counts&) const;

    generators generators_;
    std::vector<shape_counts> counts_;  // by row of the table
    shape_counts drawn_;                // their sum
    shape_counts surveys_;
    std::vector<std::uint64_t> weights_;  // reused by draw()
    random_source random_;
};

}  // namespace partita::detail
