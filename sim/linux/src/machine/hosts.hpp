#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

// The names and addresses of the machines in the simulated network.
namespace partita::detail {

/// Requires: the host is an element of the list.
[[nodiscard]] std::uint32_t address_of(const std::vector<network_host>&, const network_host&);

/// The name of a node in the simulated network, or its id if it has none.
[[nodiscard]] std::string name_of_host(const program&, node_id);

/// Returns the `add_host` records for the machine `self`, from the host with this index on.
[[nodiscard]] std::string host_records(const std::vector<network_host>&, node_id self,
                                       std::size_t first);

}  // namespace partita::detail
