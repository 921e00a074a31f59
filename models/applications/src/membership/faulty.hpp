#pragma once

#include <vector>

#include <partita/runtime/strategy_row.hpp>

namespace partita::membership {

/// Returns the faulty strategies named in bugs.hpp and the correct ones that they derive from.
[[nodiscard]] std::vector<overlay_row> variants();

[[nodiscard]] std::vector<overlay_row> variants_of_hyparview();
[[nodiscard]] std::vector<overlay_row> variants_of_gossip();

}  // namespace partita::membership
