#pragma once

#include <partita/schedules/search_memory.hpp>

#include "database.hpp"

/// The tables of a corpus file that have what searches have learned. Most files lack them.
namespace partita::detail::store {

[[nodiscard]] search_memories read_memories(const database&);

/// Replaces all that the file has. Requires: a transaction is open.
void write_memories(const database&, const search_memories&);

}  // namespace partita::detail::store
