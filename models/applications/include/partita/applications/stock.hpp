#pragma once

#include <vector>

#include <partita/trials/application.hpp>

namespace partita {

/// The applications that come with Partita, for the program `partita`: commit protocols,
/// replication, consensus, broadcast, replicated data types, and a store. Each application's header
/// states its guarantees.
[[nodiscard]] std::vector<application> stock_applications();

}  // namespace partita
