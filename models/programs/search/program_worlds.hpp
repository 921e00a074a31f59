#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include <partita/runtime/random_source.hpp>

#include "given_lines.hpp"

namespace partita::detail {

/// Why a search runs a trial without faults.
enum class world_purpose : std::uint8_t {
    other_workload,
    other_value,  ///< of a parameter; see application::varied_values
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
    /// `work_end` is that of the first trial.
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
};

}  // namespace partita::detail
