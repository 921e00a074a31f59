#pragma once

#include <optional>
#include <string>

#include <partita/trials/application.hpp>

namespace partita {

/// Noted by a node when it delivers what was broadcast: `self.note(delivered{value})`.
struct delivered {
    std::string value;
};
PARTITA_MESSAGE(delivered, value)

/// Checks reliable broadcast as Partisan does (test/prop_partisan_reliable_broadcast.erl). If
/// `broadcast VALUE` returned ok, every node has delivered the value; if it failed, none has; and
/// it does not time out. Crashed nodes need not deliver, and a crashed caller needs no reply.
[[nodiscard]] std::optional<finding> reliable_broadcast(const evidence&);

}  // namespace partita
