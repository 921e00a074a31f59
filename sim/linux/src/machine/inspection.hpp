#pragma once

#include <string>
#include <vector>

#include <partita/processes/inspection.hpp>

#include "machine_files.hpp"
#include "sharing/conversation.hpp"

// Translates between partita/processes/inspection.hpp and the records of the guest kernel.
namespace partita::detail {

[[nodiscard]] std::string stop_record(const stop_conditions&);
/// Requires: the record is a `thread_stopped`.
[[nodiscard]] thread_stop stop_in(const protocol::record&);
/// Requires: the guest kernel waits for records.
[[nodiscard]] std::vector<inspected_process> list_processes(conversation&, const machine_files&);

}  // namespace partita::detail
