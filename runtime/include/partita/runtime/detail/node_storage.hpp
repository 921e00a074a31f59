#pragma once

#include <partita/runtime/node.hpp>
#include <partita/runtime/storage_port.hpp>

namespace partita::detail {

/// For tools that inspect a node without an actor. Valid until the node crashes.
[[nodiscard]] storage_port& storage_of(node&);

}  // namespace partita::detail
