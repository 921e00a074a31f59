#pragma once

#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

#include "machine_files.hpp"

// What a container's runtime does before it starts a program. All require program::container.
namespace partita::detail {

/// Adds what every container has: /dev/shm, the files in /etc that name it, and /.dockerenv.
[[nodiscard]] container with_usual_mounts(const program&, node_id self);

/// The variables that precede program::environment.
[[nodiscard]] std::vector<std::string> container_variables(const program&, node_id self,
                                                           const user_account&);

/// The sorted groups of the machine's user, with container::added_groups.
[[nodiscard]] result<std::vector<std::uint32_t>> container_groups(const program&,
                                                                  const machine_files&,
                                                                  const user_account&);

/// Returns the records that follow those of the hosts.
[[nodiscard]] std::string container_records(const program&, const machine_files&, node_id self,
                                            const std::vector<std::uint32_t>& groups);

}  // namespace partita::detail
