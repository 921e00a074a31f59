#pragma once

#include <engine/editing/place_table.hpp>

namespace partita::detail {

/// A survey should reach new code of the program itself, and a test may look anywhere.
enum class trial_purpose : std::uint8_t { test, survey };

/// Returns many visits of a few threads. Short stalls at all of them interleave those threads step
/// by step. That finds races which need several switches, and those in a runtime whose own places
/// outnumber the program's. May be empty.
[[nodiscard]] std::vector<site_label> draw_interleaving(const place_table&, trial_purpose);

}  // namespace partita::detail
