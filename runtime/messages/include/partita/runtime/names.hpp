#pragma once

#include <string_view>

namespace partita {

/// Registers a name that does not fit in a node_id, so that node_id::name() can return it. Socket
/// nodes register their own and their peers' names. Keeps the 100,000 last used. Thread-safe.
void remember_name(std::string_view);

}  // namespace partita
