#pragma once

#include <string>
#include <vector>

#include <engine/explaining/timeline.hpp>

/// What a reader looks for in the story of a trial of programs, and what distracts.
namespace partita::engine {

/// The operations and the writes to the file that the explanation quotes. A check within a trial
/// leaves only its words, because a further field of its note would change stored traces.
[[nodiscard]] std::vector<std::size_t> quoted_events(const timeline&, const outcome&);

/// By event: whether it is a request that servers keep exchanging, far from any operation or fault.
[[nodiscard]] std::vector<bool> background_requests(const timeline&);

/// Whether the event takes up an answer whose sender has failed since it sent that.
[[nodiscard]] bool was_answered_before_fault(const timeline&, const timeline_event&);

}  // namespace partita::engine
