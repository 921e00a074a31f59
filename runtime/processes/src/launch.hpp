#pragma once

#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

// What the guest kernel needs to know of this machine to start a command.
namespace partita::detail {

/// The absolute working directory of a program.
[[nodiscard]] std::string directory_of(const program&);

/// Returns the `configure` record and those of the hosts. See protocol::configure for `is_first`.
[[nodiscard]] std::string configuration_records(const program&, node_id self, bool is_first);
/// Returns the `start_job` record for a command of the program's node.
[[nodiscard]] std::string job_record(const program&, const std::vector<std::string>& command,
                                     job_id, bool is_program);

}  // namespace partita::detail
