#pragma once

#include <ctime>
#include <optional>
#include <vector>

#include <partita/workers/isolation.hpp>

/// Repeats trials in a twin: the same program, executed with a different address space, process id,
/// environment, working directory and clock second. This exposes a trial's dependence on values
/// that forked workers share.
namespace partita::engine {

/// A trial of a search and its hashes.
struct sampled_trial {
    partita::schedule schedule;
    std::uint64_t trace_hash = 0;
    std::uint64_t output_hash = 0;
};

/// Returns the first trial whose trace or output differs in a twin, however long the trials take.
/// First waits for the end of the second `start_time`, in which the first trial ran. Throws
/// interrupted after a signal.
///
/// Sets `is_complete` to whether all trials were compared. There is no twin without /proc, at a
/// limit on processes, or if main does not pass its arguments to run_program.
[[nodiscard]] std::optional<nondeterminism> compare_with_twin(const application&,
                                                              const std::vector<sampled_trial>&,
                                                              std::time_t start_time,
                                                              const isolation_options&,
                                                              bool* is_complete = nullptr);

/// run_program calls this first. Returns true if this process is a twin and has finished.
[[nodiscard]] bool serve_as_twin(int argc, char** argv, const std::vector<application>&);

}  // namespace partita::engine
