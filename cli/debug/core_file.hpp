#pragma once

#include <string>

#include <partita/processes/inspection.hpp>

namespace partita::cli {

/// Writes an ELF core file as Linux would, with all readable memory. `first_thread` becomes the
/// current one; `signal` may be 0. Pages of zeros take no space. Throws failure.
void write_core(const std::string& file, const inspected_process&, std::int32_t first_thread,
                int signal);

}  // namespace partita::cli
