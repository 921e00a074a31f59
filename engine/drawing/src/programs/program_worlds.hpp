#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include <partita/runtime/random_source.hpp>
#include <partita/schedules/trial.hpp>

#include "given_lines.hpp"

namespace partita::detail {

/// Why a search runs a trial without faults.
enum class world_purpose : std::uint8_t {
    other_workload,
    dense_workload,  ///< for several servers or processes: calls that overlap, on few keys
    operations,      ///< with steps of an operator
    other_value,     ///< of a parameter; see application::varied_values
    other_seed,
    idle_time,   ///< to see what servers do after the last reply
    first_start  ///< to see the sites of the set-up
};

/// Draws the undisturbed trials of a search of programs, in which later trials have their faults.
/// Trials share their beginning only within such a *world*, so there are few of them. The output
/// depends only on the sequence of calls.
class program_worlds {
   public:
    /// The arguments must outlive this.
    program_worlds(const application&, const given_lines&, random_source&);

    [[nodiscard]] bool draws_workloads() const { return draws_workloads_; }
    /// Call once before each trial, with the number of those that have had faults so far.
    [[nodiscard]] std::optional<world_purpose> next_purpose(std::uint64_t trials);
    /// Call for each report.
    void count_work(const trial_report&);
    /// Whether the trials so far have done enough other work to repeat the set-up once more.
    [[nodiscard]] bool has_late_seed() const;
    [[nodiscard]] bool can_afford_setup() const;
    /// Call for each trial that does. Returns its drawn_trial::cost.
    std::uint64_t charge_setup();
    /// The drawn_trial::cost of the last draw().
    [[nodiscard]] std::uint64_t last_cost() const { return last_cost_; }
    /// The user wants faults in the first start, at any cost.
    bool judges_first_start = false;

    /// `work_end` is that of the first trial. The caller adds dense calls and operations.
    [[nodiscard]] schedule draw(world_purpose, duration work_end);

   private:
    [[nodiscard]] bool is_free(std::string_view parameter) const;
    void vary_seed(schedule&);

    const application& application_;
    const schedule& base_;
    random_source& random_;
    bool draws_workloads_;
    bool needs_idle_time_ = true;
    bool needs_first_start_;
    std::deque<std::pair<std::string, std::string>> values_;  // that are still to try
    application_reference latest_;                            // of the last other value or seed
    std::uint64_t turns_ = 0;
    std::uint64_t trials_ = 0;
    std::uint64_t next_value_;
    std::uint64_t next_seed_;
    std::uint64_t next_setup_;
    std::uint64_t reports_ = 0;
    std::uint64_t setup_work_ = 0;  // of the first trial
    std::uint64_t own_work_ = 0;    // of all, after their set-ups
    std::uint64_t repeated_setups_ = 0;
    std::uint64_t last_cost_ = 1;
};

}  // namespace partita::detail
