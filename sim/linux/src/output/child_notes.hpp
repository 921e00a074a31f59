#pragma once

#include <partita/processes/process_actor.hpp>

#include "../../protocol/machine_records.hpp"
#include "job_output.hpp"
#include "machine/machine_files.hpp"

/// The notes about child processes that have failed, with their attached failures.
namespace partita::detail {

/// Notes the child_crash of a record `process_crashed`. A process that aborts has just printed why,
/// so `job` is the one that has printed last. It and `crash` may be null.
void note_child_crash(context&, const protocol::record&, const job_output* job,
                      const crash_backtrace* crash, time_point now, const machine_files&);

/// Notes a child_finding if the job has a new one.
void note_child_finding(context&, job_output&, const machine_files&);

}  // namespace partita::detail
