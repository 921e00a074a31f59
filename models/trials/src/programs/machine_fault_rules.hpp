#pragma once

#include <partita/trials/system_kind.hpp>

namespace partita::detail {

/// The faults of nodes that are Linux machines. Only servers and faulty clients can fail.
[[nodiscard]] const fault_rules& machine_faults();

}  // namespace partita::detail
