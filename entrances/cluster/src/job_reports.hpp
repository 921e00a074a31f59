#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_layout.hpp"

/// What the actor of a machine reports of a job that fails or does not end.
namespace partita::detail {

/// Adds a line of standard output, and drops the oldest if there are more than a few.
void keep_last_output(std::deque<std::string>& last_output, output_stream, std::string_view line);
/// Checkers and the commands of a set-up or an operator often give their reason on standard output.
[[nodiscard]] program_end with_last_output(program_end, const std::deque<std::string>& last_output);

/// The lines that servers print in each trial, such as a banner: those of the set-up, or else of
/// the first moment. `is_first`: the program has started with the trial.
struct routine_output {
    supervised_resources& shared;
    bool has_setup = false;  ///< which no fault disturbs

    void keep(std::string_view line, bool is_first, time_point now) const;
    /// They are not the reason of an exit. Changes only the description of the failure, because the
    /// rest is part of traces and identities.
    [[nodiscard]] program_end removed_from(program_end, bool is_first) const;
};

/// Notes program_exit, and attaches a failure.
void note_program_exit(context&, const cluster_host&, supervised_resources&, const program_end&,
                       bool is_failure);

/// The same for an exit after which a restart policy starts the program again.
void note_policy_exit(context&, const cluster_host&, const program_end&);

void add_to_description(program_end&, const std::string& text);

struct failed_job {
    bool is_probe = false;  ///< otherwise it is a `setup` command
    bool is_unhealthy = false;
    duration time_max{0};                     ///< for all attempts
    std::optional<duration> exceeded_time{};  ///< of one probe; set if the last attempt was killed
};
/// The beginning of a sentence, which the description of the job's end completes.
[[nodiscard]] std::string failed_job_text(const cluster_host&, const word_list& command,
                                          const failed_job&);

/// Whether a history could have this line.
[[nodiscard]] bool is_history_event(std::string_view line);

/// Notes program_waits, and program_deadlock if that applies.
void note_waits(context&, program_status);

}  // namespace partita::detail
