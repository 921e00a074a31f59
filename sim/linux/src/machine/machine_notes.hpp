#pragma once

#include <partita/processes/process_actor.hpp>

#include "../../protocol/records.hpp"
#include "machine_warnings.hpp"

namespace partita::detail {

/// Handles a record of subject::machine that concerns no job: it becomes a note or a warning. Ends
/// the trial at a limit of the guest kernel, and at an unknown record.
void note_machine_record(context&, const protocol::record&, const program&, machine_warnings&);

}  // namespace partita::detail
