#pragma once

#include <optional>

#include <partita/runtime/file_log.hpp>
#include <partita/trials/run.hpp>
#include <partita/workers/isolation.hpp>

/// Runs a trial of programs again to learn what its trace does not contain: the bytes and callers
/// of its disk operations, and the reads.
namespace partita::engine {

/// Whether programs have a disk event in the trace.
[[nodiscard]] bool has_program_disks(const application&, const trace&);

/// The schedule with the parameters that its trial has added, such as the sites of loops. Without
/// them the trial would begin twice.
[[nodiscard]] schedule amended(schedule, const outcome&);

/// Runs the trial in this process. Requires: the schedule is amended(), and with a workspace no
/// node is logged.
[[nodiscard]] outcome run_recorded(const application&, const schedule&, file_recording&,
                                   workspace* = nullptr);

/// Runs the trial in a worker. Returns nullopt unless has_program_disks(), if that run differs from
/// `original`, or if it has more than file_recording::calls_max calls.
[[nodiscard]] std::optional<file_log> file_log_of(const application&, const schedule&,
                                                  const outcome& original,
                                                  const isolation_options&);

}  // namespace partita::engine
