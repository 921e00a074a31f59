#pragma once

#include <optional>

#include <engine/replaying/replaying.hpp>

namespace partita::engine {

/// A shrink leaves the least work that reaches a bug, so an edit can put the bug out of the reach
/// of the schedule and all its neighbours. If the faults no longer follow the same events, this
/// looks for the bug with a short random search, and replaces the replay with what that finds.
/// Requires: the counterexample has been resolved, and its replay holds.
void search_afresh(const stored_schedule&, const isolation_options&,
                   std::optional<std::size_t> trials_max, replayed&);

}  // namespace partita::engine
