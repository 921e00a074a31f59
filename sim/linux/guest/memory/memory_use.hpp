#pragma once

#include "../tasks/process.hpp"
#include "address_space.hpp"

// Compares the memory of all processes with machine().memory_bytes_max. It counts the pages
// of heaps and stacks that they have touched, which do not depend on the real machine.
namespace partita::guest {

/// Call at the beginning of each system call of a machine that has a limit.
void check_memory_use(const thread&);

/// For mincore. Requires: the page is mapped, and the memory is in this real process.
bool is_resident(const address_space&, long page);

}  // namespace partita::guest
