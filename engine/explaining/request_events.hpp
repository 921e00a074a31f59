#pragma once

#include <engine/explaining/timeline.hpp>

namespace partita::engine {

/// Describes the packets of programs by their requests. Makes handshakes, acknowledgements,
/// repetitions, heartbeats, timers and Partita's own notes minor.
void describe_requests(timeline&, const application&, const outcome&);

/// Whether a request, a reply or a reset arrives or is lost at the event.
[[nodiscard]] bool is_request(const timeline_event&);

}  // namespace partita::engine
