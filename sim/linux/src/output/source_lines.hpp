#pragma once

#include <partita/processes/process_actor.hpp>

#include "machine/machine_files.hpp"

namespace partita::detail {

/// Most runtimes print only the number of a failing line, which changes with each edit above it.
/// This adds the text of the line, if the source is where the frame says or in the project.
void add_statements(program_failure&, const machine_files&);

}  // namespace partita::detail
